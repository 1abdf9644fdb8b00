"""Full disks: reads and deletes go on, other writes are refused, and nobody restarts anything."""

import os
import shutil
import time
from collections import deque
from contextlib import contextmanager

import pytest
from harness import CANNOT
from harness.faults import disks
from harness.client import znode
from harness.faults.disk import detach_during_repair, flip, records
from harness.load import Load
from harness.waiting import eventually

NO_MOUNTS = disks.why_no_mounts()
pytestmark = pytest.mark.skipif(NO_MOUNTS is not None, reason=f"{CANNOT} mount: {NO_MOUNTS}")

SETTINGS = {"tickTime": 400, "disk.reserve": "2MiB", "preAllocSize": 1024}


@pytest.fixture
def small(make_ensemble):
    """Three members, each on a disk of its own of 48 MiB, with a few znodes to delete."""
    ensemble = make_ensemble(settings=SETTINGS, start=False)
    mounted = []
    try:
        for member in ensemble:
            myid = (member.data / "myid").read_text()
            member.disk = disks.SmallDisk(member.data, "48m")
            mounted.append(member.disk)
            (member.data / "myid").write_text(myid)
        ensemble.start().wait_ready().wait_sessions()
        with ensemble[1].client() as client:
            client.put(znode("/doomed")).expect(201)
            for number in range(30):
                client.put(znode(f"/doomed/{number}"), "x").expect(201)
        yield ensemble
    finally:
        ensemble.kill()
        for disk in mounted:
            disk.unmount()


def alarms(member):
    with member.client(timeout=5) as client:
        return client.get("/v1/node").expect(200).json["alarms"]


def ensemble_alarms(member):
    with member.client(timeout=5) as client:
        cluster = client.get("/v1/cluster").expect(200).json
        return {m["id"]: m["alarms"] for m in cluster["members"]}, cluster["alarms"]


def wait_alarm(observer, full, present=True):
    """What `observer` says of `full` is what `full` would say."""

    def is_told():
        members, every = ensemble_alarms(observer)
        return ("no-space" in members[full.id] and "no-space" in every) is present

    eventually(is_told, f"{observer.id} says that {full.id} has {'no ' * present}space", 20)


def refused(member, path, body="x", **headers):
    answer = member.http.put(znode(path), body, **headers)
    answer.problem(507, "no-space", outcome="not-applied")
    assert answer.json["retryable"] is True


def everything_else_is_refused(member):
    refused(member, "/grown")
    refused(member, "/doomed", "longer than before")
    refused(member, "/with/parents?parents=true")
    for body in (
        {"operations": [{"op": "create", "path": "/grown"}]},
        {"operations": [{"op": "delete", "path": "/doomed/29"}, {"op": "create", "path": "/g"}]},
    ):
        member.http.post("/v1/transactions", body).problem(
            507, "no-space", outcome="not-applied"
        )
    member.http.get(znode("/grown")).problem(404, "no-node")


def sessions_are_refused(member):
    """Where it is known: nodes need their own, so a leader takes what is forwarded to it."""
    member.http.post("/v1/sessions", {"timeout": "10s"}).problem(
        507, "no-space", outcome="not-applied"
    )


def reads_and_deletes_go_on(member, numbers, others=()):
    for number in numbers:
        member.http.get(znode(f"/doomed/{number}", consistency="linearizable")).expect(200)
    first, second, *rest = numbers
    zxid = member.http.delete(znode(f"/doomed/{first}"), Idempotency_Key=f"delete-{first}").expect(204).zxid
    through_slot = f"delete-{first} 1 0123456789abcdef"
    member.http.delete(znode(f"/doomed/{second}"), Idempotency_Key=through_slot).expect(204)
    operations = [{"op": "check", "path": "/doomed"}]
    operations += [{"op": "delete", "path": f"/doomed/{number}"} for number in rest]
    zxid = member.http.post("/v1/transactions", {"operations": operations}).expect(200).zxid
    for reader in others:
        for number in numbers:
            answer = reader.http.get(znode(f"/doomed/{number}"), Aviary_Min_Zxid=zxid)
            answer.problem(404, "no-node")


