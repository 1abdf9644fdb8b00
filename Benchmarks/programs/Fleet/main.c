// Thousands of clients in one process, for Benchmarks/fleet.
//
// The arguments are the header fields of each request, and three ports. Each line of the input is
// an order, and its end stops the program:
//
//   subscribe COUNT         starts subscribers of /fleet
//   hold ID TOKEN SECONDS   renews a session that was just opened
//   report ZXID             prints the counts as JSON; subscribers with this zxid are current
#include <err.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#include "client.h"

enum { MOST_CLIENTS = 20000, MOST_IN_A_TURN = 256 };

static Client clients[MOST_CLIENTS];
static int count, ports[NODES];

static void readClock(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    now = time.tv_sec + time.tv_nsec / 1e9;
}

static void add(Client client) {
    if (count == MOST_CLIENTS) errx(1, "too many clients");
    memcpy(client.ports, ports, sizeof ports);
    shuffle(client.ports, NODES);
    clients[count++] = client;
}

static void report(uint64_t zxid) {
    long current = 0, bytes = 0, lost = 0, unsure = 0;
    double longestAge = 0;
    for (Client *each = clients; each < clients + count; each++) {
        current += each->state.zxid >= zxid;
        bytes += each->state.bytes;
        if (!each->timeout) continue;
        checkLease(each);
        lost += each->hasLostLock;
        unsure += !each->hasLostLock && now > each->confirmedAt + each->timeout / 3;
        longestAge = fmax(longestAge, each->longestAge);
    }
    printf("{\"current\":%ld,\"bytes\":%ld,\"lost\":%ld,\"unsure\":%ld,\"age\":%.2f,"
           "\"handshakes\":%ld,\"abandoned\":%ld}\n",
           current, bytes, lost, unsure, longestAge, handshakes, abandonedHandshakes);
    fflush(stdout);
}

static void obey(void) {
    char line[512];
    uint64_t number;
    Client new = {.confirmedAt = now};
    if (!fgets(line, sizeof line, stdin)) exit(0);
    if (sscanf(line, "subscribe %lu", &number) == 1) {
        while (number--) add(new);
    } else if (sscanf(line, "hold %31s %127s %lf", new.id, new.token, &new.timeout) == 3) {
        new.nextAttempt = now + drand48() * new.timeout / 6;
        add(new);
    } else if (sscanf(line, "report %lx", &number) == 1) {
        report(number);
    } else {
        errx(1, "unknown order: %s", line);
    }
}

// Returns whether more clients may be due.
static bool runClients(double polledAt) {
    static int next;
    int room = MOST_IN_A_TURN;
    for (int i = 0; i < count && room; i++) {
        next = (next + 1) % count;
        if (clients[next].due > now) continue;
        readClock();
        clientRun(&clients[next], polledAt);
        room--;
    }
    return room == 0;
}

int main(int argumentCount, char **arguments) {
    static struct epoll_event events[NODES * MOST_CLIENTS];
    if (argumentCount != 2 + NODES) errx(64, "usage: Fleet FIELDS PORT PORT PORT");
    commonFields = arguments[1];
    for (int i = 0; i < NODES; i++) ports[i] = atoi(arguments[2 + i]);
    srand48(getpid());
    // epoll would not know of buffered orders.
    setvbuf(stdin, NULL, _IONBF, 0);
    poller = epoll_create1(0);
    epoll_ctl(poller, EPOLL_CTL_ADD, STDIN_FILENO, &(struct epoll_event){.events = EPOLLIN});
    for (;;) {
        readClock();
        double polledAt = now;
        int ready = epoll_wait(poller, events, NODES * MOST_CLIENTS, 0);
        bool hadOrder = false;
        for (int i = 0; i < ready; i++) {
            Link *link = events[i].data.ptr;
            readClock();
            link ? linkServe(link, events[i].events) : obey();
            hadOrder |= !link;
        }
        // Working in batches keeps this process cheap.
        if (!runClients(polledAt) && !hadOrder) usleep(15000);
    }
}
