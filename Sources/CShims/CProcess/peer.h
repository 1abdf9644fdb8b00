// Who owns a TCP socket on this machine. See sock_diag(7).

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

// One end of a connection. An IPv4 address is in the first word, also if it was mapped to IPv6.
struct aviary_end {
    uint32_t address[4];
    // In the byte order of the network.
    uint16_t port;
    bool isIPv6;
};

// Reads this socket's own end, or the other one. Returns false if it is not connected.
static inline bool aviary_socket_end(int connection, bool isPeer, struct aviary_end *end) {
    union { struct sockaddr any; struct sockaddr_in v4; struct sockaddr_in6 v6; } name;
    socklen_t size = sizeof name;
    if ((isPeer ? getpeername(connection, &name.any, &size) : getsockname(connection, &name.any, &size)) != 0)
        return false;
    *end = (struct aviary_end){.port = name.v4.sin_port};
    if (name.any.sa_family == AF_INET) {
        end->address[0] = name.v4.sin_addr.s_addr;
    } else if (name.any.sa_family != AF_INET6) {
        return false;
    } else if (IN6_IS_ADDR_V4MAPPED(&name.v6.sin6_addr)) {
        memcpy(end->address, name.v6.sin6_addr.s6_addr + 12, 4);
    } else {
        memcpy(end->address, name.v6.sin6_addr.s6_addr, 16);
        end->isIPv6 = true;
    }
    return true;
}

// Asks the kernel for the socket at `from` that is connected to `to`. For IPv4, that also finds an
// IPv6 socket with a mapped address. Returns false if the kernel names none.
static inline bool aviary_find_socket(struct aviary_end from, struct aviary_end to, struct inet_diag_msg *found) {
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } question = {
        .header = {
            .nlmsg_len = sizeof question, .nlmsg_type = SOCK_DIAG_BY_FAMILY,
            .nlmsg_flags = NLM_F_REQUEST},
        .body = {
            .sdiag_family = from.isIPv6 ? AF_INET6 : AF_INET, .sdiag_protocol = IPPROTO_TCP,
            .idiag_states = ~0u,
            .id = {
                .idiag_sport = from.port, .idiag_dport = to.port,
                .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
    memcpy(question.body.id.idiag_src, from.address, 16);
    memcpy(question.body.id.idiag_dst, to.address, 16);
    struct {
        struct nlmsghdr header;
        struct inet_diag_msg body;
    } answer;
    int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (kernel < 0) return false;
    // The kernel has answered when `send` returns. Attributes after the message are cut off.
    bool isAnswered = send(kernel, &question, sizeof question, 0) == sizeof question
        && recv(kernel, &answer, sizeof answer, MSG_DONTWAIT) == sizeof answer;
    close(kernel);
    // Without such a connection, the kernel names a socket that listens at `from`.
    if (!isAnswered || answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY || answer.body.id.idiag_dport != to.port)
        return false;
    *found = answer.body;
    return true;
}
