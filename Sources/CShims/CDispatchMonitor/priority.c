// libdispatch gives each of its threads a fixed nice value, whatever the process was started with.
// A program that such a thread starts inherits the value, and only root could take it back. Where
// the call is refused, libdispatch writes to syslog instead.
//
// This definition takes the place of the C library's, so all threads keep the priority of the start.
// Aviary itself never changes a priority.

#include <sys/types.h>

int setpriority(int which, id_t who, int priority) {
    (void)which;
    (void)who;
    (void)priority;
    return 0;
}
