"""Merge patches as the answer to a read."""

import random

import pytest
from harness.client import document
from harness.seed import SEED

PATCH = "application/merge-patch+json"


def merged(target, patch):
    if not isinstance(patch, dict):
        return patch
    old = target if isinstance(target, dict) else {}
    kept = {name: value for name, value in old.items() if name not in patch}
    return kept | {n: merged(old.get(n), value) for n, value in patch.items() if value is not None}


def random_value(chance, depth=0):
    if depth < 2 and chance.random() < 0.5:
        names = chance.sample(["a", "b", "c/d", "ä", ""], chance.randrange(4))
        return {name: random_value(chance, depth + 1) for name in names}
    return chance.choice([None, "", "7", 7, 1.5, True, [None, {"a": None}], '"}\\'])


@pytest.mark.parametrize("values", ["text", "exact"])
def test_a_reader_that_moves_between_nodes_has_the_whole_document(ensemble, http, top, values):
    chance, target, patches = random.Random(SEED), document(top, values=values), 0
    http.put(document(top), {}).expect(200)
    held, tag = None, '"0"'
    for step in range(60):
        content = {"step": step, "fixed": "x" * 500, "random": random_value(chance)}
        zxid = http.put(document(top, values="exact"), content, If_Match="*").json["zxid"]
        # One node does not render this state, so it cannot make a patch from it.
        one, other = chance.sample(list(ensemble), 2)
        answer = one.http.get(target, Aviary_Min_Zxid=zxid, If_None_Match=tag, Accept=PATCH)
        is_patch = answer.expect(200).headers["Content-Type"] == PATCH
        held, tag = merged(held, answer.json) if is_patch else answer.json, answer.etag
        whole = other.http.get(target, Aviary_Min_Zxid=zxid).expect(200)
        assert (held, tag) == (whole.json, whole.etag)
        patches += is_patch
    assert 10 < patches < 60