def eventually_grows(member, path):
    eventually(
        lambda: member.http.put(znode(path), "x").status in (200, 201),
        f"{member.id} takes writes again",
        30,
        pause=0.1,
    )


def same_processes(ensemble):
    return {member.id: member.process.pid for member in ensemble if member.process.alive}


def test_one_follower_is_full(small):
    ensemble = small
    processes = same_processes(ensemble)
    full, other = ensemble.followers()
    leader = ensemble.leader()
    session = full.http.post("/v1/sessions", {"timeout": "30s"}).expect(201).json
    full.disk.fill()
    eventually(lambda: "no-space" in alarms(full), "it says so itself", 10)
    wait_alarm(leader, full)
    wait_alarm(other, full)
    assert leader.cluster()["healthy"] is True

    everything_else_is_refused(full)
    sessions_are_refused(full)
    reads_and_deletes_go_on(full, range(0, 4), ensemble)
    # The others have a quorum with room, so nothing stops them.
    for member in (leader, other):
        member.http.put(znode(f"/grown-{member.id}"), "x").expect(201)
    path = f"/v1/sessions/{session['id']}"
    full.http.delete(path, Aviary_Session=session["token"]).expect(204)

    full.disk.clear()
    eventually_grows(full, "/again")
    wait_alarm(leader, full, present=False)
    assert "no-space" not in alarms(full)
    assert same_processes(ensemble) == processes


def test_a_full_leader_makes_way_for_one_with_room(small):
    ensemble = small
    processes = same_processes(ensemble)
    full = ensemble.leader()
    others = ensemble.followers()
    full.disk.fill()
    eventually(lambda: "no-space" in alarms(full), "it says so itself", 10)
    for member in others:
        eventually_grows(member, f"/grown-{member.id}")
    assert ensemble.leader() in others
    everything_else_is_refused(full)
    reads_and_deletes_go_on(full, range(0, 4), ensemble)

    full.disk.clear()
    eventually_grows(full, "/again")
    wait_alarm(others[0], full, present=False)
    assert same_processes(ensemble) == processes


def test_a_leader_makes_way_although_its_disk_has_room_every_few_seconds(small):
    full = small.leader()

    def has_made_way():
        full.disk.clear()
        eventually(lambda: "no-space" not in alarms(full), "it has room", 10)
        full.disk.fill()
        # A leader waits five seconds before it makes way.
        time.sleep(3)
        return small.leader() is not full

    eventually(has_made_way, "another member leads", 40)


def test_the_leader_and_a_follower_are_full(small):
    ensemble = small
    processes = same_processes(ensemble)
    leader = ensemble.leader()
    full = [leader, ensemble.followers()[0]]
    for member in full:
        member.disk.fill()
    for member in full:
        eventually(lambda member=member: "no-space" in alarms(member), "it says so itself", 10)
    for member in ensemble:
        eventually(lambda member=member: sessions_are_refused(member) or True, "it knows", 10)
        everything_else_is_refused(member)
    for member, start in zip(ensemble, (0, 4, 8)):
        reads_and_deletes_go_on(member, range(start, start + 4), ensemble)

    for member in full:
        member.disk.clear()
    for member in ensemble:
        eventually_grows(member, f"/again-{member.id}")
    assert same_processes(ensemble) == processes


def test_all_are_full_and_another_leader_is_elected_meanwhile(small):
    ensemble = small
    processes = same_processes(ensemble)
    for member in ensemble:
        member.disk.fill()
    for member in ensemble:
        eventually(lambda member=member: "no-space" in alarms(member), "it says so", 10)
    for member in ensemble:
        everything_else_is_refused(member)
    for member, start in zip(ensemble, (0, 4, 8)):
        reads_and_deletes_go_on(member, range(start, start + 4), ensemble)

    # Promises of a new epoch find room as well.
    deposed = ensemble.leader()
    deposed.process.pause()
    survivors = [member for member in ensemble if member is not deposed]
    eventually(
        lambda: any(member.role() == "leader" for member in survivors), "another leads", 30
    )
    eventually(lambda: all(member.ready() for member in survivors), "they are ready", 30)
    for member, start in zip(survivors, (12, 16)):
        member.http.close()
        reads_and_deletes_go_on(member, range(start, start + 4), survivors)
        refused(member, "/grown")
    deposed.process.resume()
    ensemble.wait_ready()

    for member in ensemble:
        member.disk.clear()
    for member in ensemble:
        eventually_grows(member, f"/again-{member.id}")
        eventually(lambda member=member: not alarms(member), "no alarm is left", 20)
    assert same_processes(ensemble) == processes


