"""The Swift client's recipes on a real node. See Tests/Support/ContractDriver/Recipes.swift."""

import subprocess

import pytest
from harness import aviary

SEEN = {
    "update": "8 8",
    "leaders": "nil a nil",
    "registration": "new new",
    "sessions": "one-session two-entries nil",
    "configs": "current few-threads",
}


@pytest.fixture(scope="module")
def node(make_shared_ensemble):
    return make_shared_ensemble(["aviary"]).wait_sessions()[1]


@pytest.mark.parametrize("call", SEEN)
def test_recipe(node, call):
    output = subprocess.check_output(
        [aviary.ROOT / ".build/debug/ContractDriver", call, f"/{call}"],
        env=aviary.environment() | {"AVIARY_ENDPOINTS": f"127.0.0.1:{node.seat.http}"},
        text=True,
        timeout=45,
    )
    assert output.strip() == SEEN[call]
