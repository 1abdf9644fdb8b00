/* Loaded in front of the C library: faults of disk and clock that a test switches on by writing a
   number into a file. TEST_FAULT_SYNC: milliseconds that every fsync and fdatasync takes longer,
   or -1 for failing with EIO. TEST_FAULT_CLOCK: milliseconds by which the wall clock is ahead.
   If the variable TEST_FAULT_DATE is set, that clock also makes and checks certificates.
   TEST_FAULT_SNAPSHOT: 1 for as long as the syncs of snapshots should hang.
   TEST_FAULT_FETCH: the same for the files of a history that is being fetched.
   If the variable TEST_FAULT_SPARSE is set, posix_fallocate only makes a hole, as on ZFS. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long number(const char *variable) {
    const char *path = getenv(variable);
    if (path == NULL) return 0;
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return 0;
    char text[32];
    ssize_t count = read(file, text, sizeof text - 1);
    close(file);
    if (count <= 0) return 0;
    text[count] = 0;
    return atol(text);
}

static int is_named(int file, const char *prefix) {
    char link[32], path[4096] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, prefix) != NULL;
}

static int slow_sync(long call, int file) {
    while (number("TEST_FAULT_SNAPSHOT") && is_named(file, "/snapshot.")) usleep(10000);
    while (number("TEST_FAULT_FETCH") && is_named(file, "/fetched.")) usleep(10000);
    long delay = number("TEST_FAULT_SYNC");
    if (delay < 0) {
        errno = EIO;
        return -1;
    }
    if (delay > 0) usleep((useconds_t)delay * 1000);
    return (int)syscall(call, file);
}

int fdatasync(int file) { return slow_sync(SYS_fdatasync, file); }

int fsync(int file) { return slow_sync(SYS_fsync, file); }

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = (int)syscall(SYS_clock_gettime, clock, time);
    if (clock == CLOCK_REALTIME && result == 0) {
        long ahead = number("TEST_FAULT_CLOCK");
        long long total = time->tv_sec * 1000000000LL + time->tv_nsec + ahead * 1000000LL;
        time->tv_sec = total / 1000000000LL;
        time->tv_nsec = total % 1000000000LL;
    }
    return result;
}

time_t time(time_t *result) {
    struct timespec now;
    if (getenv("TEST_FAULT_DATE")) clock_gettime(CLOCK_REALTIME, &now);
    else syscall(SYS_clock_gettime, CLOCK_REALTIME, &now);
    if (result != NULL) *result = now.tv_sec;
    return now.tv_sec;
}

int posix_fallocate(int file, off_t offset, off_t length) {
    long result = getenv("TEST_FAULT_SPARSE") ? ftruncate(file, offset + length)
                                              : fallocate(file, 0, offset, length);
    return result == 0 ? 0 : errno;
}
