"""Members go back to the previous minor version one by one, and keep all that was written."""

import os
from contextlib import ExitStack
from pathlib import Path

import pytest
from harness import aviary, earlier
from harness.client import znode
from harness.drivers import BusyClient
from harness.load import Load
from harness.waiting import eventually

from . import managed, pods
from .previous import previous_executable

pytestmark = pytest.mark.old_binary

_KEY = "the-key-of-a-write-before-going-back"


class Writable:
    """A node as `Load` needs it."""

    def __init__(self, node):
        self._node = node

    def client(self, timeout=None):
        """Keeps the client's own timeout, which is longer than any restart."""
        return self._node.client()


def replace(node, executable, load):
    """Restarts the node with this executable, and waits until writes go on."""
    assert node.process.terminate() == 0
    earlier.runs(node, executable)
    node.start().wait_until_current()
    assert Path(os.readlink(f"/proc/{node.process.pid}/exe")) == executable.resolve()
    wait_for_writes(load)


def wait_for_writes(load):
    before = load.acknowledged
    eventually(lambda: load.acknowledged > before + 200, "writes go on")


def leader_last(nodes):
    leader = eventually(lambda: nodes[0].cluster()["leader"], "there is a leader")
    return sorted(nodes, key=lambda node: node.number == leader)


def write_with_key(node):
    with node.client() as http:
        target = znode("/keyed", name="job-", sequential=True)
        return http.post(target, "once", Idempotency_Key=_KEY).expect(201)


def take_snapshot(node):
    with node.client() as http:
        http.post("/v1/snapshots").expect(200, 201)


def test_one_member_goes_back_during_an_upgrade_and_then_all_do(tmp_path, faults):
    previous = previous_executable()
    with managed.opened(tmp_path) as site:
        *members, new = site.nodes
        first = members[0]
        for node in site.nodes:
            earlier.runs(node, previous)
        managed.found(*members)
        first.run("set", "/keyed", "")

        with Load(map(Writable, members), count=4) as load:
            # An upgrade stops halfway: the only upgraded member leads, and goes back.
            early = leader_last(members)[0]
            replace(early, aviary.binary(), load)
            early.run("members", "lead", early.number)
            early.run("set", "/halfway", "kept", "-m", "before going back")
            take_snapshot(early)
            replace(early, previous, load)
            assert "before going back" in early.run("history", "/halfway")

            for node in leader_last(members):
                replace(node, aviary.binary(), load)
            expected = managed.fill(first, site.issuer)
            written = write_with_key(first)
            with first.client() as http:
                session = http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json["token"]
                http.put(znode("/alive", mode="ephemeral"), Aviary_Session=session).expect(201)
            # The previous release must read both a snapshot and a log of today's.
            for node in members:
                node.wait_until_current()
                take_snapshot(node)
            late_token = first.run("access", "add", "late", "read:/halfway")
            expected["entries"] = first.get("/v1/access").expect(200).json["entries"]
            wait_for_writes(load)

            for node in leader_last(members):
                replace(node, previous, load)
                with node.client() as http:
                    alive = znode("/alive", mode="ephemeral")
                    http.put(alive, "still", Aviary_Session=session).expect(200)

        for node in members:
            managed.check(node, site.issuer, expected)
            with node.client() as http:
                load.check(http)
            assert node.run("get", "/halfway", "--token", late_token) == "kept"
            repeated = write_with_key(node)
            assert repeated.headers["Idempotency-Replayed"] == "true"
            assert repeated.json == written.json
            assert node.get("/v1/recovery").expect(200).json["state"] == "healthy"
            assert not (node.data / "set-aside").exists()
        new.join(first).wait_for_voters(1, 2, 3, 4)
        managed.check(new, site.issuer, expected, has_history=False)
        managed.check_changes(first, site.issuer, expected, faults)


def test_members_that_never_ran_the_previous_release_go_back(tmp_path):
    previous = previous_executable()
    with managed.opened(tmp_path) as site:
        members = site.nodes[:3]
        managed.found(*members)
        expected = managed.fill(members[0], site.issuer)
        with Load(map(Writable, members), count=4) as load:
            for node in leader_last(members):
                replace(node, previous, load)
        for node in members:
            managed.check(node, site.issuer, expected)
            with node.client() as http:
                load.check(http)


def test_busy_clients_lose_no_write_while_they_use_slots(tmp_path):
    previous = previous_executable()
    with managed.opened(tmp_path) as site, ExitStack() as stack:
        members = site.nodes[:3]
        managed.found(*members)
        authority = str(members[0].folder / "ca.pem")
        variables = {"AVIARY_CACERT": authority, "NODE_EXTRA_CA_CERTS": authority}
        variables["AVIARY_TOKEN"] = members[0].run("access", "add", "busy", "write")
        urls = ",".join(f"https://127.0.0.1:{node.port}" for node in members)
        clients = [
            stack.enter_context(BusyClient(name, urls, f"/{name}", tmp_path, 60, variables))
            for name in ("python", "javascript")
        ]

        def count(node, path):
            return node.get(znode(path)).expect(200).json["stat"]["numChildren"]

        def count_writes(node):
            return sum(count(node, each.path) for each in clients)

        eventually(
            lambda: count_writes(members[0]) > count(members[0], "/aviary/outcomes") + 200,
            "the clients use slots",
        )
        with Load(map(Writable, members), count=1) as load:
            for node in members:
                replace(node, previous, load)
        for each in clients:
            told = each.finish()
            assert set(told) == {"applied"}
            with members[0].client() as http:
                assert each.stored(http) == list(range(len(told)))


def test_declared_members_go_back(tmp_path):
    previous = previous_executable()
    with pods.opened(tmp_path) as nodes:
        expected = pods.found(nodes, tmp_path)
        for node in reversed(nodes):
            node.process.terminate()
            earlier.runs(node, previous)
            node.process.start()
            pods.check(nodes, expected)
