"""The cases that all three clients share."""

import json

import pytest
from aviary._nodes import KnownNodes
from aviary._renewal_plan import RenewalPlan
from harness.aviary import ROOT

CASES = json.loads((ROOT / "Tests/Integration/client_contract/known_nodes.json").read_text())


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["name"])
def test_which_nodes_a_client_knows(case):
    known = KnownNodes(case["configured"], is_verified=case.get("isVerified", True))
    warnings = []
    for step in case["steps"]:
        if step.get("failedRound"):
            known.note_failed_round(has_met_member=step.get("hasMetMember", False))
        else:
            headers = {f"aviary-{name}": step.get(name) for name in ("members", "ensemble")}
            warnings += known.note(step["from"], step.get("status", 200), headers)
    assert known.all == case["nodes"]
    assert known.headers(case["configured"][0]) == case["sends"]
    assert len(warnings) == case["warnings"]


def test_a_learned_node_renews_a_session_only_if_the_configured_one_fails():
    a, b, c = (f"https://{name}:1" for name in "abc")
    known = KnownNodes([a], is_verified=True)
    plan = RenewalPlan([a], a, 20, known)
    known.note(a, 200, {"aviary-members": f"t1 {a} {b} {c}"})
    for number, node in enumerate([a, a, a, b, c, b]):
        assert plan.next(4).node == node
        if number != 2:
            plan.confirmed(node)


def test_a_learned_node_is_asked_for_everything_but_the_routes_of_one_node():
    listed = ROOT / "Tests/Integration/client_contract/routes_of_one_node.json"
    routes = json.loads((ROOT / "openapi/aviary.json").read_text())["paths"]
    known = KnownNodes(["https://a:1"], is_verified=True)
    known.note("https://a:1", 200, {"aviary-members": "t1 https://a:1 https://b:1"})
    refused = {route for route in routes if not known.may_ask("https://b:1", route)}
    assert refused == set(json.loads(listed.read_text()))
