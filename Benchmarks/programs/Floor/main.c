// Measures the limits of this machine, without any code of Aviary.
//
//     Floor http PORT            libmicrohttpd alone: answers every request with 100 bytes until
//                                it is killed
//     Floor answers PORT         the same, but makes a new answer for each request, with the size
//                                and the header fields of Aviary's answer
//     Floor waits PORT           the same, but a request with If-None-Match waits for the next PUT
//     Floor quorum http|zookeeper NUMBER PORT LEADERPORT
//                                node 0, 1 or 2 of the bare quorum, which quorum.c describes
//     Floor disk FOLDER SECONDS  writes and syncs 4 KiB of an existing file, again and again
//     Floor loopback SECONDS     sends one byte to another thread over TCP and back, repeatedly
//
// The last two commands print a line of JSON. The latencies are in microseconds.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "floor.h"

void check(int succeeded, const char *what) {
    if (succeeded) return;
    perror(what);
    exit(1);
}

// MARK: HTTP

// The header fields of Aviary's answer to a GET, and the size of its body for a value of 100 bytes.
static const char *const fields[][2] = {
    {"Aviary-Zxid", "00000001000003e8"},
    {"Aviary-Node", "1"},
    {"Aviary-Role", "follower"},
    {"Request-Id", "5f0c3a9e1b000001"},
    {"Cache-Control", "private, no-cache"},
    {"Vary", "Accept, Accept-Encoding"},
    {"ETag", "\"00000001000003e8-00000001000003e8-0\""},
    {"Content-Type", "application/json"},
    {"Aviary-Age-Ms", "500"},
};
static char json[420];

enum { MOST_CONNECTIONS = 20000 };
static int isLikeAviary, allowsWaits;
static struct MHD_Connection *waiting[MOST_CONNECTIONS];
static int waitingCount, hasResumed;

enum MHD_Result answerLikeAviary(struct MHD_Connection *connection) {
    struct MHD_Response *response =
        MHD_create_response_from_buffer(sizeof json, json, MHD_RESPMEM_MUST_COPY);
    for (size_t index = 0; index < sizeof fields / sizeof *fields; index++) {
        MHD_add_response_header(response, fields[index][0], fields[index][1]);
    }
    enum MHD_Result result = MHD_queue_response(connection, MHD_HTTP_OK, response);
    MHD_destroy_response(response);
    return result;
}

static enum MHD_Result answerOrWait(
    struct MHD_Connection *connection, const char *url, const char *method, void **state
) {
    if (*state != waiting && MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "If-None-Match")) {
        *state = waiting;
        waiting[waitingCount++] = connection;
        MHD_suspend_connection(connection);
        return MHD_YES;
    }
    if (strcmp(url, "/metrics") == 0) {
        memset(json, '\n', sizeof json);
        json[sprintf(json, "aviary_http_waiting %d", waitingCount)] = '\n';
    }
    if (strcmp(method, "PUT") == 0) {
        hasResumed = 1;
        while (waitingCount > 0) MHD_resume_connection(waiting[--waitingCount]);
    }
    return answerLikeAviary(connection);
}

static enum MHD_Result answer(
    void *response, struct MHD_Connection *connection, const char *url, const char *method,
    const char *version, const char *body, size_t *size, void **state
) {
    (void)version, (void)body;
    // The first call is only for the head of the request. The answer is queued in the next call.
    if (*state == NULL || *size > 0) {
        *state = response;
        *size = 0;
        return MHD_YES;
    }
    if (allowsWaits) return answerOrWait(connection, url, method, state);
    if (isLikeAviary) return answerLikeAviary(connection);
    return MHD_queue_response(connection, MHD_HTTP_OK, response);
}

static void serve(int port) {
    char body[100];
    memset(body, 'x', sizeof body);
    struct MHD_Response *response =
        MHD_create_response_from_buffer(sizeof body, body, MHD_RESPMEM_MUST_COPY);
    struct sockaddr_in address = {
        .sin_family = AF_INET,
        .sin_port = htons(port),
        .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
    };
    struct MHD_Daemon *daemon = MHD_start_daemon(
        MHD_USE_EPOLL | (allowsWaits ? MHD_ALLOW_SUSPEND_RESUME : 0), port, NULL, NULL, answer,
        response, MHD_OPTION_SOCK_ADDR, &address, MHD_OPTION_CONNECTION_LIMIT, MOST_CONNECTIONS,
        MHD_OPTION_END);
    check(daemon != NULL, "MHD_start_daemon");
    int epoll = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    for (;;) {
        struct pollfd wanted = {.fd = epoll, .events = POLLIN};
        MHD_UNSIGNED_LONG_LONG timeout = 1;
        if (allowsWaits) MHD_get_timeout(daemon, &timeout);
        poll(&wanted, 1, timeout == 0 || hasResumed ? 0 : -1);
        hasResumed = 0;
        MHD_run(daemon);
    }
}

