// libmicrohttpd alone. /ready gets a prepared answer of 100 bytes. Other targets get a new answer
// with the size and the fields of Aviary's.
#include <arpa/inet.h>
#include <microhttpd.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

static char body[385];
static const char *const fields[][2] = {
    {"Aviary-Zxid", "00000001000003e8"}, {"Aviary-Node", "1"}, {"Aviary-Role", "follower"},
    {"Request-Id", "5f0c3a9e1b000001"}, {"Cache-Control", "private, no-cache"},
    {"Vary", "Accept, Accept-Encoding"}, {"ETag", "\"00000001000003e8-00000001000003e8-0\""},
    {"Content-Type", "application/json"}, {"Aviary-Age-Ms", "0"},
};

static enum MHD_Result answer(
    void *ready, struct MHD_Connection *connection, const char *url, const char *method,
    const char *version, const char *upload, size_t *size, void **state
) {
    if (*state == NULL) return *state = ready, MHD_YES;
    if (strncmp(url, "/ready", 6) == 0) return MHD_queue_response(connection, 200, ready);
    struct MHD_Response *new =
        MHD_create_response_from_buffer(sizeof body, body, MHD_RESPMEM_MUST_COPY);
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        MHD_add_response_header(new, fields[i][0], fields[i][1]);
    }
    enum MHD_Result result = MHD_queue_response(connection, 200, new);
    MHD_destroy_response(new);
    return result;
}

int main(int count, char **arguments) {
    struct sockaddr_in address = {AF_INET, htons(atoi(arguments[1])), {htonl(INADDR_LOOPBACK)}};
    struct MHD_Daemon *daemon = MHD_start_daemon(
        MHD_USE_EPOLL, 0, NULL, NULL, answer,
        MHD_create_response_from_buffer(100, body, MHD_RESPMEM_PERSISTENT),
        MHD_OPTION_SOCK_ADDR, &address, MHD_OPTION_END);
    if (daemon == NULL) return 1;
    struct pollfd set = {MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, POLLIN};
    for (;;) {
        MHD_UNSIGNED_LONG_LONG timeout = 1000;
        MHD_get_timeout(daemon, &timeout);
        if (timeout > 0) poll(&set, 1, timeout);
        MHD_run(daemon);
    }
}
