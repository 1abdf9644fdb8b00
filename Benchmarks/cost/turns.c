// Preloaded into each server, and driven by lockstep.py. After the order to freeze, the clocks stand
// still, and a thread that would sleep waits for its next turn instead.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

#define REAL(name) ({ static typeof(name) *real; real ?: (real = dlsym(RTLD_NEXT, #name)); })
enum { CLOCKS = 8, DESCRIPTORS = 1024, CONDITIONS = 65521 };
static _Atomic int isFrozen, signals[CONDITIONS], isTimer[DESCRIPTORS];
static struct timespec frozen[CLOCKS];

// A system call without the C library, so that it is not counted.
static long quietly(long number, long a, const void *b, long c, long d) {
#ifdef __x86_64__
    register long r10 asm("r10") = d;
    asm volatile(
        "syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c), "r"(r10) : "rcx", "r11", "memory");
    return number;
#else
#error "only x86-64"
#endif
}

static int join(int thread) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    strncpy(address.sun_path, getenv("COST_SOCKET"), sizeof address.sun_path - 1);
    int link = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), name[] = {getpid(), thread};
    if (connect(link, (struct sockaddr *)&address, sizeof address) != 0) _exit(1);
    quietly(SYS_write, link, name, sizeof name, 0);
    return link;
}

// Reports to the script, and returns its next order. Ends the process if the script is gone.
static char exchange(int link, char byte) {
    quietly(SYS_write, link, &byte, 1, 0);
    if (quietly(SYS_read, link, &byte, 1, 0) != 1) _exit(1);
    return byte;
}

static __thread int ownLink, hasWorked;

static void awaitTurn(void) {
    if (!ownLink) ownLink = join(gettid());
    exchange(ownLink, hasWorked ? 'w' : '-');
    hasWorked = 0;
}

static void awaitReady(struct pollfd *all, long count) {
    struct timespec zero = {0};
    while (quietly(SYS_ppoll, (long)all, (void *)count, (long)&zero, 0) <= 0) awaitTurn();
    hasWorked = 1;
}

int poll(struct pollfd *all, nfds_t count, int timeout) {
    if (isFrozen && timeout != 0) awaitReady(all, count), timeout = 0;
    return REAL(poll)(all, count, timeout);
}

int epoll_wait(int set, struct epoll_event *events, int count, int timeout) {
    if (isFrozen && timeout != 0) awaitReady(&(struct pollfd){set, POLLIN}, 1), timeout = 0;
    return REAL(epoll_wait)(set, events, count, timeout);
}

static int awaitSignal(pthread_cond_t *condition, pthread_mutex_t *mutex) {
    _Atomic int *counter = &signals[(size_t)condition % CONDITIONS];
    int before = *counter;
    pthread_mutex_unlock(mutex);
    while (*counter == before) awaitTurn();
    hasWorked = 1;
    // A real sleep and a real wake-up would be two system calls.
    for (int i = 0; i < 2; i++) syscall(SYS_futex, counter, FUTEX_WAKE_PRIVATE, 1);
    return pthread_mutex_lock(mutex);
}

int pthread_cond_wait(pthread_cond_t *c, pthread_mutex_t *m) {
    return isFrozen ? awaitSignal(c, m) : REAL(pthread_cond_wait)(c, m);
}

int pthread_cond_timedwait(pthread_cond_t *c, pthread_mutex_t *m, const struct timespec *end) {
    return isFrozen ? awaitSignal(c, m) : REAL(pthread_cond_timedwait)(c, m, end);
}

int pthread_cond_signal(pthread_cond_t *c) {
    signals[(size_t)c % CONDITIONS]++;
    return REAL(pthread_cond_signal)(c);
}

int pthread_cond_broadcast(pthread_cond_t *c) {
    signals[(size_t)c % CONDITIONS]++;
    return REAL(pthread_cond_broadcast)(c);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *end) {
    return isFrozen ? sem_wait(semaphore) : REAL(sem_timedwait)(semaphore, end);
}

int timerfd_settime(int timer, int flags, const struct itimerspec *new, struct itimerspec *old) {
    // The timer of `Beat` never fires. Its polls race with Dispatch's workers, which take no turns.
    char thread[16] = "";
    quietly(SYS_prctl, PR_GET_NAME, thread, 0, 0);
    if (timer < DESCRIPTORS) isTimer[timer] = memcmp(thread, "NIO-SGLT", 8) != 0;
    return REAL(timerfd_settime)(timer, flags, isFrozen ? &(struct itimerspec){0} : new, old);
}

int clock_gettime(clockid_t id, struct timespec *now) {
    if (!isFrozen || id < 0 || id >= CLOCKS) return quietly(SYS_clock_gettime, id, now, 0, 0);
    *now = frozen[id];
    return 0;
}

int gettimeofday(struct timeval *result, void *zone) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    *result = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}

time_t time(time_t *result) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return result ? *result = now.tv_sec : now.tv_sec;
}

static void *obey(void *unused) {
    for (int link = join(0);;) {
        switch (exchange(link, '-')) {
        case 'f':
            for (int id = 0; id < CLOCKS; id++) clock_gettime(id, &frozen[id]);
            isFrozen = 1;
            break;
        case 'j':
            for (int id = 0; id < CLOCKS; id++) frozen[id].tv_sec += 2;
            struct itimerspec soon = {.it_value.tv_nsec = 1};
            for (int timer = 0; timer < DESCRIPTORS; timer++) {
                if (isTimer[timer]) quietly(SYS_timerfd_settime, timer, 0, (long)&soon, 0);
            }
            break;
        case 'i': CALLGRIND_START_INSTRUMENTATION; break;
        case 'd': CALLGRIND_DUMP_STATS; break;
        }
    }
}

__attribute__((constructor)) static void begin(void) {
    pthread_t thread;
    if (RUNNING_ON_VALGRIND) pthread_create(&thread, NULL, obey, NULL);
}
