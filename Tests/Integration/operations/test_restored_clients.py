"""Running programs find a restored ensemble, and get no lock that an old holder may still use."""

import re
import time

from harness.client import znode
from harness.proxy import RunningProxy
from harness.waiting import eventually


def open_session(node):
    with node.client() as http:
        return http.post("/v1/sessions")


def test_the_proxy_follows_the_only_survivor(three, tmp_path):
    a, b, c, _ = three
    variables = {
        "AVIARY_ENDPOINTS": ",".join(f"127.0.0.1:{node.port}" for node in (a, b, c)),
        "AVIARY_TOKEN": a.run("access", "add", "alice", "write"),
        "AVIARY_CACERT": str(a.folder / "ca.pem"),
    }
    with RunningProxy(tmp_path, variables) as proxy:
        proxy.http.put(znode("/before")).expect(201)
        for node in (a, b, c):
            node.process.kill()
        a.run("restore", "-y")
        a.start().wait_for_voters(1)
        proxy.http.put(znode("/after")).expect(201)


def test_sessions_wait_for_the_old_holders_except_in_a_drill(founded, tmp_path):
    a, b, drill, _ = founded
    a.run("snapshot", tmp_path / "backup")
    a.process.kill()
    b.run("restore", tmp_path / "backup", "--ca", a.data / "ca", *b.place, "--yes")
    refusal = open_session(b.start())
    refusal.problem(503, "just-restored", outcome="not-applied")
    assert 20 < int(re.search(r"again in (\d+) s", refusal.json["detail"])[1]) <= 40
    b.run("set", "/kept", "two")

    drill.run("restore", tmp_path / "backup", "--new-ca", *drill.place)
    open_session(drill.start()).expect(201)


def test_the_wait_ends_for_good(founded):
    a, b, *_ = founded
    a.process.kill()
    a.run("restore", "--yes")
    a.configure({"minSessionTimeout": 1000, "maxSessionTimeout": 3000})
    began = time.monotonic()
    a.start().run("lock", "/job", "--timeout", "1s", "--dir", a.folder, "--", "true")
    assert time.monotonic() - began >= 3
    eventually(lambda: "waits" not in a.get("/v1/znodes/aviary/lineage").text, "it is recorded")
    open_session(b.join(a)).expect(201)
