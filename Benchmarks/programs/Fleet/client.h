// A subscriber, or the holder of a session, with the rules of the Python client.
// Source: docs/guides/clients.md.
#pragma once
#include "link.h"

enum { NODES = 3 };

typedef struct Client {
    // `clientRun` has nothing to do before this time.
    double due;
    double nextAttempt;
    Link *links;
    // The next node comes first.
    int ports[NODES];
    int failures;

    // Of a subscriber: the last change, and whether it has just come.
    Answer state;
    bool mayReadLocally;

    // Of a holder. A subscriber has no timeout.
    char id[32], token[128];
    double timeout, confirmedAt, longestAge;
    int attempts;
    Link *newest;
    bool hasLostLock;
} Client;

// The header fields of each request.
extern const char *commonFields;

void shuffle(int *ports, int count);
// Ends the requests that were late at `polledAt`, and begins the attempt that is due.
void clientRun(Client *client, double polledAt);
void checkLease(Client *holder);
