"""Stops, reloads, messages, and what monitoring programs read."""

import json
import os
import shutil
import signal
import subprocess
import threading
import time

import pytest
import yaml
from harness import aviary
from harness.client import children, znode
from harness.events import Held, wait_held
from harness.waiting import eventually

RULES = aviary.ROOT / "docs/alerts.yml"


@pytest.fixture(scope="module")
def shared(make_shared_ensemble):
    return make_shared_ensemble().wait_sessions()


class Caller(threading.Thread):
    """Writes and reads without a pause. It never sends a request twice.

    It changes to the next node only if a connection is refused, as a load balancer does.
    """

    def __init__(self, ensemble, number):
        super().__init__()
        self.clients, self.turn = [member.client() for member in ensemble], number
        self.path, self.count, self.losses, self.is_over = f"/{number}", 0, [], False

    def run(self):
        while not self.is_over:
            if self.send("PUT", znode(self.path), b"%d" % (self.count + 1)):
                self.count += 1
            self.send("GET", znode(self.path, consistency="linearizable"))

    def send(self, *request):
        while True:
            try:
                return self.clients[self.turn % 3].request(*request).expect(200, 201)
            except ConnectionRefusedError:
                self.turn += 1
            except (OSError, AssertionError) as error:
                return self.losses.append((request, error))


@pytest.mark.timing
def test_a_rolling_restart_under_load_loses_no_request(make_ensemble):
    ensemble = make_ensemble()
    callers = [Caller(ensemble, number) for number in range(12)]
    for caller in callers:
        caller.start()
    try:
        for member in [*ensemble, *(None,) * 3]:
            member = member or ensemble.leader()
            counts = [caller.count for caller in callers]
            eventually(lambda: all(c.count > n + 20 for c, n in zip(callers, counts)), "all write")
            with Held(member, znode("/never", until="exists", wait="30s")) as held:
                wait_held(member, 1)
                began = time.monotonic()
                member.stop()
                print(f"{member.id} has stopped in {time.monotonic() - began:.2f} s")
                assert time.monotonic() - began < 2
                held.answer().problem(503, "stopping")
            member.start()
            ensemble.wait_ready()
    finally:
        for caller in callers:
            caller.is_over = True
        for caller in callers:
            caller.join()
    assert [loss for caller in callers for loss in caller.losses] == []
    for caller in callers:
        stat = ensemble[1].http.get(znode(caller.path, consistency="linearizable")).json["stat"]
        assert stat["version"] + 1 == caller.count


def messages(member):
    return [json.loads(line) for line in member.process.output().splitlines()]


def as_json(ensemble):
    for member in ensemble:
        del member.process._env["AVIARY_LOG_FORMAT"]
    return ensemble


class TestMessages:
    def test_an_ordinary_start_prints_json_without_warnings(self, make_ensemble):
        ensemble = as_json(make_ensemble(start=False)).start().wait_ready().wait_sessions()
        for member in ensemble:
            assert {message["level"] for message in messages(member)} == {"info"}

    def test_a_slow_request_has_its_id_and_its_stage(self, make_ensemble):
        ensemble = as_json(make_ensemble(settings={"log.slowRequest": "300ms"}, start=False))
        leader = ensemble.start().wait_ready().wait_sessions().leader()
        follower = ensemble.followers()[0]

        def writes_pending():
            return follower.view()["queues"]["writesPending"]

        def resume_later():
            """The node measures from the arrival of the request, so the second begins after it."""
            eventually(writes_pending, "the write is on its way")
            threading.Timer(1, leader.process.resume).start()

        follower.http.put(znode("/a")).expect(201)
        eventually(lambda: not writes_pending(), "the node's own writes are done")
        leader.process.pause()
        threading.Thread(target=resume_later).start()
        follower.http.put(znode("/a"), "x", Request_Id="waits").expect(200)
        time.sleep(0.2)

        def slowly():
            yield b"a"
            time.sleep(1)
            yield b"b"

        follower.http.request("PUT", znode("/a"), slowly(), {"Request-Id": "dribbles"}).expect(200)
        slow = {each.get("request"): each for each in messages(follower)}
        assert (slow["waits"]["stage"], slow["dribbles"]["stage"]) == ("quorum", "receive")
        assert slow["waits"]["ms"] >= 900 and slow["waits"]["path"] == "/v1/znodes/a"

    def test_sighup_applies_what_can_change_and_names_the_rest(self, make_ensemble):
        node = make_ensemble(("aviary",))[1]

        def reload(settings, expected):
            node.configure(settings)
            os.kill(node.process.pid, signal.SIGHUP)
            eventually(lambda: expected in node.process.output(), expected)

        reload({"log.level": "debug", "snapCount": 77}, "these changes need a restart: snapCount")
        eventually(
            lambda: node.http.get("/livez", Request_Id="seen") and "request=seen" in node.process.output(),
            "requests are printed",
        )
        reload({"log.level": "loud"}, "the earlier configuration stays in use")
        node.http.get("/readyz").expect(200)


