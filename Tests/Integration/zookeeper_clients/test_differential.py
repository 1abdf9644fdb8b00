"""The same random requests go to ZooKeeper and to Aviary. Their answers must be the same.

Zxids, times and session ids differ between two ensembles. So each value of one must always stand
for the same value of the other. `AVIARY_SEED` repeats a run.

The server for the comparison is 3.8.0. Where ZooKeeper has changed since then, Aviary follows 3.9.
The requests avoid these cases; test_protocol.py has them. Changes of the members are in
test_reconfiguration_with_java.py.
"""

import base64
import hashlib
import os
import random
import shutil
from collections import Counter

import pytest
from harness.ensemble import Seat
from harness.seed import SEED
from harness.wire import *  # noqa: F403
from harness.zookeeper import SUPER_USER, JavaServer

pytestmark = pytest.mark.usefixtures("java")

OPERATIONS = int(os.environ.get("AVIARY_OPERATIONS", 50_000))
SESSIONS = 4
WRITES = (CREATE, CREATE2, CREATE_CONTAINER, CREATE_TTL, DELETE, SET_DATA, SET_ACL, MULTI)
PASSWORDS = [b"ann:one", b"bob:two", b"no colon"]
NAMES = ["a", "b", "c"]
ODD_PATHS = ["/t/", "//t", "t", "/t/./a", "/t/..", "/t/a\0", "/t/\x01", "/t/\uf000", None]
ODD_PATHS += ["/none/none", "/t/..x", "/t/a b"]
# In 3.8.0, a connection has only one watch on a path. So a session uses one kind of watch.
WATCH_KINDS = ["once", "once", "persistent", "recursive"]


def digest(password):
    hashed = base64.b64encode(hashlib.sha1(password).digest()).decode()
    return f"{password.decode().split(':')[0]}:{hashed}"