// MARK: Latencies

#define MOST 2000000
static double latencies[MOST];

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static int ascending(const void *left, const void *right) {
    double difference = *(const double *)left - *(const double *)right;
    return (difference > 0) - (difference < 0);
}

// Repeats `step` for `seconds`, and prints how long one step takes.
static void measure(double seconds, void (*step)(void)) {
    int count = 0;
    double start = now(), last = start;
    while (count < MOST && last - start < seconds) {
        step();
        double time = now();
        latencies[count++] = time - last;
        last = time;
    }
    qsort(latencies, count, sizeof *latencies, ascending);
    printf(
        "{\"count\": %d, \"rate\": %.1f, \"p50\": %.2f, \"p99\": %.2f}\n", count,
        count / (last - start), latencies[count / 2] * 1e6, latencies[count * 99 / 100] * 1e6);
}

// MARK: Disk

enum { BLOCK = 4096, BLOCKS = 16384 };
static char block[BLOCK];
static int file;

static void writeAndSync(void) {
    static int next;
    check(pwrite(file, block, BLOCK, (off_t)(next++ % BLOCKS) * BLOCK) == BLOCK, "pwrite");
    check(fdatasync(file) == 0, "fdatasync");
}

static void openZeroFile(const char *folder) {
    char path[4096];
    snprintf(path, sizeof path, "%s/floor", folder);
    file = open(path, O_RDWR | O_CREAT | O_TRUNC, 0600);
    check(file >= 0, path);
    unlink(path);
    for (int index = 0; index < BLOCKS; index++) {
        check(write(file, block, BLOCK) == BLOCK, "write");
    }
    check(fsync(file) == 0, "fsync");
    memset(block, 'x', BLOCK);
}

// MARK: Loopback

static int near, far;

static void *echo(void *unused) {
    char byte;
    while (read(far, &byte, 1) == 1) check(write(far, &byte, 1) == 1, "write");
    return unused;
}

static void thereAndBack(void) {
    char byte = 'x';
    check(write(near, &byte, 1) == 1, "write");
    check(read(near, &byte, 1) == 1, "read");
}

static void connectBoth(void) {
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    check(bind(listener, (struct sockaddr *)&address, size) == 0, "bind");
    check(listen(listener, 1) == 0, "listen");
    check(getsockname(listener, (struct sockaddr *)&address, &size) == 0, "getsockname");
    near = socket(AF_INET, SOCK_STREAM, 0);
    check(connect(near, (struct sockaddr *)&address, size) == 0, "connect");
    far = accept(listener, NULL, NULL);
    check(far >= 0, "accept");
    setsockopt(near, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(far, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    pthread_t thread;
    check(pthread_create(&thread, NULL, echo, NULL) == 0, "pthread_create");
}

int main(int count, char **arguments) {
    isLikeAviary = count == 3 && strcmp(arguments[1], "answers") == 0;
    allowsWaits = count == 3 && strcmp(arguments[1], "waits") == 0;
    if (isLikeAviary || allowsWaits || (count == 3 && strcmp(arguments[1], "http") == 0)) {
        serve(atoi(arguments[2]));
    }
    if (count == 6 && strcmp(arguments[1], "quorum") == 0) {
        int speaksHTTP = strcmp(arguments[2], "http") == 0;
        runNode(speaksHTTP, atoi(arguments[3]), atoi(arguments[4]), atoi(arguments[5]));
    }
    if (count == 4 && strcmp(arguments[1], "disk") == 0) {
        openZeroFile(arguments[2]);
        measure(atof(arguments[3]), writeAndSync);
        return 0;
    }
    if (count == 3 && strcmp(arguments[1], "loopback") == 0) {
        connectBoth();
        measure(atof(arguments[2]), thereAndBack);
        return 0;
    }
    fprintf(stderr, "usage: Floor http | answers | waits | quorum | disk | loopback …; see main.c\n");
    return 64;
}
