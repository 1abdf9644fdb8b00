// A connection to a node on loopback, with one request at a time.
#pragma once
#include "tls.h"

typedef struct {
    // Zero if there is no answer.
    int status;
    // The head and the body.
    long bytes;
    uint64_t zxid;
    char tag[128];
} Answer;

typedef struct Link {
    // The client sets these.
    struct Client *client;
    struct Link *next;
    int port;
    char request[1024];

    bool isOpen, isBusy;
    double begunAt, endedAt, deadline, patience;
    Answer answer;
    struct Wire {
        TLS tls;
        bool hasSentHello, endsAfterAnswer;
        long missingBytes;
        // An incomplete record.
        uint8_t *rest;
        int restSize;
    } wire;
} Link;

extern double now;
extern int poller;
extern long handshakes, abandonedHandshakes;

// Sends `request`. The node may be silent for `patience` and `wait` together.
void linkAsk(Link *link, double patience, double wait);
void linkServe(Link *link, uint32_t events);
// Closes the connection. Its request ends without an answer.
void linkClose(Link *link);
// The client's part, which is called once for each `linkAsk`.
void requestEnded(Link *link);
