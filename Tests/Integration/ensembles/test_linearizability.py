"""Clients in each other's way at all members, while these are killed, frozen and cut off: whatever
they were told can be true, and the ensemble's own account agrees.

`AVIARY_RIVALS_SECONDS` is how long, `AVIARY_SEED` repeats the choices, not the timing.
"""

import contextlib
import itertools
import os
import random
import time

import pytest
from harness.client import znode
from harness.linearizability import History, Undecided, unexplained
from harness.rivals import REQUEST_TIMEOUT, Holder, Journal, Registrar, Writer
from harness.seed import SEED

SECONDS = float(os.environ.get("AVIARY_RIVALS_SECONDS", 120))

# The clients begin anew, and all is compared, after so many.
ROUND = 20

SETTINGS = {
    "tickTime": 500, "initLimit": 20, "syncLimit": 4, "http.request.timeout": f"{REQUEST_TIMEOUT}s",
    "snapCount": 3000, "preAllocSize": 1024, "history.retention.bytes": "200MiB",
    "cluster.silenceLimit": None,
}  # fmt: skip


class Disturber:
    """Kills, freezes and cuts off members, one or two at a time."""

    def __init__(self, ensemble, seed):
        self.ensemble, self.random = ensemble, random.Random(seed)
        self.kinds, self.counts = [], {}

    def disturb(self):
        members = self.random.sample(list(self.ensemble), 3)
        with contextlib.ExitStack() as stack:
            stack.enter_context(self.fault(*members))
            if self.random.random() < 0.3:
                self.rest()
                # Routes are broken once at a time.
                harm = self.random.choice([self.kill, self.freeze])
                stack.enter_context(harm(*reversed(members)))
            self.rest(5)

    def fault(self, *members):
        if not self.kinds:
            self.kinds = [self.kill, self.freeze, self.cut_off, self.mute, self.deafen, self.part]
            self.random.shuffle(self.kinds)
        return self.kinds.pop()(*members)

    def rest(self, most=1.0):
        time.sleep(self.random.uniform(0.1, most))

    @contextlib.contextmanager
    def kill(self, victim, *_):
        self.count("killed", victim)
        victim.kill()
        yield
        victim.start()

    @contextlib.contextmanager
    def freeze(self, victim, *_):
        self.count("frozen", victim)
        victim.process.pause()
        yield
        victim.process.resume()

    def cut_off(self, victim, *others):
        self.count("cut off", victim)
        return self.broken([(victim, o) for o in others] + [(o, victim) for o in others])

    def mute(self, victim, *others):
        self.count("not heard", victim)
        return self.broken([(victim, other) for other in others])

    def deafen(self, victim, *others):
        self.count("hears nobody", victim)
        return self.broken([(other, victim) for other in others])

    def part(self, one, other, _):
        self.count("two parted", one)
        return self.broken([(one, other), (other, one)])

    @contextlib.contextmanager
    def broken(self, routes):
        for sender, receiver in routes:
            self.ensemble.network.drop(sender.id, receiver.id)
        yield
        for sender, receiver in routes:
            self.ensemble.network.heal(sender.id, receiver.id)

    def count(self, what, who):
        print(f"{time.monotonic():.2f} {who.id}: {what}")
        self.counts[what] = self.counts.get(what, 0) + 1


@pytest.mark.long
def test_whatever_clients_are_told_can_be_true(make_networked_ensemble):
    ensemble = make_networked_ensemble(settings=SETTINGS).wait_sessions()
    disturber, counts = Disturber(ensemble, SEED), {}
    end, number = time.monotonic() + SECONDS, 0
    while time.monotonic() < end:
        number += 1
        journal = play(ensemble, disturber, SEED, f"/round-{number}")
        check(ensemble, journal)
        for what, count in journal.counts.items():
            counts[what] = counts.get(what, 0) + count
    print(disturber.counts, *sorted(counts.items()), sep="\n")
    assert counts["Writer: 200"] > 100 * number and counts["locks that were taken"] >= number
    assert counts["pairs with a possible order"] > 10 * counts.get("pairs with too many orders", 0)


