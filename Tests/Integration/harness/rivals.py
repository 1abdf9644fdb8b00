"""Clients that are in each other's way at every member, and write down what they did and learnt."""

import http.client
import itertools
import random
import threading
import time
from dataclasses import dataclass, field

from .client import znode
from .linearizability import Operation, Other

# So many pairs of znodes are in use at a time, for so long: what nobody knows of them does not pile
# up for the checker, and clients meet.
PAIRS, SECONDS_OF_A_PAIR = 3, 4

# How long clients wait for an answer. A member that stands still gives none.
PATIENCE = 4

SESSION = 4

# The nodes' `http.request.timeout`, in seconds.
REQUEST_TIMEOUT = 3


@dataclass
class Journal:
    """What all of them did, below one znode."""

    base: str
    # The transaction that made it.
    since: str
    # By pair of znodes, which are compared together.
    operations: dict = field(default_factory=dict)
    # Values of writes that were not applied, by the answer.
    refused: list = field(default_factory=list)
    # Values that a member may still have to read: it stood still.
    unread: list = field(default_factory=list)
    # Answers that nobody should get.
    surprises: list = field(default_factory=list)
    counts: dict = field(default_factory=dict)
    # What was done in sessions, and when, by the number of the client.
    trail: list = field(default_factory=list)

    def count(self, what):
        self.counts[what] = self.counts.get(what, 0) + 1

    @property
    def all_operations(self):
        return list(itertools.chain.from_iterable(self.operations.values()))


class Rival(threading.Thread):
    """One client, which asks a member drawn by chance each time, until it is stopped."""

    def __init__(self, ensemble, journal, seed, number):
        super().__init__(daemon=True)
        self.members, self.journal, self.number = list(ensemble), journal, number
        self.random = random.Random(f"{seed} {journal.base} {number}")
        self.is_over = threading.Event()
        self._clients, self._values = {}, itertools.count()

    def run(self):
        try:
            while not self.is_over.is_set() and not self.journal.surprises:
                self.step()
                # Now and then it leaves room for the others.
                self.is_over.wait(self.random.choice([0, 0, 0.005, 0.02]))
        except Exception as error:
            self.journal.surprises.append(f"{type(self).__name__} {self.number}: {error!r}")
            raise

    def stop(self):
        self.is_over.set()
        self.join(60)
        assert not self.is_alive(), "a client hangs"

    def new_value(self):
        return f"{self.number}.{next(self._values)}"

    def ask(self, method, target, body=None, member=None, **headers):
        """The member's answer, if it gives one, and when it was asked."""
        member = member or self.random.choice(self.members)
        self._asked = (method, target, body, headers, f"of member {member.id}")
        call = time.monotonic()
        try:
            if member not in self._clients:
                self._clients[member] = member.client(timeout=PATIENCE)
            answer = getattr(self._clients[member], method)(
                target, *([] if body is None else [body]), **headers
            )
        except (OSError, http.client.HTTPException) as error:
            self.has_timed_out = isinstance(error, TimeoutError)
            self._clients.pop(member).close()
            self.journal.count(f"{type(self).__name__}: no answer")
            # Who is gone is not asked all the time.
            self.is_over.wait(0.02)
            return None, call, member
        self._is_late = time.monotonic() - call >= REQUEST_TIMEOUT - 0.01
        self.journal.count(f"{type(self).__name__}: {answer.status}")
        return answer, call, member

    def is_applied(self, answer):
        """True, False, or None if nobody knows. `answer` is one that no condition explains."""
        if answer is None:
            return None
        if answer.status < 300:
            return True
        outcome = answer.json["outcome"]
        if answer.status == 504 and outcome == "unknown":
            return None
        if outcome == "not-applied" and answer.json["code"] in (
            "electing", "no-quorum", "contended", "session-moved", "busy",
        ):  # fmt: skip
            return False
        # The leader has confirmed the request, and the member stood still until the deadline.
        if (outcome, answer.json["code"]) == ("not-applied", "node-behind") and self._is_late:
            return False
        self.journal.surprises.append(answer)
        return None


