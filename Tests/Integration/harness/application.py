"""An application that writes about 50 times a second, and notices when it is harmed.

It follows the rules and the layout of docs/guides/any-language.md.
"""

import contextlib
import enum
import functools
import http.client
import itertools
import json
import threading
import traceback
import uuid

from .access import bearer
from .client import Client, children, document, znode
from .waiting import eventually

CONFIG = "/app/config"
SETTINGS = {"color": "blue", "db": {"host": "a", "pool": "20"}}

LEADER = "/app/leader"  # An election.
HEARTBEAT = "/app/heartbeat"  # The leader's fenced writes.
COUNTER = "/app/counter"
QUEUE = "/app/queue"  # Sequential children, of which some always wait.
CACHE = "/app/cache"  # Children with a TTL.
PEERS = "/app/peers"  # Ephemeral children: one stays, and one comes and goes.
LOCK = "/app/jobs/deploy"  # Two clients take turns.
RESULT = "/app/result"  # The holder's fenced writes.

# The persistent znodes that change all the time.
IN_USE = (CACHE, COUNTER, HEARTBEAT, QUEUE, RESULT)

_WAITING_JOBS = 5


class Harm(enum.Enum):
    LOST_LOCK = "a lock, an election or a registration is lost"
    REPEATED_JOB = "a job runs twice"
    LOST_JOB = "a job is lost"
    REWOUND_COUNTER = "the counter goes back"
    REFUSAL = "a request gets an unexpected response"


class _StoppedError(Exception):
    pass


class _LostError(Exception):
    pass


class _Connection:
    """One program's way to the ensemble. It asks the next node until one responds."""

    def __init__(self, ports, connect, stopping, turn):
        self._ports = ports
        self._connect = connect
        self._stopping = stopping
        self._turn = turn
        self._client = None
        self._session = {}

    def pause(self, seconds):
        if self._stopping.wait(seconds):
            raise _StoppedError

    def send(self, method, target, body=None, headers=None):
        """For a request that is safe to repeat."""
        while True:
            self.pause(0)
            if self._client is None:
                ports = self._ports()
                self._client = self._connect(ports[self._turn % len(ports)])
            try:
                answer = self._client.request(method, target, body, self._session | (headers or {}))
                if not _is_failure(answer):
                    break
            except (OSError, http.client.HTTPException):
                pass
            self.close()
            self._turn += 1
            self.pause(0.2)
        if answer.status == 410 or (answer.status == 412 and answer.json["code"] == "fence-lost"):
            raise _LostError(f"{method} {target}: {answer.text}")
        return answer

    def write(self, method, target, body=None, headers=None):
        key = {"Idempotency-Key": uuid.uuid4().hex}
        return self.send(method, target, body, key | (headers or {}))

    def open_session(self):
        """Each later request renews the session. An earlier session is closed."""
        earlier = self._session
        self._session = {}
        if earlier:
            number = earlier["Aviary-Session"].partition(".")[0]
            with contextlib.suppress(_LostError):
                self.send("DELETE", f"/v1/sessions/{number}", headers=earlier)
        opened = self.send("POST", "/v1/sessions", '{"timeout":"40s"}').expect(201)
        self._session = {"Aviary-Session": opened.json["token"]}

    def acquire(self, kind, path):
        """Returns the entry's token."""
        while True:
            answer = self.send("POST", f"/v1/{kind}{path}?wait=2s").expect(201, 202)
            if answer.status == 201:
                return answer.json["token"]

    def close(self):
        if self._client is not None:
            self._client.close()
        self._client = None


def _is_failure(answer):
    if answer.status >= 500 or "Aviary-Node" not in answer.headers:
        return True
    return answer.status >= 400 and answer.json["retryable"]


