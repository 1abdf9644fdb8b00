// For LD_PRELOAD. Once the file $TEST_SLEPT exists, the clocks look as after a laptop has slept for eleven
// minutes: CLOCK_MONOTONIC has stood still, and the others have not.

#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = (int)syscall(SYS_clock_gettime, clock, now), error = errno;
    if ((clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME) && access(getenv("TEST_SLEPT"), F_OK) == 0) {
        now->tv_sec += 660;
    }
    errno = error;
    return result;
}

int gettimeofday(struct timeval *restrict now, void *restrict zone) {
    struct timespec exact;
    int result = clock_gettime(CLOCK_REALTIME, &exact);
    *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
    return result;
}
