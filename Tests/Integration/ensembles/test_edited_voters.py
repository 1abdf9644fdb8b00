"""An edit of the lines `server.N` cannot give two lists that both elect a leader."""

import shutil

import pytest
from harness import aviary
from harness.client import znode
from harness.managed import refused, succeeded
from harness.waiting import eventually


def list_only(ensemble, member, numbers):
    member.write_config([ensemble[number].seat.server_line(False) for number in numbers])


@pytest.mark.parametrize(
    ("before", "after"), [((1, 2, 3, 4, 5), (1, 2, 3)), ((1, 2, 3), (1, 2, 4))], ids=str
)
def test_voters_change_one_at_a_time(make_ensemble, before, after):
    ensemble = make_ensemble(["aviary"] * 5, start=False)
    for number in before:
        list_only(ensemble, ensemble[number], before)
        ensemble[number].start()
    node = ensemble[1].wait_ready()
    node.http.put(znode("/kept")).expect(201)
    node.stop()

    list_only(ensemble, node, after)
    for command in (("config", "check"), ("serve", "--config")):
        assert "one voter at a time" in refused(aviary.run(*command, node.config))
    (node.data / "initialize").touch()
    succeeded(aviary.run("config", "check", node.config))
    (node.data / "initialize").unlink()

    list_only(ensemble, node, before[:-1])
    succeeded(aviary.run("config", "check", node.config))
    list_only(ensemble, node, before)
    node.start().wait_ready().http.get(znode("/kept")).expect(200)


@pytest.mark.parametrize("caller", ["leader", "election"])
def test_an_empty_node_stays_out_of_the_ensemble_that_lists_it(make_ensemble, caller):
    old = make_ensemble(settings={"reconfigEnabled": "true", "tickTime": 200})
    new = make_ensemble(["aviary"] * 5, start=False)
    observer = {"id": 9, "host": "127.0.0.1", "quorumPort": new[1].seat.quorum}
    observer["electionPort"] = new[1].seat.election
    old[1].http.post("/v1/cluster/members", observer).expect(201)
    node = next(member for member in old if member is not old.leader())
    node.stop()
    shutil.rmtree(node.data)
    node.data.mkdir()
    node.write_config([each.seat.server_line(False) for each in (node, new[4], new[5])])
    node.start()
    others = [member for member in old if member is not node]
    if caller == "election":
        for member in others:
            member.stop()
            member.start()

    others[0].wait_ready()
    begin = eventually(node.view, "it answers")["uptimeMs"]
    eventually(lambda: node.view()["uptimeMs"] > begin + 2_000, "ten ticks have passed", pause=0.2)
    assert not node.ready() and node.view()["configVersion"] == 0
