"""Writes with keys are applied exactly once, while leaders are killed and frozen.

AVIARY_KEYED_WRITES sets their number. AVIARY_SEED repeats the random choices.
"""

import http.client
import os
import random
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, wait

import pytest
from harness.client import children, znode
from harness.seed import SEED
from harness.waiting import eventually

WRITES = int(os.environ.get("AVIARY_KEYED_WRITES", 20_000))
WRITERS = 16
# So many writes take far less than the retention.
SLOT_WRITES = 500


class Writer:
    """Creates sequential znodes, and raises the version of a znode of its own, in turn.

    Every other writer uses its keys again, as slots.
    """

    def __init__(self, number, ensemble, seed):
        self.number, self.random = number, random.Random(f"{seed}-{number}")
        self.clients = [member.client(timeout=1) for member in ensemble]
        self.names, self.sets, self.tally = {}, 0, Counter()
        self.offer = None

    def run(self):
        for turn in range(WRITES // WRITERS):
            key = f"{self.number}-{turn}"
            header = f"{self.offer} {self.random.randbytes(8).hex()}" if self.offer else key
            if turn % 2:
                request = ("PUT", znode(f"/versions/{self.number}"), key, header)
            else:
                request = ("POST", znode("/items", name="n-", sequential=True), key, header)
            answers = [self.send(*request) for _ in range(self.random.randint(1, 3))]
            assert len({answer.body for answer in answers}) == 1, answers
            self.tally["through a slot"] += bool(self.offer)
            number = answers[0].headers["Aviary-Key-Next"]
            goes_on = self.number % 2 and number and int(number) < SLOT_WRITES
            self.offer = f"{header.split()[0]} {number}" if goes_on else None
            if turn % 2:
                self.sets += 1
                assert answers[0].json["stat"]["version"] == self.sets
            else:
                self.names[answers[0].json["path"].removeprefix("/items/")] = key

    def send(self, method, target, key, header):
        """Sends one copy, and another one for each node that fails."""
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline:
            try:
                client = self.random.choice(self.clients)
                answer = client.request(method, target, key, {"Idempotency-Key": header})
            except (OSError, http.client.HTTPException):
                self.tally["no answer"] += 1
                time.sleep(0.01)
                continue
            if answer.expect(200, 201, 503, 504).status < 400:
                self.tally["copy" if "Idempotency-Replayed" in answer.headers else "first"] += 1
                return answer
            self.tally[answer.json["code"]] += 1
        raise AssertionError(f"no node has answered the write {key}")


def _disturb(ensemble, chance, writing):
    """Kills and freezes leaders in turn, until the writers are done. Returns how often."""
    count = 0
    while wait(writing, timeout=chance.uniform(0.5, 2) + WRITES / 100_000).not_done:
        leader = ensemble.leader()
        if count % 2:
            leader.process.pause()
            others = [member for member in ensemble if member is not leader]
            eventually(lambda: any(each.role() == "leader" for each in others), "another leads")
            leader.process.resume()
        else:
            leader.kill()
            leader.start()
        ensemble.wait_ready()
        count += 1
    return count


def _items(member):
    found, query = {}, {"consistency": "linearizable"}
    while query:
        page = member.http.get(children("/items", include="data", limit=10_000, **query)).json
        found |= {child["name"]: child["text"] for child in page["children"]}
        query = page["next"] and {"cursor": page["next"]}
    return found


@pytest.mark.long
def test_every_write_is_applied_exactly_once(make_ensemble):
    settings = {"tickTime": 400, "initLimit": 50, "cluster.silenceLimit": None}
    ensemble = make_ensemble(settings=settings)
    for path in ["/items"] + [f"/versions/{number}" for number in range(WRITERS)]:
        ensemble[1].http.put(znode(path, parents=True)).expect(201)
    writers = [Writer(number, ensemble, SEED) for number in range(WRITERS)]
    with ThreadPoolExecutor(WRITERS) as threads:
        writing = [threads.submit(writer.run) for writer in writers]
        faults = _disturb(ensemble, random.Random(SEED), writing)
    for each in writing:
        each.result()
    tally = sum((writer.tally for writer in writers), Counter())
    print(f"{WRITES} writes, {faults} leaders killed or frozen, answers: {dict(tally)}")
    assert faults >= 2
    assert tally["through a slot"] > WRITES / 4

    names = {name: key for writer in writers for name, key in writer.names.items()}
    assert len(names) + sum(writer.sets for writer in writers) == WRITES
    for member in ensemble:
        # The node may have closed the idle connection.
        member.http.close()
        assert _items(member) == names
        for writer in writers:
            stat = member.http.get(znode(f"/versions/{writer.number}")).json["stat"]
            assert stat["version"] == writer.sets
