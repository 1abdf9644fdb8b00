"""A member that is reset to a copy of its disk helps to elect no leader."""

import json
import shutil

import pytest
from harness.client import znode
from harness.waiting import eventually

pytestmark = pytest.mark.long


@pytest.mark.parametrize("copied", ["leader", "follower"])
def test_last_nights_disk_does_not_vote(make_ensemble, tmp_path, copied):
    ensemble = make_ensemble()
    members = sorted(ensemble, key=lambda each: each is not ensemble.leader())
    node, keeper, behind = members if copied == "leader" else (members[1], members[0], members[2])
    node.process.pause()
    shutil.copytree(node.data, tmp_path / "copy")
    node.process.resume()
    written = keeper.http.put(znode("/early")).expect(201).zxid

    def marks():
        records = (behind.http.get(znode(f"/aviary/members/{n}", raw=True)) for n in (1, 2, 3))
        return [json.loads(record.text)["disk"] for record in records]

    eventually(lambda: min(marks()) >= written, "all marks are renewed", timeout=60, pause=0.5)
    assert not keeper.http.get(f"/v1/events?path=/&scope=subtree&since={written}").json["events"]
    behind.stop()
    keeper.http.put(znode("/late")).expect(201)
    for member in (keeper, node):
        member.kill()
    shutil.rmtree(node.data)
    shutil.move(tmp_path / "copy", node.data)

    node.start()
    behind.start()
    eventually(lambda: "has an earlier disk" in behind.process.output(), "it recognizes the copy")
    assert not behind.ready() and not node.ready()
    keeper.start()
    for member in ensemble.wait_ready():
        member.http.get(znode("/late")).expect(200)
