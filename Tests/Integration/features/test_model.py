"""Random operations on an ensemble and on a model of it, which must agree on everything that can be
read, now and of any earlier moment.

`AVIARY_MODEL_SECONDS` is how long, `AVIARY_SEED` repeats a run: the seed is in the output.
"""

import copy
import os
import random
import time
from dataclasses import dataclass, field

import pytest
from harness.client import acl, children, znode
from harness.seed import SEED

SECONDS = float(os.environ.get("AVIARY_MODEL_SECONDS", 60))

# Few, so that they meet. Ephemerals stay out of what is rolled back: they do not come back.
NAMES = ["a", "b", "c", "d"]
TOPS = ["/kept", "/sessions"]
WORLD = {"scheme": "world", "id": "anyone", "perms": ["read", "write", "create", "delete"]}
OWN = {"scheme": "ip", "id": "127.0.0.1", "perms": [*WORLD["perms"], "admin"]}


@dataclass
class Node:
    data: str
    czxid: str
    mzxid: str
    version: int = 0
    aversion: int = 0
    # The session, of an ephemeral.
    owner: str | None = None


@dataclass
class Model:
    """What there is, and everything that there was."""

    nodes: dict = field(default_factory=dict)
    # The state after each transaction, in their order.
    states: list = field(default_factory=list)
    # Zxid, type and path, of all that happened.
    events: list = field(default_factory=list)

    def commit(self, zxid, events):
        assert not self.states or zxid > self.states[-1][0], "zxids grow"
        self.events += [(zxid, kind, path) for kind, path in events]
        self.states.append((zxid, copy.deepcopy(self.nodes)))

    # Each returns what is told of it.

    def create(self, zxid, path, data, owner=None):
        assert path not in self.nodes
        self.nodes[path] = Node(data, zxid, zxid, owner=owner)
        return [("created", path)]

    def change(self, zxid, path, data):
        node = self.nodes[path]
        node.data, node.mzxid, node.version = data, zxid, node.version + 1
        return [("changed", path)]

    def remove(self, path):
        del self.nodes[path]
        return [("deleted", path)]

    def below(self, path, nodes=None):
        return [p for p in (self.nodes if nodes is None else nodes) if p.startswith(path + "/")]

    def can_hold(self, path):
        """Whether something can be created here."""
        parent = self.nodes.get(path.rpartition("/")[0])
        return path not in self.nodes and parent is not None and parent.owner is None


