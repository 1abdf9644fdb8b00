#include "link.h"

#include <arpa/inet.h>
#include <err.h>
#include <math.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

double now;
int poller;
long handshakes, abandonedHandshakes;

static void sendRequest(Link *link) {
    link->deadline = now + link->patience;
    tlsSend(&link->wire.tls, TLS_DATA, link->request, strlen(link->request));
}

void linkAsk(Link *link, double patience, double wait) {
    link->isBusy = true;
    link->begunAt = now;
    link->patience = patience + wait;
    link->answer = (Answer){0};
    if (link->isOpen) return sendRequest(link);
    int new = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (new < 0) err(1, "socket");
    struct sockaddr_in address = {AF_INET, htons(link->port), {htonl(INADDR_LOOPBACK)}, {0}};
    setsockopt(new, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    // epoll reports the result.
    connect(new, (struct sockaddr *)&address, sizeof address);
    link->isOpen = true;
    link->deadline = now + fmin(patience, 3);
    link->wire = (struct Wire){.tls.socket = new};
    link->wire.hasSentHello = tlsSendHello(&link->wire.tls);
    struct epoll_event wanted = {EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, {.ptr = link}};
    if (epoll_ctl(poller, EPOLL_CTL_ADD, new, &wanted)) err(1, "epoll_ctl");
}

static void endRequest(Link *link) {
    link->isBusy = false;
    link->endedAt = now;
    requestEnded(link);
}

void linkClose(Link *link) {
    close(link->wire.tls.socket);
    free(link->wire.rest);
    link->isOpen = false;
    if (!link->isBusy) return;
    if (!link->wire.tls.isReady && now >= link->deadline) abandonedHandshakes++;
    link->answer.status = 0;
    endRequest(link);
}

static const char *valueAfter(const char *name, const char *head) {
    const char *found = strstr(head, name);
    return found ? found + strlen(name) : "";
}

static void takeHead(Link *link, char *head, int size) {
    char *end = memmem(head, size, "\r\n\r\n", 4);
    if (!end) errx(1, "the head of an answer is not in one record");
    *end = 0;
    Answer *answer = &link->answer;
    answer->status = atoi(head + strlen("HTTP/1.1 "));
    answer->bytes = end + 4 - head;
    if (answer->status != 304) answer->bytes += atol(valueAfter("\nContent-Length: ", head));
    answer->zxid = strtoull(valueAfter("\nAviary-Zxid: ", head), NULL, 16);
    sscanf(valueAfter("\nETag: ", head), "%127s", answer->tag);
    link->wire.endsAfterAnswer = strstr(head, "\nConnection: close");
    link->wire.missingBytes = answer->bytes;
}

// Returns false if the connection must be closed.
static bool takeRecord(Link *link, uint8_t *record, int length) {
    TLS *tls = &link->wire.tls;
    if (!link->isBusy) return false;
    if (!tls->isReady) {
        if (!tlsShakeHands(tls, record, length)) return false;
        handshakes += tls->isReady;
        if (tls->isReady) sendRequest(link);
        return true;
    }
    if (link->answer.status) {
        // A body is counted, and not decrypted.
        tls->received.records++;
    } else {
        int type = tlsDecrypt(tls, record, length);
        if (type != TLS_DATA) return type == TLS_HANDSHAKE;
        takeHead(link, (char *)record + TLS_HEADER, length - TLS_TRAILER);
    }
    link->wire.missingBytes -= length - TLS_TRAILER;
    if (link->wire.missingBytes > 0) return true;
    endRequest(link);
    return !link->wire.endsAfterAnswer;
}

static bool receive(Link *link) {
    // Each answer fits, so one read empties the socket.
    static uint8_t buffer[1 << 18];
    struct Wire *wire = &link->wire;
    uint8_t *record = buffer;
    uint8_t *end = wire->restSize ? mempcpy(buffer, wire->rest, wire->restSize) : buffer;
    ssize_t count = recv(wire->tls.socket, end, sizeof buffer - wire->restSize, 0);
    if (count > 0) end += count;
    while (end - record >= TLS_HEADER) {
        int length = record[3] << 8 | record[4];
        if (end - record < TLS_HEADER + length) break;
        if (!takeRecord(link, record, length)) return false;
        record += TLS_HEADER + length;
    }
    wire->restSize = end - record;
    wire->rest = realloc(wire->rest, wire->restSize + 1);
    memcpy(wire->rest, record, wire->restSize);
    return true;
}

void linkServe(Link *link, uint32_t events) {
    if (!link->wire.hasSentHello) link->wire.hasSentHello = tlsSendHello(&link->wire.tls);
    bool isUsable = !(events & EPOLLIN) || receive(link);
    if (!isUsable || events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) linkClose(link);
}
