// While work waits in a global queue, libdispatch reads /proc/TID/stat of its threads every second,
// and traps if it cannot open such a file. So a busy node would crash in a moment without a free
// descriptor. libdispatch tolerates a failed read, and then starts one more thread each time.
//
// This protects only executables that contain libdispatch, as those of `make release` do.

#define _GNU_SOURCE

#include "CDispatchMonitor.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <sys/types.h>

int __real_open(const char *path, int flags, ...);

/// Linux gives no file this number, so `read` and `close` fail with it.
static const int unusedDescriptor = INT_MAX;

static bool isCallOfMonitor(const char *path, int flags) {
    return flags == (O_RDONLY | O_NONBLOCK) && fnmatch("/proc/*/stat", path, FNM_PATHNAME) == 0;
}

int __wrap_open(const char *path, int flags, ...) {
    mode_t mode = 0;
    if ((flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE) {
        va_list arguments;
        va_start(arguments, flags);
        mode = va_arg(arguments, mode_t);
        va_end(arguments);
    }
    int descriptor = __real_open(path, flags, mode);
    int error = errno;
    bool lacksDescriptor = descriptor < 0 && (error == EMFILE || error == ENFILE);
    if (lacksDescriptor && isCallOfMonitor(path, flags)) return unusedDescriptor;
    errno = error;
    return descriptor;
}
