// Calls of the system that Swift cannot make: they are variadic, or need macros.

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/prctl.h>

/// From now on, a descendant whose parent ends becomes a child of this process.
static inline void aviary_adopt_orphans(void) {
    prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
}

static inline bool aviary_is_signal_ignored(int number) {
    struct sigaction action;
    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}
