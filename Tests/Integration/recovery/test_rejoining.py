"""Members that come back, or come for the first time, while the others are busy."""

import itertools
import os
import shutil
import threading
import time

import pytest
from harness.client import znode
from harness.faults.disk import flip, records
from harness.faults.link import SlowLink
from harness.load import Load
from harness.ports import free_port
from harness.waiting import eventually

MB = 1_000_000


@pytest.mark.long
def test_a_leader_cut_off_with_clients_that_go_on_asking_rejoins_by_itself(make_networked_ensemble):
    ensemble = make_networked_ensemble()
    leader, others = ensemble.leader(), ensemble.followers()
    # They do not wait long, and ask again: what was asked before stays in its log.
    with Load([leader], count=150, timeout=1) as load:
        eventually(lambda: load.acknowledged > 300, "the load runs", 60)
        for other in others:
            ensemble.cut(leader, other)
        eventually(lambda: leader.role() == "looking", "it gives up", 60)
        with Load(others, count=4, base="/meanwhile") as meanwhile:
            eventually(lambda: meanwhile.acknowledged > 500, "the others go on", 60)
        known = int(leader.digest()[0], 16)
        left = sum(record.zxid > known for record in records(leader.log_files()[-1]))
        print(f"{left} transactions that no quorum has")
        assert left > 300, "more than could be thrown away without a question"
        before = len(leader.synchronizations())
        for other in others:
            ensemble.join(leader, other)
        leader.wait_ready(60)
    assert set(leader.synchronizations()[before:]) <= {"DIFF", "TRUNC"}
    assert len(leader.synchronizations()) > before
    assert leader.cluster()["recovery"]["state"] == "healthy"
    assert "held: " not in leader.process.output()
    # What one has, all have.
    ensemble.wait_equal()
    load.check(leader.http)
    meanwhile.check(leader.http)


# Bytes: of a znode, of the state, and a second of what is written and of the link.
ZNODE, STATE = 100_000, 135 * MB
WRITTEN = float(os.environ.get("AVIARY_JOIN_WRITES", 12)) * MB
LINK = 20 * MB