def play(ensemble, disturber, seed, base):
    with ensemble.leader().client() as http:
        journal = Journal(base, since=http.put(znode(base)).expect(201).json["zxid"])
        for folder in ("pairs", "sessions", "fenced"):
            http.put(znode(f"{base}/{folder}")).expect(201)
    kinds = [Writer] * 10 + [Registrar] * 3 + [Holder] * 3
    rivals = [kind(ensemble, journal, seed, number) for number, kind in enumerate(kinds)]
    for rival in rivals:
        rival.start()
    end = time.monotonic() + ROUND
    while time.monotonic() < end and not journal.surprises:
        disturber.disturb()
        disturber.rest(2)
    for rival in rivals:
        rival.is_over.set()
    for rival in rivals:
        rival.stop()
    assert not journal.surprises, journal.surprises[:3]
    ensemble.wait_ready()
    # The end of every story.
    reader = Writer(ensemble, journal, seed, len(kinds))
    for pair, reader.operations in journal.operations.items():
        reader.read_both([f"{pair}-a", f"{pair}-b"])
    return journal


def check(ensemble, journal):
    history = History(account(ensemble, journal, "pairs"))
    complaints = history.contradictions(journal.all_operations, journal.refused)
    assert not (first := list(itertools.islice(complaints, 5))), "\n".join(first)
    # That would do if the zxids are right. Here they do not count.
    for pair, operations in journal.operations.items():
        operations = [
            o for o in operations if not o.is_local and (o.end is not None or history.happened(o))
        ]
        try:
            culprit = unexplained(operations)
        except Undecided:
            journal.count("pairs with too many orders")
            continue
        assert culprit is None, story(pair, operations, culprit)
        journal.count("pairs with a possible order")

    # A session's later write wins, and nothing comes behind its end. What a member had not read
    # when it was frozen is a known exception: test_sessions.py.
    refused, unread, numbers = set(journal.refused), set(journal.unread), {}
    for event in account(ensemble, journal, "sessions"):
        value, path = event.get("text"), event["path"]
        assert value not in refused, event
        if value in unread:
            continue
        number = float("inf") if value is None else int(value.split()[1])
        if number <= numbers.get(path, 0):
            client = int(path.split("-")[-2])
            trail = [line for line in journal.trail if line[0] == client and path in str(line)]
            pytest.fail("\n".join(map(str, [f"{numbers[path]} was there before", event, *trail])))
        numbers[path] = number

    # Behind the fences of a lock nobody writes after the next one.
    holder = ""
    for event in account(ensemble, journal, "fenced"):
        assert event["text"] not in refused, event
        assert event["text"].split()[0] >= holder, f"{holder} was there before: {event}"
        holder = event["text"].split()[0]


def account(ensemble, journal, folder):
    """All that happened there, in order."""
    events, cursor = [], journal.since
    query = f"path={journal.base}/{folder}&scope=subtree&include=value&limit=10000"
    with ensemble[1].client() as http:
        # A member that is ready may still be behind.
        http.get(znode("/", consistency="linearizable")).expect(200)
        while True:
            batch = http.get(f"/v1/events?{query}&since={cursor}").expect(200).json
            events += batch["events"]
            cursor = batch["next"]
            if not batch["more"]:
                # Without the folder's own beginning.
                return events[1:]


def story(pair, operations, culprit):
    """What happened around an answer that cannot be true."""
    beside = [o for o in operations if o.end is None or o.end > culprit.call - 1]
    beside = sorted((o for o in beside if o.call < culprit.end), key=lambda o: o.call)
    lines = [f"{'> ' if o is culprit else '  '}{o}" for o in beside]
    return "\n".join([f"{pair}: no order explains", *lines])
