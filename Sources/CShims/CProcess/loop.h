// What an event loop needs from Linux: epoll, descriptors, and a name for its thread.

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

// Creates a descriptor to wake a thread; -1 on failure. Swift's Glibc module lacks `eventfd`.
static inline int aviary_wake_descriptor(void) {
    return eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
}

// Creates the epoll descriptor for `aviary_watch`; -1 on failure.
static inline int aviary_watch_descriptor(void) {
    return epoll_create1(EPOLL_CLOEXEC);
}

// Adds a socket to the epoll descriptor `watch`. Two events are reported, each of them once: the
// peer has closed its sending side, and the connection is broken. The system removes a socket when
// it is closed.
static inline int aviary_watch(int watch, int socket) {
    struct epoll_event event = {.events = EPOLLRDHUP | EPOLLET};
    event.data.fd = socket;
    return epoll_ctl(watch, EPOLL_CTL_ADD, socket, &event);
}

static inline void aviary_unwatch(int watch, int socket) {
    epoll_ctl(watch, EPOLL_CTL_DEL, socket, NULL);
}

// Sets whether `watch` reports that the socket has room to send. If the socket already has room,
// this is reported immediately.
static inline void aviary_await_room(int watch, int socket, bool isWanted) {
    struct epoll_event event = {.events = EPOLLRDHUP | EPOLLET | (isWanted ? EPOLLOUT : 0)};
    event.data.fd = socket;
    epoll_ctl(watch, EPOLL_CTL_MOD, socket, &event);
}

// Makes `watch` report each time that bytes arrive on the socket, too.
static inline void aviary_await_bytes(int watch, int socket) {
    struct epoll_event event = {.events = EPOLLRDHUP | EPOLLET | EPOLLIN};
    event.data.fd = socket;
    epoll_ctl(watch, EPOLL_CTL_MOD, socket, &event);
}

struct aviary_peer_event {
    int socket;
    // The peer has closed its sending side, or the connection is broken.
    bool isHangUp;
    // Neither side can send any more.
    bool isBroken;
    bool hasRoom;
};

// Writes the pending events to `found`, at most 64. Returns their number; negative on failure.
static inline int aviary_peer_events(int watch, struct aviary_peer_event *found) {
    struct epoll_event events[64];
    int count = epoll_wait(watch, events, 64, 0);
    for (int index = 0; index < count; index++) {
        uint32_t what = events[index].events;
        found[index].socket = events[index].data.fd;
        found[index].isHangUp = (what & (EPOLLRDHUP | EPOLLERR | EPOLLHUP)) != 0;
        found[index].isBroken = (what & (EPOLLERR | EPOLLHUP)) != 0;
        found[index].hasRoom = (what & EPOLLOUT) != 0;
    }
    return count;
}

// How many received bytes have not been read yet; negative on failure.
static inline int aviary_unread_bytes(int socket) {
    int count = 0;
    return ioctl(socket, FIONREAD, &count) == 0 ? count : -1;
}

// Makes `descriptor` refer to the same socket as `other`, atomically; negative on failure.
static inline int aviary_replace_descriptor(int descriptor, int other) {
    int result;
    do {
        result = dup2(other, descriptor);
    } while (result < 0 && (errno == EINTR || errno == EBUSY));
    if (result >= 0) fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    return result;
}

// Sets the name of the calling thread, at most 15 characters. `top -H` and debuggers show it.
static inline void aviary_name_thread(const char *name) {
    prctl(PR_SET_NAME, name, 0, 0, 0);
}