class Overwriting:
    """Replaces the znodes of a state one after the other, so many bytes a second."""

    def __init__(self, members, rate, threads=4):
        self._members, self._rate = members, rate
        self._is_over, self._turns = threading.Event(), itertools.count()
        self._threads = [
            threading.Thread(target=self._write, args=(number,), daemon=True)
            for number in range(threads)
        ]
        self.written, self.failures = 0, []

    def __enter__(self):
        self._began = time.monotonic()
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._is_over.set()
        for thread in self._threads:
            thread.join(30)
        assert not self.failures, self.failures[:3]

    def _write(self, number):
        client = self._members[number % len(self._members)].client()
        while not self._is_over.is_set():
            turn = next(self._turns)
            due = self._began + turn * ZNODE / self._rate
            if self._is_over.wait(max(0, due - time.monotonic())):
                return
            path = f"/large/{turn % (STATE // ZNODE)}"
            answer = client.put(znode(path), f"{turn:09}".encode() * (ZNODE // 9))
            if answer.status != 200:
                self.failures.append(answer)
                return
            self.written += ZNODE


def slow_link(ensemble, learner, rate, folder):
    """Makes a stopped member reach the quorum ports of the others through a slow link."""
    ports = {member.seat.quorum: free_port() for member in ensemble if member is not learner}
    lines = [member.seat.server_line(with_client=False) for member in ensemble]
    for port, own in ports.items():
        lines = [line.replace(f":{port}:", f":{own}:") for line in lines]
    learner.write_config(lines)
    return SlowLink(folder, rate, ports)


@pytest.mark.timing
def test_a_node_that_cannot_catch_up_applies_what_it_gets_and_writes_snapshots(
    make_ensemble, tmp_path
):
    ensemble = make_ensemble(settings={"snapSizeLimitInKb": 2_000, "syncLimit": 2})
    first, _, joining = ensemble
    joining.kill()
    shutil.rmtree(joining.data / "version-2")
    ensemble.leader()
    for number in range(20):
        first.http.put(znode(f"/{number}"), bytes(MB // 2)).expect(201)

    def write_and_count_snapshots():
        for _ in range(4):
            first.http.put(znode("/0"), bytes(MB // 2)).expect(200)
        return joining.process.output()[logged:].count("wrote snapshot")

    with slow_link(ensemble, joining, 2 * MB, tmp_path):
        logged = len(joining.process.output())
        joining.start()
        eventually(lambda: write_and_count_snapshots() >= 2, "it writes snapshots", 60)
        assert "following in broadcast" not in joining.process.output()[logged:]
        assert joining.http.get("/v1/recovery").expect(200).json["state"] == "repairing"
        joining.kill()
    joining.write_config([member.seat.server_line(with_client=False) for member in ensemble])
    joining.start()
    ensemble.wait_ready().wait_equal()


@pytest.mark.timing
def test_a_node_joins_within_a_minute_over_a_slow_link_while_much_is_written(
    make_ensemble, tmp_path
):
    ensemble = make_ensemble()
    first, second, joining = ensemble
    # A new disk for it: members of a new ensemble wait for each other.
    joining.kill()
    shutil.rmtree(joining.data / "version-2")
    ensemble.leader()
    first.http.put(znode("/large")).expect(201)
    for start in range(0, STATE // ZNODE, 20):
        operations = [
            {"op": "create", "path": f"/large/{number}", "text": "x" * ZNODE}
            for number in range(start, min(start + 20, STATE // ZNODE))
        ]
        first.http.post("/v1/transactions", {"operations": operations}).expect(200)

    with slow_link(ensemble, joining, LINK, tmp_path):
        with Overwriting([first, second], WRITTEN) as writing:
            eventually(lambda: writing.written > 2 * WRITTEN, "the writes run")
            began, before = time.monotonic(), writing.written
            joining.start().wait_ready(60)
            elapsed = time.monotonic() - began
            rate = (writing.written - before) / elapsed
            print(f"joined after {elapsed:.1f} s, while {rate / MB:.1f} MB/s were written")
            assert rate > 0.9 * WRITTEN, f"only {rate / MB:.1f} MB/s were written"
        assert joining.synchronizations()[-1] == "SNAP"
        ensemble.wait_equal()


def test_twenty_whole_states_leave_a_bounded_folder(make_ensemble):
    settings = {"preAllocSize": 64, "disk.reserve": 0, "tickTime": 500}
    ensemble = make_ensemble(settings=settings)
    victim, leader = ensemble.followers()[0], ensemble.leader()
    state = 4 * MB
    for number in range(state // ZNODE):
        leader.http.put(znode(f"/{number}"), "x" * ZNODE).expect(201)
    sizes = []
    for turn in range(20):
        zxid = leader.http.put(znode("/0"), f"{turn:09}" * (ZNODE // 9)).expect(200).json["zxid"]
        victim.http.get(znode("/0"), Aviary_Min_Zxid=zxid).expect(200)
        victim.kill()
        sizes.append(size(victim.data))
        if turn % 2:
            for log in victim.log_files():
                log.unlink()
        else:
            log = next(log for log in reversed(victim.log_files()) if records(log))
            flip(log, records(log)[0].start + 40, 0)
        victim.start().wait_ready()
        assert len(victim.synchronizations()) == turn + 2
        assert victim.synchronizations()[-1] == "SNAP"
    victim.kill()
    sizes.append(size(victim.data))
    print(*(f"{size / MB:.1f}" for size in sizes), "MB")
    assert max(sizes) < 6 * state


def size(folder):
    """What it takes on the disk."""
    return sum(file.stat().st_blocks * 512 for file in folder.rglob("*") if file.is_file())