@pytest.mark.parametrize(
    "who, filler", [("leader", "foreign"), ("follower", "old log"), ("follower", "replaced")]
)
def test_a_node_whose_reserve_is_used_up_leaves_and_comes_back_by_itself(small, who, filler):
    ensemble = small
    processes = same_processes(ensemble)
    leader = ensemble.leader()
    full = leader if who == "leader" else ensemble.followers()[0]
    others = [member for member in ensemble if member is not full]
    full.http.put(znode("/kept"), "before").expect(201)
    full.take_snapshot()

    names = [f"/long/{number:04}-{'x' * 240}" for number in range(1_200)]
    full.http.put(znode("/long")).expect(201)
    for start in range(0, len(names), 100):
        operations = [{"op": "create", "path": path} for path in names[start : start + 100]]
        full.http.post("/v1/transactions", {"operations": operations}).expect(200)

    def has_left():
        """Each record takes a piece of the reserve, and somebody else takes the rest of it."""
        full.disk.fill()
        operations = [{"op": "delete", "path": names.pop()} for _ in range(16)]
        with others[0].client() as client:
            client.post("/v1/transactions", {"operations": operations}).expect(200, 503, 504)
        with full.client(timeout=5) as client:
            node = client.get("/v1/node").expect(200).json
        return node["role"] == "looking" and "no-space" in node["alarms"]

    with SpacedLoad(others, count=4) as load:
        eventually(lambda: load.acknowledged > 100, "the load runs")
        eventually(has_left, f"{full.id} has left", 60)
        before = load.acknowledged
        eventually(lambda: load.acknowledged > before + 100, "the others go on", 60)
        # It serves what it has, and refuses the rest with words.
        kept = znode("/kept", raw=True, consistency="local")
        assert full.http.get(kept).expect(200).body == b"before"
        full.http.delete(znode("/kept")).problem(507, "no-space", outcome="not-applied")
        full.http.get(znode("/kept", consistency="linearizable")).problem(
            503, "no-quorum", "electing"
        )
        full.http.get("/readyz").problem(503, "electing")
        recovery = full.http.get("/v1/recovery").expect(200).json
        assert (recovery["state"], recovery["cause"]) == ("stranded", "no-space")
        wait_alarm(others[0], full)
        assert full.process.alive

        # The node must delete its own old files, although it has left.
        file = full.data / disks.FILLER
        if filler == "foreign":
            full.disk.clear()
        elif filler == "old log":
            file.rename(full.data / "version-2/log.1")
        else:
            os.truncate(file, file.stat().st_size - (64 << 10))
            detach_during_repair(full.data / "version-2", file)
        full.wait_ready(60)
        eventually(lambda: "no-space" not in alarms(full), "no alarm is left", 20)
    latest = eventually(
        lambda: others[0].http.put(znode("/latest"), "x").expect(200, 201).json["zxid"], "a write"
    )
    for member in ensemble:
        member.http.close()
        load.check(member.http, latest)
        assert member.digest_mismatches() == 0
    assert same_processes(ensemble) == processes


@pytest.mark.long
def test_nothing_acknowledged_is_lost_when_disks_fill_under_load(small):
    ensemble = small
    with SpacedLoad(list(ensemble), count=6) as load:
        eventually(lambda: load.acknowledged > 200, "the load runs")
        for victim in list(ensemble):
            victim.disk.fill()
            eventually(lambda victim=victim: "no-space" in alarms(victim), "the alarm", 20)
            time.sleep(0.5)
            victim.disk.clear()
            eventually(lambda victim=victim: "no-space" not in alarms(victim), "its end", 30)
        before = load.acknowledged
        eventually(lambda: load.acknowledged > before + 200, "the load goes on", 60)

    def written():
        # That the leader has room again is known to the others a moment later.
        answer = ensemble[1].http.put(znode("/latest"), "x").expect(200, 201, 507)
        return answer.status != 507 and answer.json["zxid"]

    latest = eventually(written, "writes are taken", 30)
    for member in ensemble:
        load.check(member.client(), latest)
        assert member.digest_mismatches() == 0


