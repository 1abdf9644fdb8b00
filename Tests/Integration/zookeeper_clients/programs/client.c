// Uses ZooKeeper's C library. The argument is the list of servers, with a chroot.
#define THREADED
#include <assert.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <zookeeper/zookeeper.h>

static sem_t connected, changed, answered;
static int next_version = 2;

static void watcher(zhandle_t *handle, int type, int state, const char *path, void *context) {
    if (type == ZOO_SESSION_EVENT && state == ZOO_CONNECTED_STATE) sem_post(&connected);
    if (type == ZOO_CHANGED_EVENT && strcmp(path, "/a") == 0) sem_post(&changed);
}

static void written(int error, const struct Stat *stat, const void *context) {
    assert(error == ZOK && stat->version == next_version++);
    sem_post(&answered);
}

static zhandle_t *open_session(const char *servers) {
    zhandle_t *handle = zookeeper_init(servers, watcher, 10000, NULL, NULL, 0);
    assert(handle);
    sem_wait(&connected);
    return handle;
}

int main(int count, char **arguments) {
    sem_init(&connected, 0, 0), sem_init(&changed, 0, 0), sem_init(&answered, 0, 0);
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    zhandle_t *one = open_session(arguments[1]), *other = open_session(arguments[1]);
    char text[64];
    int length = sizeof text;
    struct Stat stat;

    assert(zoo_create2(one, "/a", "hi", 2, &ZOO_OPEN_ACL_UNSAFE, 0, text, 64, &stat) == ZOK);
    assert(zoo_get(one, "/a", 1, text, &length, &stat) == ZOK && length == 2);
    assert(zoo_set(other, "/a", "new", 3, 0) == ZOK);
    sem_wait(&changed);
    for (int turn = 0; turn < 1000; turn++) zoo_aset(one, "/a", "x", 1, -1, written, NULL);
    for (int turn = 0; turn < 1000; turn++) sem_wait(&answered);

    zoo_op_t operations[3];
    zoo_op_result_t results[3];
    zoo_create_op_init(&operations[0], "/b", "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, text, 64);
    zoo_check_op_init(&operations[1], "/a", 0);
    zoo_set_op_init(&operations[2], "/a", "y", 1, -1, &stat);
    assert(zoo_multi(one, 3, operations, results) == ZBADVERSION);
    assert(results[0].err == ZOK && results[2].err == ZRUNTIMEINCONSISTENCY);
    zoo_check_op_init(&operations[1], "/a", 1001);
    assert(zoo_multi(one, 3, operations, results) == ZOK && stat.version == 1002);

    assert(zoo_add_auth(one, "digest", "ann:secret", 10, NULL, NULL) == ZOK);
    assert(zoo_set_acl(one, "/a", -1, &ZOO_CREATOR_ALL_ACL) == ZOK);
    assert(zoo_set(other, "/a", "z", 1, -1) == ZNOAUTH);

    assert(zookeeper_close(one) == ZOK);
    while (zoo_exists(other, "/b", 0, &stat) == ZOK) {}
    assert(zookeeper_close(other) == ZOK);
    puts("the C client works");
}
