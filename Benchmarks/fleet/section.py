"""Runs the storms on one core, and makes their rows."""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from bench import Bench, Round, column
from results import AVIARY

from . import storms
from .fleet import VALUES, Fleet

RECOVERIES = {
    "cold": "all subscribers start at once",
    "leader": "the leader is killed",
    "rolling": "a rolling restart",
    "crash": "all nodes crash and start",
    "twice": "the leader of twice the fleet is killed",
}


@contextmanager
def fleet_for(bench: Bench, subscribers: int, room: float = 1) -> Iterator[Fleet]:
    """The nodes have `room` times the connections that docs/operations/sizing.md advises."""
    with ExitStack() as stack:
        stack.callback(os.sched_setaffinity, 0, os.sched_getaffinity(0))
        os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
        connections = subscribers + 3 * (subscribers // 10)
        yield Fleet(bench, stack, int(min(10_000, connections * 4096 / 5000) * room))


def one_round(bench: Bench, count: int) -> Round:
    """There is one lock for ten subscribers. One more subscriber stands for its watch."""
    with fleet_for(bench, count) as fleet:
        found = storms.unit_costs(fleet)
        fleet.hold(count // 10)
        found |= storms.cold_start(fleet, count + count // 10)
        found |= storms.one_change(fleet)
        found |= storms.failures(fleet)
    with fleet_for(bench, 2 * count) as fleet:
        fleet.hold(count // 5)
        found |= storms.leader_of_large_fleet(fleet, 2 * count + count // 5)
    with fleet_for(bench, count // 2, room=0.25) as fleet:
        fleet.hold(count // 20)
        found |= storms.full_nodes(fleet, count // 2 + count // 20)
    print({name: round(value, 3) for name, value in found.items()}, flush=True)
    return found


def section(bench: Bench) -> None:
    count = bench.options.subscribers
    rounds = {AVIARY: [one_round(bench, count) for _ in range(bench.options.rounds)]}

    def add(what: str, unit: str, figure: str, most: float | None = None, scale: float = 1) -> None:
        targets = [] if most is None else [(None, "<=", most)]
        headline = (
            f"{count:,} subscribers, one core: {what}" if figure in ("change", "crash") else None
        )
        bench.add(what, unit, column(rounds, figure, scale), *targets, headline=headline)

    add(f"one of {VALUES:,} values changes: time until all are current", "s", "change")
    add("download of each subscriber for this change", "bytes", "bytes", 1500)
    add("CPU of the nodes for each subscriber", "µs", "change: cpu", scale=1e6)
    add("memory for each subscriber", "KiB", "memory", scale=1 / 1024)
    for name, what in RECOVERIES.items():
        add(f"{what}: time until all are current", "s", name, None if name == "twice" else 20)
    for name, what in (RECOVERIES | {"full": "the nodes are full"}).items():
        # A median would hide the losses of one round.
        lost = sum(each[f"{name}: lost"] for each in rounds[AVIARY])
        bench.add(f"{what}: locks lost in all rounds", "", {AVIARY: [lost]}, (None, "<=", 0))
    add("oldest lease in the first four storms; a lock ends at 16.7 s", "s", "age")
    add("needless elections after their failures", "", "elections", 0)
    add("handshakes that their clients gave up", "%", "abandoned", 5, scale=100)
    add("CPU in the cold start: generator ÷ nodes", "×", "generator", 1)
    add("CPU for an abandoned connection ÷ a handshake", "×", "shed", 0.1)
    add("CPU of one Python client: 300 subscriptions ÷ 30", "×", "python", 10)
