"""The guide "Cluster status", and what the status says while members fail."""

import subprocess
import threading

from harness import aviary, documents
from harness.client import znode
from harness.waiting import eventually

GUIDE = "docs/guides/status.md"


def light(ensemble):
    (loop,) = documents.blocks(GUIDE, "When no node answers", "sh")
    script = documents.on(ensemble, loop.text)
    return subprocess.check_output(["sh", "-c", script], text=True, timeout=30).strip()


def status(member):
    return aviary.run("status", "--endpoints", f"127.0.0.1:{member.seat.http}")


def timeline(member):
    return member.http.get("/v1/cluster/timeline").expect(200).json


def test_the_guide_and_an_outage(make_ensemble, tmp_path):
    ensemble = make_ensemble().wait_announced()
    for member in ensemble:
        eventually(lambda m=member: timeline(m)["lanes"], "its record has begun")
        eventually(lambda m=member: m.cluster()["condition"] == "ok", "all is well")
    documents.run(ensemble, documents.blocks(GUIDE, language="console"), tmp_path)
    assert light(ensemble) == "ok" and "In the last hour" not in status(ensemble[1]).stdout

    leader, (survivor, other) = ensemble.leader(), ensemble.followers()
    tag, answers = survivor.http.get("/v1/cluster").etag, []
    with survivor.client() as client:
        poll = threading.Thread(
            target=lambda: answers.append(client.get("/v1/cluster?wait=20s", If_None_Match=tag))
        )
        poll.start()
        other.kill()
        poll.join()
    assert answers[0].expect(200).json["condition"] == "attention"
    assert light(ensemble) == "attention"

    leader.kill()

    def shows_failed_writes():
        survivor.http.put(znode("/a", timeout="100ms")).expect(503, 504)
        return " failed)" in status(survivor).stdout

    eventually(shows_failed_writes, "the refused writes stand apart")
    assert light(ensemble) == "down" and status(survivor).returncode == 69
    eventually(lambda: timeline(survivor)["outages"][0]["durationMs"] > 1_000, "it is an outage")

    for member in leader, other:
        member.start()
    eventually(lambda: timeline(survivor)["outages"][0]["to"], "the outage has ended")
    began = timeline(survivor)["outages"][0]["from"]
    eventually(
        lambda: began in [each["from"] for each in timeline(leader)["outages"]],
        "a restarted node knows the outage",
    )
    assert "In the last hour: 1 outage (" in status(leader).stdout
    ensemble.kill()
    assert light(ensemble) == "unreachable"