class Writer(Rival):
    """Reads, writes, compares and sets, and does so with two znodes at once."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        # By znode: the value that it has seen last, and its tag.
        self._seen = {}
        self._began = time.monotonic()

    def step(self):
        elapsed = (time.monotonic() - self._began) / SECONDS_OF_A_PAIR
        pair = f"{self.journal.base}/pairs/{int(elapsed)}-{self.random.randrange(PAIRS)}"
        self.operations = self.journal.operations.setdefault(pair, [])
        both = [f"{pair}-a", f"{pair}-b"]
        path = self.random.choice(both)
        value, tag = self._seen.get(path, (None, None))
        kind = self.random.randrange(20)
        if kind < 5:
            self.read(path)
        elif kind < 8:
            self.read_both(both)
        elif kind < 11:
            self.put(path, {}, {200: {path: Other(None)}, 201: {path: None}})
        elif kind < 13:
            self.put(path, {path: None}, {}, {412: {path: Other(None)}}, If_None_Match="*")
        elif kind < 15 and tag:
            self.put(path, {path: value}, {}, {412: {path: Other(value)}}, If_Match=tag)
        elif kind == 15:
            self.delete(path, {}, {204: {path: Other(None)}}, {404: {path: None}})
        elif kind == 16 and tag:
            refusals = {404: {path: None}, 412: {path: Other(value)}}
            self.delete(path, {path: value}, {}, refusals, If_Match=tag)
        elif kind > 16:
            self.transact(both)

    def read(self, path):
        is_local = self.random.random() < 0.5
        target = znode(path, consistency="local") if is_local else znode(path)
        answer, call, member = self.ask("get", target)
        if answer is not None and answer.status in (200, 404):
            self._note_read(call, member, answer, {path: answer.json}, is_local)
        else:
            self.is_applied(answer)

    def read_both(self, paths):
        is_local = self.random.random() < 0.3
        target = "/v1/reads?consistency=local" if is_local else "/v1/reads"
        body = {"operations": [{"op": "get", "path": path} for path in paths]}
        answer, call, member = self.ask("post", target, body)
        if answer is not None and answer.status == 200:
            results = dict(zip(paths, answer.json["results"], strict=True))
            self._note_read(call, member, answer, results, is_local)
        else:
            self.is_applied(answer)

    def put(self, path, condition, more, refusals=None, **headers):
        value = self.new_value()
        answered = self.ask("put", znode(path), value, **headers)
        self._note_write(answered, condition, {path: value}, more, refusals or {})

    def delete(self, path, condition, more, refusals, **headers):
        answered = self.ask("delete", znode(path), **headers)
        self._note_write(answered, condition, {path: None}, more, refusals)

    def transact(self, paths):
        operations, condition, written = [], {}, {}
        for path in paths:
            value, tag = self._seen.get(path, (None, None))
            condition[path] = value
            if value is None:
                op = "create"
            else:
                op = self.random.choice(["set", "set", "set", "check", "delete"])
            operation = {"op": op, "path": path} | ({"ifMatch": tag} if value else {})
            if op in ("create", "set"):
                operation["text"] = written[path] = self.new_value()
            elif op == "delete":
                written[path] = None
            operations.append(operation)
        answered = self.ask("post", "/v1/transactions", {"operations": operations})
        answer, refusals = answered[0], {}
        if answer is not None and answer.status in (404, 409, 412):
            index = answer.json.get("operationIndex")
            if index is not None:
                # Those in front of it could have been done.
                found = {path: condition[path] for path in paths[:index]}
                found[paths[index]] = Other(condition[paths[index]])
                refusals[answer.status] = found
        self._note_write(answered, condition, written, {}, refusals)

    def _note_read(self, call, member, answer, results, is_local):
        found = {}
        for path, result in results.items():
            found[path] = result.get("text")
            tag = f'"{result["stat"]["mzxid"]}"' if "stat" in result else None
            self._seen[path] = (found[path], tag)
        self.operations.append(
            Operation(
                call, time.monotonic(), found,
                member=member.id, zxid=answer.zxid, is_local=is_local, notes=(self._asked, answer),
            )
        )  # fmt: skip

    def _note_write(self, answered, condition, written, more, refusals):
        """`more` and `refusals` say by status what an answer tells of the moment before."""
        (answer, call, member), end = answered, time.monotonic()
        notes = (self._asked, answer)
        values = [value for value in written.values() if value is not None]
        if answer is not None and answer.status in refusals:
            self.journal.refused += values
            self.operations.append(Operation(call, end, refusals[answer.status], notes=notes))
            for path in written:
                self._seen.pop(path, None)
            return
        is_applied = self.is_applied(answer)
        if is_applied is False:
            self.journal.refused += values
        elif is_applied is None:
            self.operations.append(Operation(call, None, condition, written, notes=notes))
        else:
            found = {**condition, **more.get(answer.status, {})}
            self.operations.append(
                Operation(
                    call, end, found, written, member=member.id, zxid=answer.zxid, notes=notes
                )
            )
            for path, value in written.items():
                self._seen[path] = (value, value and f'"{answer.zxid}"')


class InSession(Rival):
    """One with a session, which no member may end early."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.session, self._confirmed, self._count = None, 0, 0

    def step(self):
        if self.session is None:
            answer, call, _ = self.ask("post", "/v1/sessions", {"timeout": f"{SESSION}s"})
            if self.is_applied(answer):
                self.session, self._confirmed = answer.json, call
                assert self.session["timeoutMs"] == SESSION * 1000
                self._count += 1
                self.begin(f"{self.number}-{self._count}")
        elif self.random.random() < 0.1:
            self.keep_alive()
        else:
            self.go_on()

    def keep_alive(self):
        """Only this is confirmed by the leader: what renews a session otherwise may be lost with
        the member that was asked."""
        target = f"/v1/sessions/{self.session['id']}/keepalive"
        answer, call, _ = self.ask_in_session("post", target)
        if self.session and self.is_applied(answer):
            self._confirmed = call

    def ask_in_session(self, *arguments, **more):
        """As `ask`. Without a session afterwards, if it is over."""
        answered = self.ask(*arguments, **more, Aviary_Session=self.session["token"])
        answer, call, _ = answered
        self.journal.trail.append((self.number, call, time.monotonic(), self._asked, answer))
        if answer is not None and answer.status == 410:
            assert answer.json["code"] == "session-expired"
            self.lose_session(answer)
        return answered

    def lose_session(self, answer):
        age = time.monotonic() - self._confirmed
        assert age >= SESSION, f"{self.session} ended after {age:.2f} s: {answer}"
        self.journal.count("sessions that have ended")
        self.session = None