@contextmanager
def alone(make_ensemble, disk, settings=SETTINGS):
    """A single member on a disk of its own."""
    (member,) = ensemble = make_ensemble(("aviary",), settings=settings, start=False)
    myid = (member.data / "myid").read_text()
    member.disk = disks.SmallDisk(member.data, disk)
    try:
        (member.data / "myid").write_text(myid)
        ensemble.start().wait_ready()
        yield member
    finally:
        ensemble.kill()
        member.disk.unmount()


@pytest.mark.long
def test_a_node_does_not_fill_a_small_disk_with_its_own_past(make_ensemble):
    """Six times what the disk holds is written over the same few znodes, faster than old files go."""
    with alone(make_ensemble, "128m") as member:
        body = b"x" * (256 << 10)
        for number in range(3_000):
            path = znode(f"/{number % 4}")
            eventually(
                lambda path=path: member.http.put(path, body).expect(200, 201, 507).status != 507,
                "there is room again",
                20,
            )
        eventually(lambda: "no-space" not in alarms(member), "the alarm ends", 20)


def test_old_snapshots_go_before_a_new_one_fills_the_disk(make_ensemble):
    """The new snapshot would fit, but writes would then be refused until the next purge."""
    with alone(make_ensemble, "256m", {**SETTINGS, "disk.reserve": "8MiB"}) as member:
        for number in range(20):
            member.http.put(znode(f"/{number}"), bytes(1_000_000)).expect(201)
        for _ in range(2):
            member.http.put(znode("/small")).expect(200, 201)
            eventually(lambda: member.http.post("/v1/snapshots").status < 300, "a snapshot")
        member.http.put(znode("/small")).expect(200)
        member.disk.fill(leaving=36 << 20)
        start = len(member.process.output())
        member.take_snapshot()
        eventually(lambda: "wrote snapshot" in member.process.output()[start:], "it is logged")
        assert "purged" in member.process.output()[start:].partition("wrote snapshot")[0]


@pytest.mark.timing
def test_a_long_log_stops_writes_while_no_snapshot_fits(make_ensemble):
    """Otherwise the log could take the whole disk, and no snapshot would ever fit again."""
    with alone(make_ensemble, "400m", {**SETTINGS, "history.retention.bytes": "8MiB"}) as member:
        body = bytes(1_000_000)

        def write(number):
            return member.http.put(znode(f"/{number}"), body).expect(200, 201, 507).status < 300

        for number in range(124):
            eventually(lambda number=number: write(number), "a write")
        eventually(lambda: member.http.post("/v1/snapshots").status < 300, "a snapshot")
        eventually(lambda: write(0), "the next log begins")
        for file in member.snapshot_files()[:-1] + member.log_files()[:-1]:
            file.unlink()
        # A deleted file gives its space back only when the node has closed it.
        eventually(lambda: not member.process.holds_deleted_files(), "the files are closed")
        member.disk.fill(leaving=114 << 20)
        # A snapshot that fails takes the free space for a moment, so single refusals mean nothing.
        accepted = deque([True], maxlen=20)

        def is_refusing():
            accepted.append(write(0))
            return not any(accepted)

        eventually(is_refusing, "20 writes in a row are refused", 60, pause=0.05)
        eventually(lambda: member.disk.free > 4 << 20, "the log has left room", 5)
        # Otherwise a series of crashes would fill the disk.
        member.kill()
        member.start()
        status = eventually(
            lambda: {member.http.put(znode("/0"), body).status} & {200, 507}, "an answer", pause=0
        )
        assert status == {507}
        member.disk.clear()
        eventually_grows(member, "/again")