class Requests:
    """Makes random requests. Each is a code and its fields."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        # Paths that the servers have made: those of sequential znodes.
        self.made = []

    def one_of(self, *choices):
        return self.random.choice(choices)

    def rarely(self, odd, usual):
        return self.one_of(*odd) if self.random.random() < 0.04 else usual

    def plain_path(self):
        if self.made and self.random.random() < 0.15:
            return self.one_of(*self.made[-20:])
        return "/t/" + "/".join(self.random.choices(NAMES, k=self.one_of(1, 1, 2, 2, 3)))

    def path(self):
        return self.rarely(ODD_PATHS, self.plain_path())

    def data(self):
        return self.rarely([None, b"", b"x" * 70_000], self.random.randbytes(self.one_of(1, 9)))

    def version(self):
        return self.rarely([-2, 2**31 - 1], self.one_of(-1, -1, -1, 0, 0, 1, 2))

    def acl(self):
        if self.random.random() < 0.8:
            return OPEN
        good = [("world", "anyone"), ("auth", ""), ("ip", "127.0.0.0/8"), ("ip", "10.1.2.3")]
        good += [("digest", digest(password)) for password in PASSWORDS]
        bad = [("world", "x"), ("digest", "a"), ("ip", "1.2.3"), ("super", ""), ("other", "x")]
        return [
            (self.one_of(31, 31, 1, 3, 12, 16, 30, 0, 99), *self.rarely(bad, self.one_of(*good)))
            for _ in range(self.rarely([0], self.one_of(1, 2, 3)))
        ]

    def create(self, in_multi=False):
        start = (self.path(), self.data(), self.acl())
        flags = self.one_of(0, 0, 0, 0, 0, 0, 1, 1, 2, 3)
        # Of two mistakes, Aviary reports a null path, and ZooKeeper the flags or the TTL.
        if start[0] is None:
            return (CREATE, *start, flags)
        return self.one_of(
            *[(CREATE, *start, flags if in_multi else self.rarely([5, 7, -1], flags))] * 5,
            *[(CREATE if in_multi else CREATE2, *start, flags)] * 3,
            (CREATE_CONTAINER, *start, 4),
            (CREATE_TTL, *start, self.one_of(5, 6), Long(self.rarely([0, 2**40], 86_400_000))),
        )

    def write(self, in_multi=False):
        return self.one_of(
            self.create(in_multi),
            self.create(in_multi),
            (DELETE, self.path(), self.version()),
            (DELETE, self.plain_path(), -1),
            (SET_DATA, self.path(), self.data(), self.version()),
            (CHECK, self.path(), self.version())
            if in_multi
            else (SET_ACL, self.path(), self.acl(), self.version()),
        )

    def read(self, session):
        watch = WATCH_KINDS[session] == "once" and self.random.random() < 0.5
        reads = [(self.one_of(GET_DATA, GET_CHILDREN), self.path(), False) for _ in range(3)]
        return self.one_of(
            (GET_DATA, self.path(), watch),
            (GET_CHILDREN, self.path(), watch),
            (GET_CHILDREN2, self.path(), watch),
            # 3.8.0 checks no ACL here, so only the super user asks.
            (EXISTS if session == 0 else GET_DATA, self.path(), watch),
            (GET_ACL, self.path()),
            (COUNT_DESCENDANTS, self.path()),
            (MULTI_READ, *multi(*reads[: self.one_of(0, 1, 3)])),
        )

    def other(self, session):
        kind = WATCH_KINDS[session]
        watch = (ADD_WATCH, self.plain_path(), self.rarely([2], int(kind == "recursive")))
        watch_type = self.one_of(1, 2, 3) if kind == "once" else 3
        return self.one_of(
            (GET_EPHEMERALS, self.one_of("/", "", None, "/t/a", self.plain_path())),
            (WHO_AM_I,),
            (SYNC, self.plain_path()),
            (PING,),
            (REMOVE_WATCHES, self.plain_path(), self.rarely([0, 9], watch_type)),
            # There is no CHECK_WATCHES here, because 3.8.0 also finds the watches of other sessions.
            (PING,) if kind == "once" else watch,
            # These bodies are cut off, or have an operation that is not allowed.
            (self.one_of(GET_DATA, CREATE, SET_DATA, DELETE, MULTI, ADD_WATCH), 50),
            (MULTI, *multi((SET_ACL, "/t", OPEN, -1))),
        )

    def any(self, session):
        kind = self.random.random()
        if kind < 0.4:
            return self.write()
        if kind < 0.5:
            count = self.one_of(0, 1, 1, 2, 2, 3, 5)
            writes = [self.write(in_multi=True) for _ in range(count)]
            # ZooKeeper's answer to a null path in a multi depends on where Java first uses it.
            return MULTI, *multi(*(write for write in writes if write[1] is not None))
        return self.read(session) if kind < 0.88 else self.other(session)


class Names:
    """Gives each value a number, in the order in which the values first appear."""

    def __init__(self):
        self._numbers = {0: 0}

    def __call__(self, value):
        return self._numbers.setdefault(value, len(self._numbers))


class System:
    """The sessions on one kind of server. Each method returns what must be equal for both kinds."""

    def __init__(self, members):
        self._members = members
        self._zxids, self._owners = Names(), Names()
        self._times = {0: 0}
        self.connections = [None] * SESSIONS
        for session in range(SESSIONS):
            self.open(session)
        self.connections[0].create("/t")

    def open(self, session, member=0, **options):
        member = self._members[(session + member) % len(self._members)]
        self.connections[session] = connection = member.connect(**options)
        if session == 0:
            connection.ok(AUTH, 0, "digest", SUPER_USER)
        return connection

    def _plain(self, value):
        if isinstance(value, Stat):
            # A time belongs to its transaction.
            assert self._times.setdefault(value.czxid, value.ctime) == value.ctime
            assert self._times.setdefault(value.mzxid, value.mtime) == value.mtime
            zxids = {name: self._zxids(getattr(value, name)) for name in ("czxid", "mzxid", "pzxid")}
            return value._replace(ctime=0, mtime=0, owner=self._owners(value.owner), **zxids)
        if isinstance(value, (list, tuple)):
            return [self._plain(part) for part in value]
        return value

    def send(self, session, requests):
        connection = self.connections[session]
        connection.socket.sendall(b"".join(connection.request(*request) for request in requests))

    def receive(self, session, requests):
        """Each reply, with the events that came before it."""
        connection, answers = self.connections[session], []
        for code, *_ in requests:
            reply = connection.reply()
            events, connection.events = connection.events, []
            # The zxid of a write is compared with those in later stats.
            is_write = code in WRITES and not reply.error
            zxid = self._zxids(reply.zxid) if is_write else None
            answers.append((events, reply.xid, zxid, reply.error, self._plain(reply.body)))
        return answers

    def events(self):
        """The events of all sessions. All sessions have seen all writes afterwards."""
        for connection in self.connections:
            connection.send(SYNC, "/")
        found = []
        for connection in self.connections:
            connection.reply()
            found.append(connection.events)
            connection.events = []
        return found

    def end(self, session):
        connection = self.connections[session]
        error = connection.call(CLOSE_SESSION).error
        connection.wait_closed()
        connection.close()
        self.open(session)
        # The ephemerals of a session are deleted in any order.
        return error, sorted(connection.events), [sorted(events) for events in self.events()]

    def move(self, session, writes, watches):
        """Disconnects, lets another session write, and connects to another server."""
        old, other = self.connections[session], (session + 1) % SESSIONS
        old.close()
        self.send(other, writes)
        written = self.receive(other, writes)
        new = self.open(session, len(writes), resume=old.credentials)
        new.ok(SYNC, "/")
        new.ok(SET_WATCHES2, Long(old.last_zxid), *watches)
        return written, new.session == old.session, new.timeout_ms

    def tree(self):
        connection, found, paths = self.connections[0], {}, ["/t"]
        for path in paths:
            found[path] = self._plain([connection.ok(GET_DATA, path, False), connection.ok(GET_ACL, path)])
            paths += [f"{path}/{name}" for name in connection.ok(GET_CHILDREN, path, False)]
        return found


def _compare(session, batch, requests, systems, seen):
    """Sends the requests to both systems, and compares the replies."""
    for system in systems:
        system.send(session, batch)
    java, aviary = [system.receive(session, batch) for system in systems]
    for index, request in enumerate(batch):
        assert aviary[index] == java[index], f"session {session}: {request!r:.900} after {batch!r:.900}"
        events, _, _, error, body = java[index]
        seen.update([("operation", request[0]), ("error", error)])
        seen.update(("event", event.kind) for event in events)
        if request[0] == CREATE and not error and body != request[1]:
            requests.made.append(body)


def _step(requests, systems, seen):
    """Lets both systems do the same thing. Returns how many requests that took."""

    def same(action, what):
        java, aviary = [action(system) for system in systems]
        assert aviary == java, what
        return java

    session, kind = requests.random.randrange(SESSIONS), requests.random.random()
    if kind < 0.004:
        same(lambda system: system.end(session), f"the end of session {session}")
        return 1
    if kind < 0.012:
        writes = [requests.write() for _ in range(requests.one_of(1, 2, 3))]
        lists = {"once": (0, 1, 2), "persistent": (3,), "recursive": (4,)}[WATCH_KINDS[session]]
        watches = [[requests.plain_path() for _ in range(3 * (n in lists))] for n in range(5)]
        same(lambda system: system.move(session, writes, watches), (session, writes, watches))
        batch = writes
    elif kind < 0.03:
        password = requests.one_of(*PASSWORDS)
        # ZooKeeper expands `auth` in the order of a hash table, so a connection has one password.
        if session > 0 and len(systems[0].connections[session].ok(WHO_AM_I)) == 1:
            same(lambda s: s.connections[session].call(AUTH, 0, "digest", password)[2:], password)
        if session > 0:
            systems[1].connections[session].ok(WHO_AM_I)
        return 1
    else:
        batch = [requests.any(session) for _ in range(requests.one_of(1, 1, 2, 5, 20))]
        # ZooKeeper checks later writes against the old ACL until a setACL is applied.
        batch = batch[: [*(code for code, *_ in batch), SET_ACL].index(SET_ACL) + 1]
        _compare(session, batch, requests, systems, seen)
    for events in same(System.events, f"the events after {batch!r:.3000}"):
        seen.update(("event", event.kind) for event in events)
    return len(batch)


@pytest.mark.parametrize("operations", [10_000, pytest.param(OPERATIONS, marks=pytest.mark.long)])
def test_random_requests_get_the_same_answers(make_served, tmp_path, operations):
    # A container is deleted a minute after the start of a leader, at different moments in the two
    # ensembles. So this is switched off.
    settings = {"znode.container.checkIntervalMs": 86_400_000, "snapCount": 10_000_000}
    nodes = make_served(settings=settings)
    java = JavaServer(Seat.take(1), tmp_path / "java", [], {"forceSync": "no"})
    java.process.command.insert(1, "-Dznode.container.checkIntervalMs=86400000")
    try:
        systems = [System([java.start().wait_ready()]), System(list(nodes))]
        requests, seen, count = Requests(SEED), Counter(), 0
        # With some seeds, no random request tries to create a child of an ephemeral.
        below = [(CREATE, path, b"", OPEN, 1) for path in ("/e", "/e/x")]
        _compare(0, [*below, (DELETE, "/e", -1)], requests, systems, seen)
        while count < operations:
            count += _step(requests, systems, seen)
        assert systems[1].tree() == systems[0].tree()
    finally:
        java.kill()
    print(sorted(seen.items()))
    errors = {value for kind, value in seen if kind == "error"}
    assert errors >= {0, -5, -8, -101, -102, -103, -108, -110, -111, -114, -121}
    assert all(seen["event", kind] > 0 for kind in range(1, 5))
    _check_digest(nodes, tmp_path)


def _check_digest(nodes, folder):
    """A digest depends on times. So ZooKeeper computes it again from the log of Aviary's nodes."""
    connection = nodes[1].connect()
    while connection.call(MULTI, *multi()).zxid % 128:
        pass
    nodes.wait_equal()
    zxid, expected = connection.last_zxid, nodes[1].digests()
    nodes.stop()
    shutil.copytree(nodes[1].data / "version-2", folder / "copy/version-2")
    java = JavaServer(Seat.take(1), folder / "replay", [], {}, data=folder / "copy")
    try:
        assert java.start().wait_ready().digests()[zxid] == expected[zxid]
        assert java.digest_mismatches() == 0
    finally:
        java.kill()
