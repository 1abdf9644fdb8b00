#include "client.h"

#include <err.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

const char *commonFields;

static void swap(int *one, int *other) {
    int first = *one;
    *one = *other;
    *other = first;
}

void shuffle(int *ports, int count) {
    for (int i = 1; i < count; i++) swap(&ports[i], &ports[lrand48() % (i + 1)]);
}

static void moveTo(int place, int port, Client *client) {
    int *ports = client->ports;
    for (int i = 0; i < place; i++) {
        if (ports[i] == port) swap(&ports[i], &ports[i + 1]);
    }
    for (int i = NODES - 1; i > place; i--) {
        if (ports[i] == port) swap(&ports[i], &ports[i - 1]);
    }
}

static double pauseAfterFailure(Client *client) {
    client->failures++;
    if (client->failures % NODES) return 0;
    return fmin(0.1 * pow(2, client->failures / NODES - 1), 2) * (1 - drand48() / 2);
}

// A free link to the client's next node; an open one if there is one.
static Link *freeLink(Client *client) {
    double longestIdle = client->timeout ? 50 : 5;
    Link *found = NULL;
    for (Link *link = client->links; link; link = link->next) {
        if (link->isBusy) continue;
        if (link->isOpen && now > link->endedAt + longestIdle) linkClose(link);
        if (link->port == client->ports[0] && (link->isOpen || !found)) found = link;
    }
    if (found) return found;
    found = malloc(sizeof *found);
    *found = (Link){.client = client, .next = client->links, .port = client->ports[0]};
    client->links = found;
    return found;
}

// Completes the request, whose text so far stops at `end`, and sends it.
static void ask(Link *link, char *end, double patience, double wait) {
    double nodeTimeout = fmax(patience - 1, patience / 2);
    sprintf(end, "%sRequest-Timeout: %.0fms\r\n\r\n", commonFields, 1000 * nodeTimeout);
    linkAsk(link, patience, wait);
}

static void readDocument(Client *client) {
    if (client->failures % NODES == 0) shuffle(client->ports + 1, NODES - 1);
    Link *link = freeLink(client);
    char *end = link->request;
    int wait = client->state.status ? 10 : 0;
    end += sprintf(end, "GET /v1/documents/fleet?values=exact&consistency=%s HTTP/1.1\r\n",
                   client->mayReadLocally ? "local" : "linearizable");
    if (client->mayReadLocally) end += sprintf(end, "Aviary-Min-Zxid: %016lx\r\n", client->state.zxid);
    if (wait) {
        end += sprintf(end, "If-None-Match: %s\r\nPrefer: wait=%d\r\n", client->state.tag, wait);
        end += sprintf(end, "Accept: application/merge-patch+json, application/json\r\n");
    }
    client->nextAttempt = INFINITY;
    ask(link, end, 2 + 4 * fmin(client->failures / NODES, 2), wait);
}

static void readEnded(Client *client, Link *link, bool hasFailed) {
    client->mayReadLocally = link->answer.status == 200;
    client->nextAttempt = now;
    if (hasFailed) {
        moveTo(NODES - 1, link->port, client);
        client->nextAttempt += pauseAfterFailure(client);
        return;
    }
    if (link->answer.status >= 400) errx(1, "a subscriber has got %d", link->answer.status);
    if (link->answer.status == 200) client->state = link->answer;
    client->failures = 0;
}

static void renew(Client *holder) {
    Link *link = freeLink(holder);
    char *end = link->request;
    end += sprintf(end, "POST /v1/sessions/%s/keepalive HTTP/1.1\r\n", holder->id);
    end += sprintf(end, "Aviary-Session: %s\r\nContent-Length: 0\r\n", holder->token);
    moveTo(NODES - 1, link->port, holder);
    holder->newest = link;
    holder->attempts++;
    double usual = fmin(holder->timeout / 8, 5);
    bool isHasty = holder->attempts > 3 && now < holder->confirmedAt + holder->timeout;
    holder->nextAttempt = now + (isHasty ? fmax(usual / 10, 0.25) : usual);
    ask(link, end, holder->attempts > 3 ? usual : holder->timeout / 2, 0);
}

void checkLease(Client *holder) {
    if (holder->hasLostLock) return;
    holder->longestAge = fmax(holder->longestAge, now - holder->confirmedAt);
    holder->hasLostLock = holder->longestAge > holder->timeout * 5 / 6;
}

static void renewalEnded(Client *holder, Link *link, bool hasFailed) {
    checkLease(holder);
    if (link->answer.status == 200) {
        moveTo(1, link->port, holder);
        holder->confirmedAt = fmax(holder->confirmedAt, link->begunAt);
        holder->attempts = 0;
        holder->failures = 0;
    } else if (!hasFailed) {
        holder->hasLostLock = true;
    }
    double regular = holder->confirmedAt + holder->timeout / 6;
    if (link == holder->newest) {
        double pause = now < regular ? 0 : fmin(pauseAfterFailure(holder), holder->timeout / 12);
        holder->nextAttempt = now + pause;
    }
    holder->nextAttempt = holder->hasLostLock ? INFINITY : fmax(holder->nextAttempt, regular);
}

void requestEnded(Link *link) {
    Client *client = link->client;
    int status = link->answer.status;
    bool hasFailed = status == 0 || status == 429 || status >= 500;
    (client->timeout ? renewalEnded : readEnded)(client, link, hasFailed);
    client->due = now;
}

void clientRun(Client *client, double polledAt) {
    for (Link *link = client->links; link; link = link->next) {
        if (link->isBusy && link->deadline <= polledAt) linkClose(link);
    }
    if (client->nextAttempt <= now) (client->timeout ? renew : readDocument)(client);
    client->due = client->nextAttempt;
    for (Link *link = client->links; link; link = link->next) {
        if (link->isBusy) client->due = fmin(client->due, link->deadline);
    }
}