def test_a_held_node_does_not_replace_a_long_log_by_a_snapshot(make_ensemble, tmp_path):
    """Its folder belongs to another ensemble, whose owner may want it back as it is."""
    ensemble = make_ensemble(settings={**SETTINGS, "cluster.id": "blue"})
    node = ensemble[1]
    for _ in range(12):
        node.http.put(znode("/same"), bytes(1_000_000)).expect(200, 201)
    ensemble.wait_equal()
    ensemble.stop()
    shutil.copytree(node.data, tmp_path / "copy")
    # On this disk, a log is long at 10 MiB.
    disk = disks.SmallDisk(node.data, "40m")
    try:
        shutil.copytree(tmp_path / "copy", node.data, dirs_exist_ok=True)
        before = node.snapshot_files()
        node.configure({"cluster.id": "green"})
        node.start()
        eventually(lambda: node.http.get("/v1/recovery").json["state"] == "held", "it is held")
        # The stop waits for a snapshot that has begun.
        node.stop()
        assert node.snapshot_files() == before

        node.configure({"cluster.id": "blue"})
        node.start()
        eventually(lambda: node.snapshot_files() != before, "the log was long enough")
    finally:
        ensemble.kill()
        disk.unmount()


@contextmanager
def hanging_snapshots(make_faulty_ensemble, size):
    """A follower with a small disk whose snapshots hang, and its leader. The follower must recover
    when the block has ended."""
    ensemble = make_faulty_ensemble({}, start=False)
    node = ensemble[1]
    disk = disks.SmallDisk(node.data, size)
    try:
        (node.data / "myid").write_text("1\n")
        ensemble.start().wait_ready()
        if ensemble.leader() is node:
            node.http.post("/v1/cluster/leadership", {"to": 3}).expect(200)
        leader = ensemble.wait_ready().leader()
        (node.folder / "snapshot").write_text("1")
        yield node, leader
        (node.folder / "snapshot").write_text("0")
        eventually_grows(node, "/back")
    finally:
        ensemble.kill()
        disk.unmount()


def log_bytes(node):
    return sum(log.stat().st_blocks * 512 for log in node.log_files())


@pytest.mark.long
def test_crashes_during_snapshots_do_not_let_the_log_fill_the_disk(make_faulty_ensemble):
    with hanging_snapshots(make_faulty_ensemble, "256m") as (node, leader):
        # A log is long at 64 MiB. From then on, the node must not join before its snapshot is done.
        with pytest.raises(AssertionError, match="is ready"):
            for _ in range(8):
                node.kill()
                for _ in range(12):
                    leader.http.put(znode("/same"), bytes(1_000_000)).expect(200, 201)
                node.start().wait_ready(8)
        assert 64 << 20 < log_bytes(node) < 96 << 20


@pytest.mark.long
def test_the_log_leaves_room_for_a_slow_snapshot(make_faulty_ensemble):
    """The other two members go on while the snapshot of this follower hangs."""
    with hanging_snapshots(make_faulty_ensemble, "512m") as (node, leader):
        for _ in range(250):
            leader.http.put(znode("/same"), bytes(1_000_000)).expect(200, 201)
        # The snapshot is due after at most 32 MiB, and 64 MiB may follow.
        assert log_bytes(node) < 150 << 20


@pytest.mark.parametrize("log_disk", ["is full of logs", "is full of other files"])
def test_a_node_with_two_disks_comes_back_when_snapshots_fit_again(make_ensemble, log_disk):
    ensemble = make_ensemble(settings={**SETTINGS, "dataLogDir": "logs"}, start=False)
    victim = ensemble[1]
    data, logs = disks.SmallDisk(victim.data, "48m"), disks.SmallDisk(victim.folder / "logs", "48m")
    try:
        (victim.data / "myid").write_text("1")
        leader = ensemble.start().wait_ready().leader()
        assert leader is not victim
        victim.http.put(znode("/large"), "x" * 500_000).expect(201)
        data.fill()
        # The answer is 409 while the node itself tries a snapshot, to make room.
        eventually(lambda: victim.http.post("/v1/snapshots").status >= 500, "a snapshot fails")
        if log_disk == "is full of other files":
            logs.fill()
        for _ in range(120):
            leader.http.put(znode("/large"), "x" * 500_000).expect(200)
        eventually(lambda: "takes no part" in victim.process.output(), "the node leaves")
        data.clear()
        if log_disk == "is full of other files":
            eventually(
                lambda: victim.process.output().count("serving HTTP") > 1,
                "the node restarts, although the disk of the log is still full",
            )
            logs.clear()
        ensemble.wait_ready().wait_equal()
    finally:
        ensemble.kill()
        data.unmount()
        logs.unmount()