class Registrar(InSession):
    """Keeps a znode of its session and a lasting one up to date, with growing numbers."""

    def begin(self, name):
        self.paths = [f"{self.journal.base}/sessions/{kind}-{name}" for kind in ("own", "lasting")]
        self._number, self._told = 0, {}

    def go_on(self):
        kind = self.random.random()
        if kind < 0.01:
            self.close()
        elif kind < 0.2:
            self.look()
        else:
            self.write()

    def write(self):
        self._number += 1
        own, lasting = self.paths
        path = self.random.choice(self.paths)
        target = znode(path, mode="ephemeral") if path == own else znode(path)
        value = f"{path} {self._number}"
        answer, _, _ = self.ask_in_session("put", target, value)
        # A session that is over writes nothing.
        is_applied = False if self.session is None else self.is_applied(answer)
        if answer is None and self.has_timed_out:
            self.journal.unread.append(value)
        if is_applied:
            self._told[path] = self._number
        elif is_applied is False:
            self.journal.refused.append(value)

    def look(self):
        """What it has written last is there: nobody else writes it, and the session lives."""
        path = self.random.choice(self.paths)
        answer, _, _ = self.ask_in_session("get", znode(path))
        if answer is None or self.session is None or path not in self._told:
            return
        if answer.status == 404:
            assert path == self.paths[0], answer
            self.lose_session(answer)
        elif self.is_applied(answer) and answer.json["text"] not in self.journal.unread:
            number = int(answer.json["text"].split()[1])
            assert self._told[path] <= number <= self._number, f"{path}: {self._told} {answer}"

    def close(self):
        answer, _, _ = self.ask_in_session("delete", f"/v1/sessions/{self.session['id']}")
        self.session = None
        if answer is not None and answer.status == 204:
            self.journal.count("sessions that were closed")
            answer, _, _ = self.ask("get", znode(self.paths[0]))
            assert answer is None or answer.status in (404, 503), answer


class Holder(InSession):
    """Takes a lock, and writes behind its fence, also when it has held it for too long."""

    def begin(self, _):
        self.token = None

    def go_on(self):
        lock = f"{self.journal.base}/lock"
        if self.token is None:
            answer, _, _ = self.ask_in_session("post", f"/v1/locks{lock}", {}, Prefer="wait=1")
            if self.session and self.is_applied(answer) and answer.status == 201:
                self.token, self.since = answer.json["token"], answer.json["zxid"]
                self.journal.count("locks that were taken")
            return
        if self.random.random() < 0.02:
            # Longer than the session lives.
            self.is_over.wait(SESSION * 1.5)
        if self.random.random() < 0.1:
            self.ask_in_session("delete", f"/v1/locks{lock}/{self.token}")
            self.token = None
        else:
            self.write(f"{lock};{self.token}")

    def write(self, fence):
        path, value = f"{self.journal.base}/fenced", f"{self.since} {self.new_value()}"
        if self.random.random() < 0.5:
            answer, _, _ = self.ask("put", znode(path), value, Aviary_Fence=fence)
        else:
            body = {"operations": [{"op": "set", "path": path, "text": value}]}
            answer, _, _ = self.ask("post", "/v1/transactions", body, Aviary_Fence=fence)
        if answer is not None and answer.status == 412:
            assert answer.json["code"] == "fence-lost"
            self.journal.count("fences that were lost")
            self.token = None
            self.journal.refused.append(value)
        elif self.is_applied(answer) is False:
            self.journal.refused.append(value)
