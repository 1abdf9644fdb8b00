"""Each library uses its keys again, and every write stays exactly once.

docs/internals/zookeeper/semantics.md has the rules.
"""

import shutil
import subprocess
import time
from urllib.parse import quote

import pytest
from harness import aviary
from harness.client import children, znode
from harness.drivers import DRIVERS, BusyClient
from harness.waiting import eventually

from .controlled_proxy import Proxy, Request


def started(ensemble):
    node = ensemble.wait_sessions()[1]
    eventually(
        lambda: "Aviary-Key-Next" in node.http.put(znode("/a"), Idempotency_Key="a").headers,
        "slots are offered",
    )
    return node


@pytest.fixture(scope="module")
def node(make_shared_ensemble):
    return started(make_shared_ensemble(["aviary"]))


class Play:
    """Runs a client until `is_over`. Its first write with the number 3 is the `victim`."""

    def __init__(self, client, path, folder):
        self.client, self.path, self.folder = client, path, folder
        self.victim = None

    def run(self, node, act, timeout=None, is_over=None, meanwhile=None):
        def note_and_act(request):
            if request.number == 3 and not self.victim:
                self.victim = request
            return act(request)

        def has_gone_on():
            return self.victim and int(proxy.writes[-1].body) > self.index + 4

        with (
            Proxy(note_and_act) as proxy,
            BusyClient(self.client, proxy.url, self.path, self.folder, timeout) as busy,
        ):
            self.writes = proxy.writes
            if meanwhile:
                eventually(lambda: self.victim, "the client uses a slot")
                meanwhile()
            eventually(is_over or has_gone_on, "the client has written enough", 60)
            told = busy.finish()
        keys = {(each.body, each.key) for each in self.writes}
        assert len(keys) == len(told), "a write was repeated under another key"
        # Late copies of all writes change nothing.
        for each in self.writes:
            if each.number or not is_over:
                each.send(node)
        self.failures = {index: each for index, each in enumerate(told) if each != "applied"}
        with node.client() as http:
            self.stored = busy.stored(http)
        self.values = list(range(len(told)))

    @property
    def index(self):
        return int(self.victim.body)

    def is_victim(self, request):
        return self.victim and request.key == self.victim.key

    def check_only_victim_failed(self, told, missing):
        assert self.failures == {self.index: told}
        assert self.stored == [each for each in self.values if each not in missing]
        after = next(each for each in self.writes if int(each.body) == self.index + 1)
        assert after.number == 0


@pytest.fixture(params=DRIVERS)
def play(request, tmp_path):
    return Play(request.param, f"/{request.node.originalname}-{request.param}", tmp_path)


def test_a_proxy_repeats_each_request_and_loses_an_answer(node, play):
    def act(request):
        request.send(node)
        return None if request is play.victim else request.send(node)

    play.run(node, act)
    assert (play.failures, play.stored) == ({}, play.values)


def test_a_cancelled_write_is_never_applied(node, play):
    play.run(node, lambda each: None if play.is_victim(each) else each.send(node), timeout=2)
    play.check_only_victim_failed("unavailable:not-applied", missing=[play.index])


def test_a_clone_takes_the_number_with_the_same_request(node, play):
    def act(request):
        if request is play.victim:
            request.send(node, key=request.key[:-16] + 16 * "0").expect(201)
        return request.send(node)

    play.run(node, act)
    # The one znode with the victim's value is the clone's.
    play.check_only_victim_failed("slot-lost:unknown", missing=[])


def test_a_restore_takes_the_slot_back(make_ensemble, play, tmp_path):
    node = started(make_ensemble(["aviary"]))
    zxids = {}

    def restore():
        zxid = zxids[play.index - 2]
        node.stop()
        output = tmp_path / "restored"
        aviary.run(
            "data", "restore", node.data, "--to", zxid, "--output", output
        ).check_returncode()
        shutil.copy(node.data / "myid", output)
        shutil.rmtree(node.data)
        output.rename(node.data)
        node.start().wait_ready()
        zxids["restored"] = zxid

    def act(request):
        if play.victim and "restored" not in zxids:
            return None
        answer = request.send(node)
        if request.key:
            zxids[int(request.body)] = answer.zxid
        return answer

    play.run(node, act, timeout=60, meanwhile=restore)
    assert play.failures == {play.index: "slot-lost:unknown"}
    # A late copy brings back what the restore has taken, as it does with an ordinary key.
    assert sorted(play.stored) == play.values


@pytest.fixture(scope="module")
def brief(make_shared_ensemble):
    return started(make_shared_ensemble(["aviary"], settings={"idempotency.retention": "4s"}))


def test_no_slot_outlasts_a_short_retention(brief, play):
    def is_first_record_gone():
        if not play.victim:
            return False
        question = Request("GET", "/v1/outcomes/" + quote(play.victim.key.split()[0]), b"", "")
        return question.send(brief).status == 404

    def act(request):
        # The pause only saves CPU time.
        time.sleep(0.03 if play.victim else 0)
        return request.send(brief)

    play.run(brief, act, is_over=is_first_record_gone)
    assert (play.failures, play.stored) == ({}, play.values)


def test_a_forked_python_program_takes_a_new_key(node):
    variables = {"PYTHONPATH": str(aviary.ROOT / "clients/python")}
    variables["AVIARY_ENDPOINTS"] = f"127.0.0.1:{node.seat.http}"
    output = subprocess.check_output(
        [*DRIVERS["python"], "create-in-fork", "/forked"],
        env=aviary.environment() | variables,
        text=True,
    )
    found = node.http.get(children("/forked", include="data")).json["children"]
    assert (output, [each["text"] for each in found]) == ("ok\n", ["a", "b", "child", "parent"])