def test_the_newest_log_makes_room_although_no_client_can_write(make_ensemble):
    with alone(make_ensemble, "256m") as member:
        for _ in range(14):
            member.http.put(znode("/large"), bytes(500_000)).expect(200, 201)
        member.take_snapshot()
        (log,) = member.log_files()
        member.disk.fill(leaving=1 << 20)
        eventually(lambda: not log.exists(), "the log is purged")
        eventually_grows(member, "/new")


def write_large_snapshots(member):
    for number in range(15):
        member.http.put(znode(f"/{number}"), bytes(1_000_000)).expect(201)
    for _ in range(2):
        member.http.put(znode("/small")).expect(200, 201)
        eventually(lambda: member.http.post("/v1/snapshots").status < 300, "a snapshot")


def test_the_older_snapshot_makes_room_for_writes(make_ensemble):
    with alone(make_ensemble, "128m") as member:
        write_large_snapshots(member)
        for left in 2, 1:
            member.disk.fill(leaving=1 << 20)
            eventually(
                lambda left=left: len(list(member.data.glob("*/snapshot.*"))) == left,
                f"{left} snapshots are left",
                20,
            )
            # Until then, the purge may go on, and make room after the next filling.
            eventually(
                lambda left=left: member.process.output().count("has room again") >= 3 - left,
                "the purge has ended",
                20,
            )
            eventually(lambda: "no-space" not in alarms(member), "the alarm ends", 20)


def test_a_damaged_snapshot_makes_room_for_writes(make_ensemble):
    with alone(make_ensemble, "128m") as member:
        write_large_snapshots(member)
        flip(member.snapshot_files()[-1], 5_000_000, 0)
        member.disk.fill(leaving=1 << 20)
        eventually(lambda: "emptied the damaged" in member.process.output(), "it is emptied", 20)
        eventually_grows(member, "/new")
        member.kill()
        member.start().wait_ready().http.get(znode("/new")).expect(200)


def test_old_history_makes_room_for_a_snapshot(make_ensemble):
    """Otherwise the log would take the room that another program frees later."""
    with alone(make_ensemble, "512m") as member:
        body = bytes(1_000_000)

        def overwrite(times):
            for number in range(times):
                path = znode(f"/{number % 60}")
                eventually(lambda path=path: member.http.put(path, body).status < 300, "a write")

        overwrite(200)
        eventually(lambda: member.http.post("/v1/snapshots").status < 300, "a snapshot")
        overwrite(16)
        for file in member.snapshot_files()[:-1] + member.log_files()[:-1]:
            file.unlink()
        member.http.put(znode("/last-write")).expect(201)
        eventually(
            lambda: b"/last-write" in max(member.data.glob("*history/events.*")).read_bytes(),
            "the history is written",
        )
        member.disk.fill(leaving=8 << 20)
        eventually(lambda: member.http.post("/v1/snapshots").status < 300, "the snapshot fits")
        assert "removed the history up to" in member.process.output()
        member.http.get(znode("/0")).expect(200)


