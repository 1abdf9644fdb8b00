// The bare quorum: three processes that make only the system calls that a replicated write needs.
//
// A node forwards each request to the leader, which proposes it to both followers. Each node appends
// it to a file and syncs that. The client gets its answer when two nodes have synced. Each node has
// one thread, and handles everything that has arrived together. There is no tree, no session, no
// checksum and no election. So it shows what the kernel and the disk cost. It is no strict lower
// bound for the latency, because its leader reads nothing while it syncs.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "floor.h"

enum { LEADER = 2, MOST_SOCKETS = 1024, MOST_WRITES = 4096, LOG_BYTES = 512 << 20 };
enum { RECORD_BYTES = 160, REPLY_BYTES = 88 };
enum Kind { REQUEST, PROPOSAL, ACK, COMMIT };

// A record of RECORD_BYTES follows a REQUEST and a PROPOSAL. An ACK and a COMMIT are also valid for
// all earlier zxids.
struct Packet {
    int32_t kind, origin;
    int64_t zxid;
};

struct Buffer {
    size_t length;
    char bytes[256 << 10];
};

static struct Socket {
    int isPeer, hasSession;
    struct Buffer input, output;
} sockets[MOST_SOCKETS];

// The writes of this node's clients, in the order in which they will be committed.
static struct Waiting {
    int socket;
    struct MHD_Connection *connection;
} waiting[MOST_WRITES];
static size_t firstWaiting, endWaiting;

static int self, epoll, logFile, peers[2], unsent[MOST_SOCKETS], unsentCount;
static int origins[MOST_WRITES], hasResumed;
static int64_t logged, durable, acknowledged[2], committed;
static struct Buffer unwritten;

// MARK: Sockets

static char *extend(struct Buffer *buffer, size_t length) {
    check(buffer->length + length <= sizeof buffer->bytes, "too many requests in progress");
    buffer->length += length;
    return memset(buffer->bytes + buffer->length - length, 0, length);
}

static char *queue(int socket, size_t length) {
    if (sockets[socket].output.length == 0) unsent[unsentCount++] = socket;
    return extend(&sockets[socket].output, length);
}

static void sendPacket(int socket, struct Packet packet) {
    size_t length = sizeof packet + (packet.kind <= PROPOSAL ? RECORD_BYTES : 0);
    memcpy(queue(socket, length), &packet, sizeof packet);
}

static void sendReply(int socket, uint32_t length) {
    uint32_t rest = htonl(length - 4);
    memcpy(queue(socket, length), &rest, sizeof rest);
}

static void flush(void) {
    while (unsentCount > 0) {
        int socket = unsent[--unsentCount];
        struct Buffer *output = &sockets[socket].output;
        // This fails if a client has left, which does not matter.
        send(socket, output->bytes, output->length, MSG_NOSIGNAL);
        output->length = 0;
    }
}

static int watch(int socket) {
    int on = 1;
    check(socket >= 0 && socket < MOST_SOCKETS, "socket");
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    struct epoll_event event = {.events = EPOLLIN, .data.fd = socket};
    check(epoll_ctl(epoll, EPOLL_CTL_ADD, socket, &event) == 0, "epoll_ctl");
    return socket;
}

