"""The checker of histories, on histories whose faults are known."""

import itertools
import random

import pytest
from harness.linearizability import History, Operation, Other, fits, unexplained


def write(call, end, value, found=None, **more):
    return Operation(call, end, found or {}, {"/x": value}, **more)


def read(call, end, value, **more):
    return Operation(call, end, {"/x": value}, **more)


EXPLAINED = {
    "nothing": [],
    "one after the other": [write(0, 1, "a"), read(2, 3, "a"), write(4, 5, "b"), read(6, 7, "b")],
    "a read beside a write may see it": [write(0, 9, "a"), read(1, 2, "a")],
    "or not": [write(0, 9, "a"), read(1, 2, None)],
    "two writes in either order": [
        write(0, 9, "a"), write(0, 9, "b"), read(1, 2, "b"), read(3, 4, "a"),
    ],
    "an unanswered write that happens late": [
        write(0, None, "a"), read(1, 2, None), write(3, 4, "b"), read(5, 6, "b"), read(7, 8, "a"),
    ],
    "an unanswered write that never happens": [write(0, None, "a"), read(5, 6, None)],
    "a condition that holds, and one that does not": [
        write(0, 1, "a"), write(2, 9, "b", {"/x": "a"}), Operation(2, 9, {"/x": Other("a")}),
    ],
    "a write that another hides": [
        write(0, 9, "a"), write(1, 3, "b"), read(4, 5, "b"), read(10, 11, "b"),
    ],
    "several at once": [
        Operation(0, 1, {}, {"/x": "1", "/y": "1"}),
        Operation(2, 5, {"/x": "1"}, {"/x": "2", "/y": "2"}),
        Operation(3, 4, {"/x": "2", "/y": "2"}),
    ],
}  # fmt: skip

IMPOSSIBLE = {
    "a lost write": [write(0, 1, "a"), read(2, 3, None)],
    "a stale read": [write(0, 1, "a"), write(2, 3, "b"), read(4, 5, "a")],
    "a read that goes back": [write(0, 9, "a"), read(1, 2, "a"), read(3, 4, None)],
    "a value that nobody wrote": [write(0, 1, "a"), read(2, 3, "b")],
    "two that both won": [
        write(0, 1, "a"), write(2, 9, "b", {"/x": "a"}), write(2, 9, "c", {"/x": "a"}),
    ],
    "two that both created": [write(0, 9, "a", {"/x": None}), write(0, 9, "b", {"/x": None})],
    "a refusal without a reason": [write(0, 1, "a"), Operation(2, 3, {"/x": Other("a")})],
    "an unanswered write that happens twice": [
        write(0, None, "a"), read(1, 2, "a"), write(3, 4, "b"), read(5, 6, "a"),
    ],
    "two readers who saw two writes in different orders": [
        write(0, 9, "a"), write(0, 9, "b"), read(10, 11, "a"), read(12, 13, "b"),
    ],
    "half of a transaction": [
        Operation(0, 1, {}, {"/x": "1", "/y": "1"}),
        Operation(2, 5, {}, {"/x": "2", "/y": "2"}),
        Operation(3, 4, {"/x": "2", "/y": "1"}),
    ],
}  # fmt: skip


@pytest.mark.parametrize("history", EXPLAINED.values(), ids=EXPLAINED)
def test_what_can_have_happened_is_accepted(history):
    assert unexplained(history) is None


@pytest.mark.parametrize("history", IMPOSSIBLE.values(), ids=IMPOSSIBLE)
def test_what_cannot_have_happened_is_found(history):
    assert unexplained(history) is history[-1]


def test_it_agrees_with_trying_all_orders():
    verdicts = []
    for seed in range(3000):
        history = some_history(random.Random(seed))
        verdicts.append(can_be_ordered(history))
        assert (unexplained(history) is None) is verdicts[-1], f"seed {seed}: {history}"
    assert 500 < sum(verdicts) < 2500, "both happen"


def some_history(random):
    """A few operations on two znodes, with answers that may or may not be right."""
    history = []
    for number in range(random.randrange(2, 6)):
        call = random.randrange(10)
        end = call + random.randrange(1, 8)
        path, value = random.choice(["/x", "/y"]), random.choice([None, "0", "1", "2"])
        found = {path: random.choice([value, value, Other(value)])}
        kind = random.randrange(4)
        if kind == 0:
            history.append(Operation(call, end, found))
        else:
            written = {path: str(number)} | ({"/x": str(number)} if kind == 1 else {})
            end = random.choice([end, end, None])
            history.append(Operation(call, end, found if kind == 2 else {}, written))
    return history


def can_be_ordered(history):
    answered = [o for o in history if o.end is not None]
    unanswered = [o for o in history if o.end is None]
    return any(
        is_possible(order)
        for count in range(len(unanswered) + 1)
        for happened in itertools.combinations(unanswered, count)
        for order in itertools.permutations([*answered, *happened])
    )


def is_possible(order):
    state = {}
    for index, operation in enumerate(order):
        if any(later.end is not None and later.end < operation.call for later in order[index:]):
            return False
        if not all(fits(state.get(path), value) for path, value in operation.found.items()):
            return False
        state.update(operation.written)
    return True


# The ensemble's own account


def event(zxid, value, path="/x"):
    return {"zxid": zxid, "path": path} | ({"text": value} if value else {})


EVENTS = [event("1", "a"), event("2", "b"), event("4", None), event("5", "c")]
WRITES = [
    write(0, 1, "a", member=1, zxid="1"),
    write(2, 3, "b", member=1, zxid="2"),
    write(6, 7, None, member=2, zxid="4"),
    write(8, None, "c"),
]


def test_a_true_account_has_no_contradictions():
    reads = [
        read(4, 5, "b", member=2, zxid="3"),
        read(9, 10, "a", member=3, zxid="1", is_local=True),
        read(11, 12, None, member=3, zxid="4", is_local=True),
        read(13, 14, "c", member=2, zxid="5"),
        # Refused, because something else was there.
        Operation(1, 5, {"/x": Other("b")}),
        Operation(4, 5, {"/x": Other("a")}),
    ]
    assert list(History(EVENTS).contradictions(WRITES + reads, refused=["d"])) == []


@pytest.mark.parametrize(
    "events, operations, refused, complaint",
    [
        (EVENTS, [read(9, 10, "b", zxid="1", is_local=True)], [], "was 'a'"),
        (EVENTS, [write(9, 10, "d", zxid="6")], [], "was not written"),
        (EVENTS, [], ["b"], "was refused, and applied"),
        ([*EVENTS, event("6", "d")], [], [], "nobody asked for 'd'"),
        ([*EVENTS, event("6", "c")], [], [], "nobody asked for 'c'"),
        (EVENTS, [read(4, 5, "a", zxid="1")], [], "2 had been shown by anybody"),
        (EVENTS, [Operation(4, 5, {"/x": Other("b")})], [], "4 had been shown by anybody"),
        (EVENTS, [Operation(9, 10, {"/x": "b"})], [], "was never so since 4"),
        (
            EVENTS,
            [read(9, 10, "a", member=1, zxid="1", is_local=True)],
            [],
            "2 had been shown by 1",
        ),
    ],
)
def test_a_false_account_is_found(events, operations, refused, complaint):
    found = list(History(events).contradictions(WRITES + operations, refused))
    assert len(found) == 1 and complaint in found[0], found
