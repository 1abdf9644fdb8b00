"""When a key is used again."""

import re
from types import SimpleNamespace

import pytest
from aviary import _time
from aviary._slots import Slots


@pytest.mark.parametrize(
    ("offer", "retention", "age", "idle", "owner", "is_used_again"),
    [
        ("1", "", 0, 0.9, "a", True),
        ("1", "", 0, 1, "a", False),
        ("1", "", 59, 0, "a", True),
        ("1", "", 60, 0, "a", False),
        ("1", "60000", 6, 0, "a", False),
        ("1", "", 0, 0, "b", False),
        ("2", "", 0, 0, "a", False),
        ("", "", 0, 0, "a", False),
    ],
)
def test_a_slot_must_be_offered_fresh_and_own(
    monkeypatch, offer, retention, age, idle, owner, is_used_again
):
    now = 0
    monkeypatch.setattr(_time, "time", SimpleNamespace(monotonic=lambda: now, time=lambda: now))
    slots = Slots()
    first = slots.take("a")
    now += age
    slots.keep_if_offered(first, {"Aviary-Key-Next": offer, "Aviary-Key-Retention-Ms": retention})
    now += idle
    header = slots.take(owner).new_header()
    assert bool(re.fullmatch(first.key + " 1 [0-9a-f]{16}", header)) == is_used_again
    assert header.startswith(first.key) == is_used_again
    assert slots.take(owner).number == 0