class TestConfiguration:
    def test_is_checked_without_a_change(self, tmp_path):
        def check(text):
            (tmp_path / "a.cfg").write_text(text)
            return aviary.run("config", "check", "a.cfg", cwd=tmp_path)

        assert check("http.port=1\n").stdout.startswith("a.cfg is valid: a single node")
        for wrong, message in (
            ("\ntickTime=soon", "a.cfg:2"),
            ("http.address=0.0.0.0", "http.insecure"),
            ("http.tls.certificate=missing.pem", "missing.pem"),
        ):
            ended = check(wrong)
            assert ended.returncode == 1 and message in ended.stderr
        assert os.listdir(tmp_path) == ["a.cfg"]

    def test_the_page_of_settings_is_up_to_date(self):
        """To update it: aviary config reference > docs/reference/settings.md"""
        assert aviary.run("config", "reference").stdout == (aviary.ROOT / "docs/reference/settings.md").read_text()


def promtool(*arguments, text=None):
    if not shutil.which("promtool"):
        pytest.skip("promtool is not installed")
    ended = subprocess.run(["promtool", *arguments], input=text, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stdout + ended.stderr


class TestMonitoring:
    def test_promtool_accepts_the_metrics(self, make_ensemble, tmp_path):
        node = make_ensemble(settings={"backup.directory": tmp_path})[1]
        node.http.put(znode("/a"), "x").expect(201)
        text = node.http.get("/metrics").expect(200).text
        promtool("check", "metrics", text=text)
        for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"]:
            words = rule["expr"].translate(str.maketrans("(){[", "    ")).split()
            for name in (word for word in words if word.startswith("aviary_")):
                assert f"\n{name}" in text or "certificate" in name, name

    def test_the_manual_lists_every_alert(self):
        page = (aviary.ROOT / "docs/operations/monitoring.md").read_text()
        runbook = (aviary.ROOT / "docs/operations/recovery.md").read_text()
        for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"]:
            assert f"| `{rule['alert']}` | {rule['labels']['severity']} |" in page
            assert f"`{rule['alert']}`" in runbook

    def test_the_alerts_fire(self):
        promtool("test", "rules", aviary.ROOT / "Tests/Integration/tools/alerts_test.yml")

    def test_the_commands_of_zookeeper(self, shared):
        shared.wait_equal()
        leader, follower = shared.leader(), shared.followers()[0]

        def command(member, name):
            return member.http.get(f"/commands/{name}").expect(200).json

        assert command(follower, "ruok") == {"command": "ruok", "error": None}
        assert command(follower, "x") == {"command": "x", "error": "Unknown command: x"}
        eventually(lambda: command(leader, "mntr")["synced_followers"] == 2, "both have joined")
        monitor = command(leader, "mntr")
        assert (monitor["command"], monitor["server_state"]) == ("monitor", "leader")
        assert (monitor["synced_followers"], monitor["quorum_size"]) == (2, 3)
        assert monitor["peer_state"] == "leading - broadcast"
        assert 0 < monitor["open_file_descriptor_count"] < monitor["max_file_descriptor_count"]
        assert command(follower, "stat")["server_stats"]["server_state"] == "follower"
        assert command(follower, "srvr")["node_count"] == monitor["znode_count"]
        assert command(follower, "leader")["leader_id"] == leader.id
        assert command(follower, "conf")["server_id"] == follower.id
        assert sorted(command(follower, "voting_view")["current_config"]) == ["1", "2", "3"]
        assert command(follower, "zabstate")["zabstate"] == "broadcast"
        assert command(follower, "cons")["connections"] == []
        with Held(follower, znode("/never", until="exists", wait="30s")):
            eventually(lambda: command(follower, "wchs")["num_paths"] == 1, "it counts the wait")

    def test_every_node_shows_the_traffic_of_the_others(self, shared):
        def is_seen():
            for _ in range(20):
                shared[2].http.put(znode("/traffic"), "x").expect(200, 201)
            traffic = shared[1].cluster()["members"][1]["traffic"]
            return traffic["writesPerSecond"] > 0 and 0 < traffic["p50Us"] <= traffic["p99Us"]

        eventually(is_seen, "1 shows the writes of 2")


def test_children_with_a_prefix(shared):
    http, names = shared[1].http, ["a", "ab", "ab1", "ab2", "abä", "ac", "aaÿ", "b"]
    for name in names:
        at = http.put(znode(f"/p/{name}", parents=True)).expect(201).zxid
    for past in ({}, {"at": at}):
        found, cursor = [], {}
        while cursor is not None:
            page = http.get(children("/p", prefix="ab", limit=3, **past, **cursor)).expect(200).json
            found += page["children"]
            cursor = page["next"] and {"cursor": page["next"]}
        assert found == ["ab", "ab1", "ab2", "abä"]
        assert http.get(children("/p", prefix="c", **past)).json["children"] == []
