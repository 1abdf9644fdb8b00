"""Slots under both kinds of leader. SlotTests.swift has their other rules."""

from urllib.parse import quote

from harness.client import children, znode
from harness.waiting import eventually

from .test_keys import ensemble as ensemble  # noqa: PLC0414

NONCE = "0123456789abcdef"


def append(member, key):
    target = znode("/slotted", name="n-", sequential=True, parents=True)
    return member.http.post(target, Idempotency_Key=key)


def test_the_leader_gives_each_number_to_one_write(ensemble):
    one, two = ensemble[1], ensemble[2]
    eventually(lambda: append(one, "k").headers["Aviary-Key-Next"] == "1", "a slot is offered")
    first = append(two, f"k 1 {NONCE}").expect(201)
    assert append(one, f"k 1 {NONCE}").expect(201).body == first.body
    for lost in (f"k 1 {16 * 'f'}", f"k 3 {NONCE}", f"missing 1 {NONCE}"):
        append(one, lost).problem(409, "slot-lost", outcome="unknown")
        two.http.delete("/v1/outcomes/" + quote(lost)).problem(409, "slot-lost", outcome="unknown")
    one.http.delete("/v1/outcomes/" + quote(f"k 2 {NONCE}")).expect(204)
    append(two, f"k 2 {NONCE}").problem(409, "key-cancelled")
    found = one.http.get(children("/slotted", consistency="linearizable")).json["children"]
    assert len(found) == 2