def test_damaged_snapshots_make_room_for_a_leaders_state(small):
    leader, (node, _) = small.leader(), small.followers()
    for number in range(8):
        leader.http.put(znode(f"/{number}"), bytes(1_000_000)).expect(201)
    small.wait_equal()
    eventually(lambda: node.http.post("/v1/snapshots").status < 300, "a snapshot")
    node.kill()
    for file in node.snapshot_files():
        flip(file, file.stat().st_size // 2, 0)
    for file in node.log_files():
        file.unlink()
    shutil.rmtree(node.data / "aviary-history")
    node.disk.fill(leaving=6 << 20)
    assert node.start().wait_ready(60).synchronizations()[-1] == "SNAP"
    assert "the leader's state cannot be written" in node.process.output()


def test_old_history_makes_room_for_a_leaders_state(make_ensemble):
    ensemble = make_ensemble(settings=SETTINGS, start=False)
    node, body = ensemble[1], bytes(1_000_000)
    disk = disks.SmallDisk(node.data, "512m")
    try:
        (node.data / "myid").write_text("1\n")
        ensemble.start().wait_ready()
        for _ in range(100):
            node.http.put(znode("/same"), body).expect(200, 201)
        node.stop()
        leader = ensemble.leader()
        for number in range(30):
            leader.http.put(znode(f"/{number}"), body).expect(201)
        # With fewer snapshots and no old logs, only the history can make room.
        for file in node.snapshot_files()[:-1] + node.log_files()[:-2]:
            file.unlink()
        disk.fill(leaving=4 << 20)
        assert node.start().wait_ready(60).synchronizations()[-1] == "SNAP"
        assert "removed the history up to" in node.process.output()
    finally:
        ensemble.kill()
        disk.unmount()


def test_a_snapshot_without_a_leader_keeps_the_members_of_the_disk(small):
    """The disk might belong to another ensemble, which would take the members for its own."""
    node = small.leader()
    small.wait_equal()
    for member in small:
        member.stop()
    before = node.snapshot_files()
    node.disk.fill(leaving=1 << 20)
    node.start()
    eventually(lambda: node.snapshot_files()[-1] not in before, "there is a new snapshot")
    assert b"server.1=" not in node.snapshot_files()[-1].read_bytes()


def test_a_disk_that_is_full_of_long_paths_can_be_emptied(make_ensemble):
    """Each request creates 2 MB of paths, and their deletes need as much room again."""
    with alone(make_ensemble, "200m") as member:
        number, accepted_at = 0, time.monotonic()
        # Until a purge, which runs every 5 s, makes no more room.
        while time.monotonic() < accepted_at + 6:
            path = znode(f"/app/{number}/{'x' * 6_000}{'/a' * 290}") + "?parents=true"
            if member.http.put(path).expect(201, 507).status == 201:
                number, accepted_at = number + 1, time.monotonic()
            # The node checks its disk only four times a second.
            time.sleep(0.03)
        member.http.delete(znode("/app") + "?recursive=true&atomic=false").expect(200, 204)
        eventually_grows(member, "/again")


def test_files_that_a_repair_has_replaced_do_not_keep_a_disk_full(small):
    victim, leader = small.followers()[0], small.leader()
    leader.http.put(znode("/large"), b"x" * 1_000_000).expect(201)
    small.wait_equal()
    victim.stop()
    flip(victim.log_files()[-1], records(victim.log_files()[-1])[5].start + 3, 1)
    victim.start().wait_ready()
    copies = victim.data / "version-2/aviary-detached"
    assert list(copies.glob("*/log.*"))
    victim.disk.fill(leaving=1 << 20)
    eventually(lambda: not list(copies.glob("*/log.*")), "the copies are deleted")


@pytest.mark.parametrize("large", [0, 6], ids=["the copy fits", "the copy does not fit"])
def test_a_damaged_log_is_repaired_on_a_disk_with_little_room(small, large):
    victim, leader = small.followers()[0], small.leader()
    victim.stop()
    victim.config.write_text(victim.config.read_text() + "preAllocSize=65536\nsnapCount=100000\n")
    victim.start().wait_ready()
    for number in range(20):
        leader.http.put(znode(f"/small{number}")).expect(201)
    # Too little for a snapshot, which would begin a new log.
    for _ in range(large):
        leader.http.put(znode("/large"), b"x" * 200_000).expect(200, 201)
    small.wait_equal()
    victim.stop()
    log = victim.log_files()[-1]
    flip(log, records(log)[5].start + 3, 1)
    victim.disk.fill(leaving=(768 << 10) if large else (8 << 20))
    victim.start()
    eventually(lambda: "lost-data" in alarms(victim) or victim.ready(), "it has started")
    victim.disk.clear()
    small.wait_ready().wait_equal()


def test_a_lost_history_is_logged_and_is_an_alarm(make_ensemble):
    """Only the folder of the history is full. The node keeps 128 MiB of history in memory."""
    (member,) = ensemble = make_ensemble(("aviary",), start=False)
    disk = disks.SmallDisk(member.data / "aviary-history", "1m")
    try:
        ensemble.start().wait_ready()
        for _ in range(200):
            member.http.put(znode("/large"), b"x" * 1_000_000).expect(200, 201)
        eventually(lambda: "history-lost" in alarms(member), "the loss is an alarm")
        assert "the history before" in member.process.output()
    finally:
        ensemble.kill()
        disk.unmount()


def test_nodes_start_on_full_disks_after_their_history_was_deleted(small):
    small.kill()
    for member in small:
        shutil.rmtree(member.data / "aviary-history")
        member.disk.fill()
    small.start().wait_ready()
    reads_and_deletes_go_on(small[1], range(3))


def test_the_default_reserve_leaves_room_on_a_small_disk(make_ensemble):
    with alone(make_ensemble, "48m", settings={"tickTime": 400}) as member:
        member.disk.fill()
        eventually(lambda: "no-space" in alarms(member), "the alarm", 10)
        member.disk.clear()
        eventually(lambda: "no-space" not in alarms(member), "the alarm ends", 20)
        eventually_grows(member, "/again")


def test_a_disk_with_few_free_inodes_is_full(make_ensemble):
    with alone(make_ensemble, "48m,nr_inodes=1000") as member:
        member.http.put(znode("/doomed")).expect(201)
        others = member.data / "others"
        others.mkdir()
        for number in range(os.statvfs(member.data).f_favail - 50):
            (others / str(number)).touch()
        eventually(lambda: "no-space" in alarms(member), "the alarm", 10)
        refused(member, "/grown")
        member.http.delete(znode("/doomed")).expect(204)
        shutil.rmtree(others)
        eventually_grows(member, "/grown")


class SpacedLoad(Load):
    """Tries again what is refused for want of room."""

    def _create(self, client, promises, number):
        while True:
            answer = super()._create(client, promises, number)
            if answer.status != 507 or self._stop.is_set():
                return _as_unavailable(answer)
            assert answer.json["outcome"] == "not-applied"
            time.sleep(0.05)


def _as_unavailable(answer):
    if answer.status == 507:
        answer.status = 503
    return answer


def test_a_full_disk_keeps_its_logs_while_the_other_disk_is_missing(make_ensemble, tmp_path):
    disk = disks.SmallDisk(tmp_path / "logs", "48m")
    ensemble = make_ensemble(["aviary"], SETTINGS | {"dataLogDir": disk.folder}, start=False)
    node = ensemble[1]
    try:
        for number in range(3):
            node.start().wait_ready().http.put(znode(f"/{number}")).expect(201)
            node.kill()
        (node.data / "version-2").rename(tmp_path / "unmounted")
        disk.fill(leaving=1 << 20)
        node.start()
        eventually(lambda: "no-space" in alarms(node), "it notices the full disk")
        node.stop()
        shutil.rmtree(node.data / "version-2")
        (tmp_path / "unmounted").rename(node.data / "version-2")
        disk.clear()
        node.start().wait_ready()
        for number in range(3):
            node.http.get(znode(f"/{number}")).expect(200)
    finally:
        ensemble.kill()
        disk.unmount()


@pytest.mark.timing
def test_old_snapshots_make_room_for_a_leaders_state(make_ensemble):
    """If the state arrives slowly, the node already makes room before a write fails.

    The state would not fit on the disk of the log, which must not matter.
    """
    ensemble = make_ensemble(settings={**SETTINGS, "dataLogDir": "logs"}, start=False)
    node = ensemble[1]
    disk, logs = disks.SmallDisk(node.data, "200m"), disks.SmallDisk(node.folder / "logs", "40m")
    try:
        (node.data / "myid").write_text("1\n")
        leader = ensemble.start().wait_ready().leader()
        if leader is node:
            node.stop()
            leader = ensemble.leader()
            node.start().wait_ready()
        for number in range(40):
            leader.http.put(znode(f"/{number}"), bytes(1_000_000)).expect(201)
        for _ in range(3):
            leader.http.put(znode("/small")).expect(200, 201)
            ensemble.wait_equal()
            eventually(lambda: node.http.post("/v1/snapshots").status < 300, "it takes a snapshot")
        node.stop()
        disk.fill(leaving=25 << 20)
        for number in range(20):
            leader.http.put(znode(f"/{number}"), bytes(1_000_000)).expect(200)
        assert node.start().wait_ready(60).synchronizations()[-1] == "SNAP"
        assert "the leader's state cannot be written" in node.process.output()
    finally:
        ensemble.kill()
        disk.unmount()
        logs.unmount()
