"""An ensemble still lists the address of a lost member, and another ensemble uses this address."""

import json

import pytest
from harness.client import znode
from harness.joining import CHANGEABLE, MEMBERS
from harness.waiting import eventually

SETTINGS = {"tickTime": 400}


def _wait_refusal(node):
    eventually(lambda: "is refused, because" in node.process.output(), "it refuses an outsider")


def _lose_first_member(old, new, shared=(1,)):
    """Runs `old` with some addresses of `new`, changes its members, and kills the shared ones."""
    seats = [(new if member.id in shared else old)[member.id].seat for member in old]
    for member in old:
        member.write_config([seat.server_line(with_client=False) for seat in seats])
    leader = old.start().wait_ready().wait_sessions().leader()
    leader.http.put(znode("/old")).expect(201)
    if "reconfigEnabled" in leader.config.read_text():
        # After a change, a leader calls its absent members.
        target = f"{MEMBERS}/{old.followers()[0].id}"
        for role in ("observer", "participant"):
            body = json.dumps({"role": role})
            eventually(
                lambda body=body: leader.http.request("PATCH", target, body).status == 200,
                f"a member becomes {role}",
            )
    for number in shared:
        old[number].kill()
    old.wait_ready()


def _check_separate(new):
    for member in new.start(2, 3).wait_ready():
        member.http.put(znode(f"/via{member.id}")).expect(201)
        member.http.get(znode("/old", consistency="linearizable")).problem(404, "no-node")


def test_an_empty_node_does_not_join_the_ensemble_that_calls_it(make_ensemble):
    old, new = (make_ensemble(settings=SETTINGS | CHANGEABLE, start=False) for _ in range(2))
    _lose_first_member(old, new)
    _wait_refusal(new[1].start())
    _check_separate(new)


def test_cluster_id_separates_ensembles_that_share_most_addresses(make_ensemble):
    old = make_ensemble(["aviary"] * 7, SETTINGS | CHANGEABLE | {"cluster.id": "old"}, start=False)
    new = make_ensemble(settings=SETTINGS | CHANGEABLE | {"cluster.id": "new"}, start=False)
    _lose_first_member(old, new, shared=(1, 2, 3))
    _wait_refusal(new[1].start())
    _check_separate(new)


@pytest.mark.parametrize("settings", [{}, CHANGEABLE], ids=["static", "changeable"])
def test_a_node_with_data_is_not_held_by_the_other_ensemble(make_ensemble, settings):
    old, new = (make_ensemble(settings=SETTINGS | settings, start=False) for _ in range(2))
    _lose_first_member(old, new)
    old.kill()
    node = new.start().wait_ready().wait_sessions()[1]
    new[2].kill()
    new[3].kill()
    eventually(lambda: not node.ready(), "it looks for a leader")
    old.start(2, 3).wait_ready()
    _wait_refusal(node)
    _check_separate(new)
    assert "held" not in node.process.output()
