"""What 0.7 has added to the data: slots, the idempotency keys that serve many writes."""

from urllib.parse import quote

from harness.client import children, znode
from harness.waiting import eventually

_FOLDER = "/slotted"
_NONCE = "0123456789abcdef"


def fill(node):
    """Leaves a slot that is open after write 2, and one whose write 1 is cancelled."""
    token = node.run("access", "add", "slots", f"write:{_FOLDER}")
    with node.client(token) as http:
        for slot in ("open", "cancelled"):
            eventually(lambda s=slot: _append(http, s).headers["Aviary-Key-Next"], "it is offered")
        _append(http, f"open 1 {_NONCE}").expect(201)
        last = _append(http, f"open 2 {_NONCE}").expect(201).json
        http.delete("/v1/outcomes/" + quote(f"cancelled 1 {_NONCE}")).expect(204)
    return {"token": token, "last": last}


def check(node, expected, has_history):
    """Changes nothing. A node counts the age of a record from its own start."""
    with node.client(expected["token"]) as http:
        copy = _append(http, f"open 2 {_NONCE}")
        if has_history:
            assert copy.expect(201).headers["Idempotency-Replayed"] == "true"
            assert copy.json.items() >= expected["last"].items()
        for lost in (f"open 1 {_NONCE}", f"open 2 {16 * 'f'}"):
            _append(http, lost).problem(409, "slot-lost", outcome="unknown")
        _append(http, f"cancelled 1 {_NONCE}").problem(409, "key-cancelled")
        assert _count(http) == 4


def check_changes(node, expected):
    """The open slot takes its next write, once."""
    with node.client(expected["token"]) as http:
        first, copy = (_append(http, f"open 3 {_NONCE}").expect(201) for _ in range(2))
        assert copy.json == first.json
        assert _count(http) == 5


def _append(http, key):
    target = znode(_FOLDER, name="n-", sequential=True, parents=True)
    return http.post(target, Idempotency_Key=key)


def _count(http):
    return len(http.get(children(_FOLDER, consistency="linearizable")).expect(200).json["children"])
