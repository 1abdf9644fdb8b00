"""When a key is used again."""

import asyncio
import re
from types import SimpleNamespace

import pytest
from aviary import AviaryError, _time
from aviary._registration import AsyncRegistration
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


@pytest.mark.parametrize(("pause", "kept"), [(0.9, 5), (1, 1)])
def test_a_batch_keeps_all_its_slots_unless_its_answers_pause(monkeypatch, pause, kept):
    now = 0
    monkeypatch.setattr(_time, "time", SimpleNamespace(monotonic=lambda: now, time=lambda: now))
    slots = Slots()
    for slot in [slots.take("a") for _ in range(5)]:
        now += pause
        slots.keep_if_offered(slot, {"Aviary-Key-Next": "1"})
    assert sum(slots.take("a").number for _ in range(5)) == kept


@pytest.mark.parametrize("code", ["slot-lost", "unauthenticated"])
def test_a_registration_writes_again_with_a_new_key(code):
    errors = [AviaryError(code, "", outcome="unknown")]
    written = []

    async def once(request):
        if errors:
            raise errors.pop()
        written.append(request.body)

    sender = SimpleNamespace(once=once, lifetime=SimpleNamespace(is_over=False))
    registration = AsyncRegistration(sender, "/a", "old", None)
    registration._session = SimpleNamespace(ended=False, headers={})
    asyncio.run(registration.set("new"))
    assert written == ["new"]