static struct sockaddr_in loopback(int port) {
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static int listenOn(int port) {
    struct sockaddr_in address = loopback(port);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    check(bind(listener, (struct sockaddr *)&address, sizeof address) == 0, "bind");
    check(listen(listener, MOST_SOCKETS) == 0, "listen");
    return listener;
}

static void connectPeers(int port) {
    struct sockaddr_in address = loopback(port);
    if (self == LEADER) {
        int listener = listenOn(port);
        for (int index = 0; index < 2; index++) peers[index] = watch(accept(listener, NULL, NULL));
    } else {
        peers[0] = peers[1] = watch(socket(AF_INET, SOCK_STREAM, 0));
        while (connect(peers[0], (struct sockaddr *)&address, sizeof address) != 0) usleep(10000);
    }
    sockets[peers[0]].isPeer = sockets[peers[1]].isPeer = 1;
}

// MARK: Replication

static void append(int origin) {
    origins[++logged % MOST_WRITES] = origin;
    memset(extend(&unwritten, RECORD_BYTES), 'x', RECORD_BYTES);
    if (self != LEADER) return;
    for (int index = 0; index < 2; index++) {
        sendPacket(peers[index], (struct Packet){PROPOSAL, origin, logged});
    }
}

static void submit(struct Waiting client) {
    waiting[endWaiting++ % MOST_WRITES] = client;
    if (self == LEADER) append(self);
    else sendPacket(peers[0], (struct Packet){REQUEST, self, 0});
}

static void commit(int64_t zxid) {
    while (committed < zxid) {
        if (origins[++committed % MOST_WRITES] != self) continue;
        struct Waiting client = waiting[firstWaiting++ % MOST_WRITES];
        if (client.socket >= 0) sendReply(client.socket, REPLY_BYTES);
        if (client.connection == NULL) continue;
        MHD_resume_connection(client.connection);
        hasResumed = 1;
    }
}

static void commitWhatTwoHave(void) {
    int isFirstLower = acknowledged[0] < acknowledged[1];
    int64_t low = acknowledged[!isFirstLower], high = acknowledged[isFirstLower];
    int64_t zxid = durable < low ? low : durable < high ? durable : high;
    if (zxid == committed) return;
    for (int index = 0; index < 2; index++) {
        sendPacket(peers[index], (struct Packet){COMMIT, self, zxid});
    }
    commit(zxid);
}

static void syncLog(void) {
    static off_t end;
    if (unwritten.length == 0) return;
    check(pwrite(logFile, unwritten.bytes, unwritten.length, end) > 0, "pwrite");
    check(fdatasync(logFile) == 0, "fdatasync");
    end = (end + unwritten.length) % LOG_BYTES;
    unwritten.length = 0;
    durable = logged;
    if (self != LEADER) sendPacket(peers[0], (struct Packet){ACK, self, durable});
}

// Handles the packet at the start of `bytes`, and returns its length; 0 if it is not complete.
static size_t takePacket(const char *bytes, size_t count) {
    struct Packet packet;
    if (count < sizeof packet) return 0;
    memcpy(&packet, bytes, sizeof packet);
    size_t length = sizeof packet + (packet.kind <= PROPOSAL ? RECORD_BYTES : 0);
    if (count < length) return 0;
    if (packet.kind == ACK) acknowledged[packet.origin] = packet.zxid;
    else if (packet.kind == COMMIT) commit(packet.zxid);
    else append(packet.origin);
    return length;
}

// MARK: Clients

// Like `takePacket`, for ZooKeeper's protocol. Each request after the handshake counts as a write.
static size_t takeRequest(int socket, const char *bytes, size_t count) {
    uint32_t rest;
    if (count < sizeof rest) return 0;
    memcpy(&rest, bytes, sizeof rest);
    size_t length = sizeof rest + ntohl(rest);
    if (count < length) return 0;
    if (sockets[socket].hasSession) submit((struct Waiting){socket, NULL});
    else sendReply(socket, REPLY_BYTES);
    sockets[socket].hasSession = 1;
    return length;
}

static void closeClient(int socket) {
    for (size_t index = firstWaiting; index < endWaiting; index++) {
        if (waiting[index % MOST_WRITES].socket == socket) waiting[index % MOST_WRITES].socket = -1;
    }
    sockets[socket].hasSession = sockets[socket].input.length = 0;
    close(socket);
}

static void receive(int socket) {
    struct Buffer *input = &sockets[socket].input;
    ssize_t count = read(socket, input->bytes + input->length, sizeof input->bytes - input->length);
    check(count > 0 || !sockets[socket].isPeer, "another node has ended");
    if (count <= 0) {
        closeClient(socket);
        return;
    }
    char *next = input->bytes, *end = next + input->length + count;
    for (size_t length = 1; length > 0; next += length) {
        length = sockets[socket].isPeer ? takePacket(next, end - next)
                                        : takeRequest(socket, next, end - next);
    }
    input->length = end - next;
    memmove(input->bytes, next, input->length);
}

static enum MHD_Result answerWrite(
    void *context, struct MHD_Connection *connection, const char *url, const char *method,
    const char *version, const char *body, size_t *size, void **state
) {
    (void)context, (void)url, (void)method, (void)version, (void)body;
    static char isReading, isSubmitted;
    if (*state == &isSubmitted) return answerLikeAviary(connection);
    if (*state == NULL || *size > 0) {
        *state = &isReading;
        *size = 0;
        return MHD_YES;
    }
    *state = &isSubmitted;
    MHD_suspend_connection(connection);
    submit((struct Waiting){-1, connection});
    return MHD_YES;
}

void runNode(int speaksHTTP, int number, int clientPort, int leaderPort) {
    self = number;
    epoll = epoll_create1(0);
    logFile = open(".", O_RDWR | O_TMPFILE, 0600);
    check(logFile >= 0 && fallocate(logFile, 0, 0, LOG_BYTES) == 0, "the log");
    connectPeers(leaderPort);
    struct sockaddr_in address = loopback(clientPort);
    struct MHD_Daemon *daemon = NULL;
    if (speaksHTTP) {
        daemon = MHD_start_daemon(
            MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME, clientPort, NULL, NULL, answerWrite, NULL,
            MHD_OPTION_SOCK_ADDR, &address, MHD_OPTION_END);
        check(daemon != NULL, "MHD_start_daemon");
    }
    int clients = watch(
        daemon ? MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd
               : listenOn(clientPort));
    for (;;) {
        MHD_UNSIGNED_LONG_LONG timeout = 1;
        if (daemon != NULL) MHD_get_timeout(daemon, &timeout);
        if (hasResumed) timeout = hasResumed = 0;
        struct epoll_event events[MOST_SOCKETS];
        int count = epoll_wait(epoll, events, MOST_SOCKETS, timeout == 0 ? 0 : -1);
        for (int index = 0; index < count; index++) {
            int socket = events[index].data.fd;
            if (socket != clients) receive(socket);
            else if (daemon == NULL) watch(accept(clients, NULL, NULL));
            else timeout = 0;
        }
        if (timeout == 0 || hasResumed) MHD_run(daemon);
        hasResumed = 0;
        // The leader sends its proposals before it syncs them.
        for (int round = 0; round < 2; round++) {
            if (round == 1) syncLog();
            if (self == LEADER) commitWhatTwoHave();
            flush();
        }
    }
}
