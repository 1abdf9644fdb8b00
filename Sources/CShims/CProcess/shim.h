// Calls of the system that are variadic, or need macros or casts. Swift makes them badly or not at all.

#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

/// From now on, a descendant whose parent ends becomes a child of this process.
static inline void aviary_adopt_orphans(void) {
    prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
}

/// Sets the name that `ps` and `pgrep` use.
static inline void aviary_name_process(const char *name) {
    prctl(PR_SET_NAME, name, 0, 0, 0);
}

static inline bool aviary_is_signal_ignored(int number) {
    struct sigaction action;
    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

/// Tells systemd that this service has started, if systemd waits for that. Returns false on an error.
static inline bool aviary_notify_ready(void) {
    const char *path = getenv("NOTIFY_SOCKET");
    if (path == NULL) return true;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t length = strlen(path);
    if (length >= sizeof address.sun_path) return false;
    memcpy(address.sun_path, path, length);
    // Such a name is not in the file system.
    if (path[0] == '@') address.sun_path[0] = 0;
    int descriptor = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return false;
    socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
    bool isSent = sendto(descriptor, "READY=1", 7, 0, (struct sockaddr *)&address, size) == 7;
    close(descriptor);
    return isSent;
}

/// Creates a file in memory that `exec` closes. Swift's Glibc module lacks `memfd_create`.
static inline int aviary_memory_file(const char *name) {
    return (int)syscall(SYS_memfd_create, name, 1 /* MFD_CLOEXEC */);
}

/// The arguments that `ps` shows, each with a zero after it. Swift has only copies of them.
static inline char *aviary_arguments(void) {
    extern char *program_invocation_name;
    return program_invocation_name;
}

/// Creates a pipe whose ends are closed by `exec`. Swift's Glibc module lacks `pipe2`.
static inline int aviary_pipe(int ends[2]) {
    return (int)syscall(SYS_pipe2, ends, O_CLOEXEC);
}
