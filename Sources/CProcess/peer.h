// Who owns the other end of a connection on this machine. See sock_diag(7).

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <unistd.h>

// Asks the kernel for the user whose socket is connected to this IPv4 socket. That also finds a
// client's IPv6 socket with a mapped address. Returns false if there is no certain answer.
static inline bool aviary_peer_user(int connection, uint32_t *user) {
    struct sockaddr_in own, peer;
    socklen_t size = sizeof own;
    if (getsockname(connection, (struct sockaddr *)&own, &size) != 0 || own.sin_family != AF_INET
        || getpeername(connection, (struct sockaddr *)&peer, &size) != 0)
        return false;
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } question = {
        .header = {
            .nlmsg_len = sizeof question, .nlmsg_type = SOCK_DIAG_BY_FAMILY,
            .nlmsg_flags = NLM_F_REQUEST},
        .body = {
            .sdiag_family = AF_INET, .sdiag_protocol = IPPROTO_TCP, .idiag_states = ~0u,
            .id = {
                .idiag_sport = peer.sin_port, .idiag_dport = own.sin_port,
                .idiag_src = {peer.sin_addr.s_addr}, .idiag_dst = {own.sin_addr.s_addr},
                .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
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
    // A closed socket has no inode, and seems to be root's.
    if (!isAnswered || answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY
        || answer.body.idiag_state != TCP_ESTABLISHED || answer.body.idiag_inode == 0)
        return false;
    *user = answer.body.idiag_uid;
    // After a reset, the client's port may belong to a new connection of another user.
    return getpeername(connection, (struct sockaddr *)&peer, &size) == 0;
}
