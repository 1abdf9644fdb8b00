"""How many HTTP loops a node runs."""

import os
from pathlib import Path

import pytest


@pytest.mark.parametrize("configured", [None, 3])
def test_a_node_has_loops_for_its_cores_or_as_configured(make_ensemble, configured):
    node = make_ensemble(["aviary"], {"http.loops": configured})[1]
    names = [each.read_text() for each in Path(f"/proc/{node.process.pid}/task").glob("*/comm")]
    # A container may have fewer cores than the machine shows.
    expected = [configured] if configured else range(1, min(4, max(2, os.cpu_count() // 2)) + 1)
    assert names.count("aviary-http\n") in expected