class Application:
    """Each program has a thread. `ports` returns the HTTP ports of the present members."""

    def __init__(self, ports, tls, token):
        self._ports = ports
        self._connect = functools.partial(Client, timeout=5, headers=bearer(token), tls=tls)
        self._stopping = threading.Event()
        self._threads = []
        self._rounds = {}
        self._harms = set()
        self._failures = []
        self._expected = set()
        self._holders = set()
        self.added_jobs = 0
        self._done_jobs = set()
        # The last value that a node has acknowledged.
        self.count = 0

    def start(self):
        layout = {"config": SETTINGS, "counter": "0", "queue": "", "cache": "", "peers": ""}
        connection = _Connection(self._ports, self._connect, self._stopping, turn=0)
        connection.write("PATCH", document("/app"), json.dumps(layout)).expect(200)
        connection.close()
        programs = {
            "leader": self._lead,
            "counter": self._count,
            "producer": self._produce,
            "consumer": self._consume,
            "cache": self._fill_cache,
            "peer": self._register,
            "first deployer": self._deploy,
            "second deployer": self._deploy,
        }
        for turn, (name, program) in enumerate(programs.items()):
            self._rounds[name] = 0
            thread = threading.Thread(target=self._run, args=(name, program, turn), daemon=True)
            self._threads.append(thread)
            thread.start()
        self.check()
        return self

    def stop(self):
        self._stopping.set()
        for thread in self._threads:
            thread.join()

    def expect(self, *harms):
        """From now on, only these harms do not fail the test. The programs go on after any."""
        self._expected = set(harms)

    def suffered(self):
        """The kinds of harm so far, whether expected or not."""
        return set(self._harms)

    def check(self):
        """Waits until each running program has worked some more, and fails after any new harm."""
        # The first round may have begun before this call.
        wanted = {name: count + 2 for name, count in self._rounds.items()}

        def is_done():
            late = [name for name, count in wanted.items() if self._rounds[name] < count]
            assert self._stopping.is_set() or self._failures or not late, late
            return True

        eventually(is_done, "all programs of the application go on", timeout=60)
        failures = [self._failures.pop(0) for _ in range(len(self._failures))]
        assert not failures, "\n".join(failures[:10])

    def _note(self, harm, text):
        self._harms.add(harm)
        if harm not in self._expected:
            self._failures.append(f"{harm.value}: {text}")

    def _run(self, name, program, turn):
        """A program is a generator. After each round it yields its pause, in seconds."""
        connection = _Connection(self._ports, self._connect, self._stopping, turn)
        while not self._stopping.is_set():
            try:
                for seconds in program(connection):
                    self._rounds[name] += 1
                    connection.pause(seconds)
            except _StoppedError:
                break
            except _LostError as loss:
                self._note(Harm.LOST_LOCK, f"{name}: {loss}")
            except Exception:
                self._note(Harm.REFUSAL, f"{name}: {traceback.format_exc()}")
            self._stopping.wait(0.2)
        connection.close()

    def _lead(self, connection):
        connection.open_session()
        fence = {"Aviary-Fence": f"{LEADER};{connection.acquire('elections', LEADER)}"}
        for beat in itertools.count():
            connection.write("PUT", znode(HEARTBEAT), f"beat {beat}", fence).expect(200, 201)
            yield 0.2

    def _count(self, connection):
        while True:
            read = connection.send("GET", znode(COUNTER, raw=True, consistency="linearizable"))
            exists = read.expect(200, 404).status == 200
            value = int(read.text) if exists else 0
            if value < self.count:
                self._note(Harm.REWOUND_COUNTER, f"from {self.count} to {value}")
            self.count = value
            condition = {"If-Match": read.etag} if exists else {"If-None-Match": "*"}
            while True:
                written = connection.write("PUT", znode(COUNTER), str(self.count + 1), condition)
                if written.expect(200, 201, 404, 412).status >= 400:
                    break
                self.count += 1
                condition = {"If-Match": written.etag}
                yield 0.1

    def _produce(self, connection):
        while True:
            target = znode(QUEUE, name="job-", sequential=True)
            connection.write("POST", target, str(self.added_jobs)).expect(201)
            self.added_jobs += 1
            yield 0.15

    def _consume(self, connection):
        while True:
            queue = connection.send("GET", children(QUEUE, consistency="linearizable")).expect(200)
            for name in sorted(queue.json["children"])[:-_WAITING_JOBS]:
                path = f"{QUEUE}/{name}"
                job = connection.send("GET", znode(path, raw=True, consistency="linearizable"))
                if job.expect(200, 404).status == 200:
                    self._do_job(int(job.text))
                    connection.send("DELETE", znode(path)).expect(204, 404)
            # All jobs that were waiting at a check have had their turn two rounds later.
            added = self.added_jobs
            while self.added_jobs <= added + _WAITING_JOBS:
                connection.pause(0.05)
            yield 0

    def _do_job(self, number):
        following = max(self._done_jobs, default=-1) + 1
        if number in self._done_jobs:
            self._note(Harm.REPEATED_JOB, f"job {number}")
        elif number > following:
            self._note(Harm.LOST_JOB, f"jobs {following} to {number - 1}")
        self._done_jobs.add(number)

    def _fill_cache(self, connection):
        for number in itertools.count():
            target = znode(f"{CACHE}/key-{number}", ttl="2s")
            connection.write("PUT", target, "cached").expect(200, 201)
            yield 0.25

    def _register(self, connection):
        connection.open_session()
        steady = f"{PEERS}/steady"
        visitor = f"{PEERS}/visitor"
        connection.send("PUT", znode(steady, mode="ephemeral"), "10.0.0.7:80").expect(200, 201)
        while True:
            connection.send("PUT", znode(visitor, mode="ephemeral"), "10.0.0.8:80").expect(200, 201)
            yield 0.4
            connection.send("DELETE", znode(visitor)).expect(204, 404)
            if connection.send("GET", znode(steady, consistency="linearizable")).status == 404:
                raise _LostError(f"{steady} is gone")
            yield 0.4

    def _deploy(self, connection):
        connection.open_session()
        while True:
            entry = connection.acquire("locks", LOCK)
            try:
                self._holders.add(entry)
                if len(self._holders) > 1:
                    raise _LostError("two clients hold the lock")
                connection.pause(0.2)
                fence = {"Aviary-Fence": f"{LOCK};{entry}"}
                connection.write("PUT", znode(RESULT), entry, fence).expect(200, 201)
            finally:
                self._holders.discard(entry)
            connection.send("DELETE", f"/v1/locks{LOCK}/{entry}").expect(204, 404)
            yield 0