class Player:
    """Does things, and looks whether the model knew how they end."""

    def __init__(self, ensemble, generator):
        self.ensemble, self.random = ensemble, generator
        self.model = Model()
        self.sessions = []
        self.done = {}

    @property
    def http(self):
        return self.random.choice(self.ensemble.running).http

    def path(self, top=None):
        depth = self.random.randrange(1, 4)
        top = top or self.random.choice(TOPS)
        return "/".join([top, *(self.random.choice(NAMES) for _ in range(depth))])

    def value(self):
        return f"value {self.random.random()}"

    def begin(self):
        for top in TOPS:
            zxid = self.http.put(znode(top), b"top").expect(201).json["zxid"]
            self.model.commit(zxid, self.model.create(zxid, top, "top"))

    def step(self):
        actions = {
            self.put: 8, self.delete: 3, self.transaction: 4, self.ephemeral: 3, self.set_acl: 1,
            self.end_session: 1, self.roll_back: 1, self.read_now: 4, self.read_past: 6,
            self.read_events: 2, self.read_history: 1,
        }  # fmt: skip
        action = self.random.choices(list(actions), list(actions.values()))[0]
        action()
        self.done[action.__name__] = self.done.get(action.__name__, 0) + 1

    # Writes

    def put(self):
        path, value, model = self.path(), self.value(), self.model
        answer = self.http.put(znode(path), value)
        if path in model.nodes:
            zxid = answer.expect(200).json["zxid"]
            model.commit(zxid, model.change(zxid, path, value))
        elif model.can_hold(path):
            zxid = answer.expect(201).json["zxid"]
            model.commit(zxid, model.create(zxid, path, value))
        else:
            answer.expect(404, 409)

    def delete(self):
        path, model = self.path(), self.model
        recursive = self.random.random() < 0.4
        target = znode(path, recursive=True) if recursive else znode(path)
        answer = self.http.delete(target)
        if path not in model.nodes:
            answer.expect(404)
        elif model.below(path) and not recursive:
            answer.expect(409)
        else:
            # Which of several znodes goes first is not promised.
            gone = sorted(model.below(path), reverse=True) + [path]
            answer.expect(204)
            model.commit(answer.zxid, [event for each in gone for event in model.remove(each)])

    def transaction(self):
        attempt, operations, events = copy.deepcopy(self.model.nodes), [], []
        trial, is_right = Model(attempt), True
        for _ in range(self.random.randrange(1, 5)):
            path, value = self.path(), self.value()
            op = self.random.choice(["create", "set", "delete", "check"])
            # Mostly what can be done, or nothing ever would be.
            if self.random.random() < 0.9:
                op = "create" if trial.can_hold(path) else "set"
                if path not in trial.nodes and op == "set":
                    continue
            operation = {"op": op, "path": path}
            if op in ("create", "set"):
                operation["text"] = value
            operations.append(operation)
            if op == "create" and trial.can_hold(path):
                events.append((trial.create, path, value))
                trial.create("", path, value)
            elif op == "set" and path in trial.nodes:
                events.append((trial.change, path, value))
                trial.change("", path, value)
            elif op == "delete" and path in trial.nodes and not trial.below(path):
                events.append((trial.remove, path, None))
                trial.remove(path)
            elif op != "check" or path not in trial.nodes:
                is_right = False
        if not operations:
            return
        answer = self.http.post("/v1/transactions", {"operations": operations})
        if not is_right:
            answer.expect(404, 409, 412, 424)
            return
        zxid, told = answer.expect(200).json["zxid"], []
        for method, path, value in events:
            own = getattr(self.model, method.__name__)
            told += own(path) if value is None else own(zxid, path, value)
        if told:
            self.model.commit(zxid, told)

    def session(self):
        if len(self.sessions) < 3:
            opened = self.http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json
            self.sessions.append((opened["id"], opened["token"]))
        return self.random.choice(self.sessions)

    def ephemeral(self):
        path, value, model = self.path("/sessions"), self.value(), self.model
        ident, token = self.session()
        answer = self.http.put(znode(path, mode="ephemeral"), value, Aviary_Session=token)
        known = model.nodes.get(path)
        if known is None and not model.can_hold(path):
            answer.expect(404, 409)
        elif known is None:
            zxid = answer.expect(201).json["zxid"]
            model.commit(zxid, model.create(zxid, path, value, ident))
        elif known.owner is None:
            answer.problem(409, "mode-mismatch")
        elif known.owner == ident:
            zxid = answer.expect(200).json["zxid"]
            model.commit(zxid, model.change(zxid, path, value))
        else:
            # Taken over: another znode of the same name.
            zxid = answer.expect(200, 201).json["zxid"]
            gone = model.remove(path)
            model.commit(zxid, gone + model.create(zxid, path, value, ident))

    def end_session(self):
        if not self.sessions:
            return
        ident, token = self.sessions.pop(self.random.randrange(len(self.sessions)))
        answer = self.http.delete(f"/v1/sessions/{ident}", Aviary_Session=token).expect(204)
        own = [path for path, node in self.model.nodes.items() if node.owner == ident]
        events = [event for path in own for event in self.model.remove(path)]
        if events:
            self.model.commit(answer.zxid, events)

    def set_acl(self):
        self.give_acl(self.path(), self.random.choice([[OWN], [WORLD, OWN]]))

    def give_acl(self, path, entries):
        answer = self.http.put(acl(path), entries)
        if path not in self.model.nodes:
            answer.expect(404)
            return
        zxid = answer.expect(200).json["zxid"]
        self.model.nodes[path].aversion += 1
        self.model.commit(zxid, [("acl", path)])

    def roll_back(self):
        moment, past = self.random.choice(self.model.states[2:] or self.model.states[-1:])
        if "/kept" not in past:
            return
        body = {"to": moment, "path": "/kept"}
        # What a member shows that is behind is not the difference of now.
        http = self.http
        closed = set()
        while True:
            http.get(znode("/"), Aviary_Min_Zxid=self.model.states[-1][0]).expect(200)
            dry = http.post("/v1/rollbacks", {**body, "dryRun": True})
            if dry.status == 200:
                break
            # A value from under an ACL returns only into a znode that is closed too.
            dry.problem(409, "open-acl")
            path = dry.json["path"]
            assert path in self.model.nodes and path not in closed
            closed.add(path)
            self.give_acl(path, [OWN])
        answer = self.http.post("/v1/rollbacks", body, If_Match=dry.etag).expect(200)
        zxid, events, model = answer.json["zxid"], [], self.model
        now = {"/kept", *model.below("/kept")}
        then = {"/kept", *model.below("/kept", past)}
        for path in sorted(now - then, reverse=True):
            events += model.remove(path)
        for path in sorted(then):
            if path not in now:
                events += model.create(zxid, path, past[path].data)
            elif model.nodes[path].data != past[path].data:
                events += model.change(zxid, path, past[path].data)
        if events:
            model.commit(zxid, events)

    # Reads

    def check(self, answer, node):
        if node is None:
            answer.expect(404)
            return
        body = answer.expect(200).json
        stat = body["stat"]
        told = Node(
            body["text"], stat["czxid"], stat["mzxid"], stat["version"], stat["aversion"],
            stat["ephemeralOwner"],
        )  # fmt: skip
        assert told == node, body["path"]

    def check_children(self, answer, path, nodes):
        if path not in nodes:
            answer.expect(404)
            return
        names = {p.rpartition("/")[2] for p in nodes if p.rpartition("/")[0] == path}
        assert set(answer.expect(200).json["children"]) == names, path

    def read_now(self):
        path, (zxid, nodes) = self.path(), self.model.states[-1]
        http = self.http
        self.check(http.get(znode(path), Aviary_Min_Zxid=zxid), nodes.get(path))
        self.check_children(http.get(children(path), Aviary_Min_Zxid=zxid), path, nodes)

    def read_past(self):
        path, (zxid, nodes) = self.path(), self.random.choice(self.model.states)
        # This member may not have got as far yet.
        http, last = self.http, self.model.states[-1][0]
        past = http.get(znode(path, at=zxid), Aviary_Min_Zxid=last)
        self.check(past, nodes.get(path))
        self.check_children(http.get(children(path, at=zxid), Aviary_Min_Zxid=last), path, nodes)

    def read_events(self):
        since = self.random.choice(self.model.states)[0]
        last, top, http = self.model.states[-1][0], self.random.choice(TOPS), self.http
        http.get(znode("/"), Aviary_Min_Zxid=last).expect(200)
        told, cursor = [], since
        while True:
            batch = http.get(
                f"/v1/events?path={top}&scope=subtree&types=created,changed,deleted,acl"
                f"&limit={self.random.randrange(1, 300)}&since={cursor}"
            ).expect(200)
            told += [(e["zxid"], e["type"], e["path"]) for e in batch.json["events"]]
            cursor = batch.json["next"]
            if not batch.json["more"]:
                break
        expected = [e for e in self.model.events if e[0] > since and f"{e[2]}/".startswith(top + "/")]
        # An undo or a rollback raises a folder's counter with a child that it deletes at once.
        told = [e for e in told if "/.counter-" not in e[2]]
        # The order within a transaction of several znodes is the server's.
        assert sorted(told) == sorted(expected)
        assert [e[0] for e in told] == sorted(e[0] for e in told)

    def read_history(self):
        path, last = self.path(), self.model.states[-1][0]
        http = self.http
        http.get(znode("/"), Aviary_Min_Zxid=last).expect(200)
        lines = http.get(f"/v1/history?path={path}&limit=10000").expect(200).json["transactions"]
        expected = sorted({e[0] for e in self.model.events if e[2] == path}, reverse=True)
        assert list(dict.fromkeys(line["zxid"] for line in lines)) == expected

    # Faults

    def restart(self):
        member = self.random.choice(list(self.ensemble))
        if self.random.random() < 0.5:
            member.stop()
        else:
            member.kill()
        member.start()
        self.ensemble.wait_ready()


@pytest.mark.long
def test_an_ensemble_is_what_a_model_says(make_ensemble):
    player = Player(make_ensemble(settings={"snapCount": 500}).wait_sessions(), random.Random(SEED))
    player.begin()
    deadline, restart = time.monotonic() + SECONDS, time.monotonic() + 5
    while time.monotonic() < deadline:
        player.step()
        if time.monotonic() > restart:
            player.restart()
            restart = time.monotonic() + 8
    print(f"{len(player.model.states)} transactions, {player.done}")
    player.ensemble.wait_equal()
