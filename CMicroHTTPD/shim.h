// libmicrohttpd for Swift. Its variadic functions are wrapped, because Swift cannot call them.
#ifndef AVIARY_CMICROHTTPD_SHIM_H
#define AVIARY_CMICROHTTPD_SHIM_H

#include <microhttpd.h>
#include <stdbool.h>

// The settings of a daemon. `context` is the first argument of every callback.
struct CMicroHTTPDSettings {
    int listenSocket;
    unsigned int connectionLimit;
    unsigned int timeoutSeconds;
    size_t memoryLimitBytes;
    // The value of MHD_OPTION_STRICT_FOR_CLIENT. Some versions of the library need 1. With 0, they
    // would accept bare line feeds, tabs and folded lines.
    int strictness;
    bool hasTLS;
    MHD_AccessHandlerCallback access;
    MHD_RequestCompletedCallback completed;
    MHD_NotifyConnectionCallback connection;
    void *(*target)(void *context, const char *target, struct MHD_Connection *connection);
    size_t (*unescape)(void *context, struct MHD_Connection *connection, char *text);
    void *context;
};

// The library starts with TLS only if it has a certificate or this callback. The callback is never
// used, because our code gives each session its certificate.
static inline int CMicroHTTPDNoCertificate(void) {
    return -1;
}

// Starts a daemon; NULL on failure. The daemon has no thread, so the caller must call `MHD_run`.
static inline struct MHD_Daemon *CMicroHTTPDStart(const struct CMicroHTTPDSettings *settings) {
    return MHD_start_daemon(
        MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | (settings->hasTLS ? MHD_USE_TLS : 0), 0, NULL,
        NULL, settings->access, settings->context,
        MHD_OPTION_LISTEN_SOCKET, (MHD_socket)settings->listenSocket,
        MHD_OPTION_CONNECTION_LIMIT, settings->connectionLimit,
        MHD_OPTION_CONNECTION_TIMEOUT, settings->timeoutSeconds,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, settings->memoryLimitBytes,
        MHD_OPTION_STRICT_FOR_CLIENT, settings->strictness,
        MHD_OPTION_NOTIFY_COMPLETED, settings->completed, settings->context,
        MHD_OPTION_NOTIFY_CONNECTION, settings->connection, settings->context,
        MHD_OPTION_URI_LOG_CALLBACK, settings->target, settings->context,
        MHD_OPTION_UNESCAPE_CALLBACK, settings->unescape, settings->context,
        settings->hasTLS ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END,
        CMicroHTTPDNoCertificate, MHD_OPTION_END);
}

// The descriptor that is readable when `MHD_run` has something to do; -1 on failure.
static inline int CMicroHTTPDEpollDescriptor(struct MHD_Daemon *daemon) {
    const union MHD_DaemonInfo *info = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD);
    return info == NULL ? -1 : info->epoll_fd;
}

static inline int CMicroHTTPDSocket(struct MHD_Connection *connection) {
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    return info == NULL ? -1 : info->connect_fd;
}

// The pointer that the callback `connection` has stored for this connection, or NULL.
static inline void *CMicroHTTPDSocketContext(struct MHD_Connection *connection) {
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    return info == NULL ? NULL : info->socket_context;
}

static inline const struct sockaddr *CMicroHTTPDPeer(struct MHD_Connection *connection) {
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    return info == NULL ? NULL : info->client_addr;
}

// The `gnutls_session_t` of a connection; NULL without TLS.
static inline void *CMicroHTTPDSession(struct MHD_Connection *connection) {
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);
    return info == NULL ? NULL : info->tls_session;
}

// The size of a request's head in bytes, from the method to the empty line that ends the head.
static inline size_t CMicroHTTPDHeadSize(struct MHD_Connection *connection) {
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    return info == NULL ? 0 : info->header_size;
}

// Makes the library close the connection at the end of this response. The response then has neither
// a length nor chunks.
static inline void CMicroHTTPDEndByClosing(struct MHD_Response *response) {
    MHD_set_response_options(response, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END);
}

// Leaves out the length of an empty response. That of a 304 would be taken for the resource's.
// This is MHD_RF_HEAD_ONLY_RESPONSE, which 0.9.75 ignores: it can omit a length only by closing.
static inline void CMicroHTTPDOmitLength(struct MHD_Response *response) {
    MHD_set_response_options(response, (enum MHD_ResponseFlags)(1 << 4), MHD_RO_END);
}

// Gives a connection a timeout of its own, of one day. The library looks at such connections in
// each of its runs.
static inline void CMicroHTTPDSetOwnTimeout(struct MHD_Connection *connection) {
    MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, 86400u);
}

#endif
