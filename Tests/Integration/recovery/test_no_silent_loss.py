"""No mistake in operation gives up an acknowledged write without a person's decision."""

import shutil
import subprocess

import pytest
from harness import CANNOT, aviary
from harness.client import znode
from harness.faults.disks import why_no_mounts
from harness.load import Load
from harness.waiting import eventually

from .test_lost_folders import check, copy, nobody_leads, put_back, write


def open_session(member):
    return member.http.post("/v1/sessions").expect(201).json


@pytest.mark.parametrize("lost", ["write", "session"])
def test_a_node_is_held_for_a_single_committed_transaction(make_ensemble, tmp_path, lost):
    ensemble = make_ensemble()
    ensemble.wait_equal()
    ensemble[2].process.pause()
    copy(ensemble[2], tmp_path / "copy")
    ensemble[2].process.resume()
    ensemble[3].stop()
    eventually(lambda: ensemble[1].http.get(znode("/")).expect(200), "two go on")
    write(ensemble, "/revoked", ensemble[1]) if lost == "write" else open_session(ensemble[1])
    ensemble.stop()
    put_back(ensemble[2], tmp_path / "copy")
    ensemble.start(2, 3).wait_ready()
    held = ensemble[1].start()
    eventually(lambda: held.http.get("/v1/recovery").json["report"], "it is held")
    assert held.http.get("/v1/recovery").json["cause"] == "would-lose"
    shown = aviary.run("recovery", "-e", f"127.0.0.1:{held.seat.http}").stdout
    assert ("/revoked" if lost == "write" else "open or close sessions") in shown
    held.stop()


@pytest.mark.parametrize("deleted", ["version-2", "version-2/log.*", "version-2/snapshot.*"])
@pytest.mark.parametrize("count", [1, 3])
def test_files_that_are_deleted_under_running_nodes_are_written_again(
    make_ensemble, count, deleted
):
    ensemble = make_ensemble(["aviary"] * count)
    write(ensemble, "/before")
    with Load(list(ensemble), count=2) as load:
        eventually(lambda: load.acknowledged > 5, "clients write")
        for member in ensemble:
            subprocess.run(f"rm -r {deleted}", shell=True, cwd=member.data, check=True)
        for member in ensemble:
            eventually(
                lambda m=member: "has written its state again" in m.process.output(), "it notices"
            )
        before = load.acknowledged
        eventually(lambda: load.acknowledged > before + 5, "clients write again")
    ensemble.kill()
    check(ensemble.start(), "/before")
    load.check(ensemble[1].http)


@pytest.mark.parametrize("has_identity", [True, False])
def test_the_real_data_that_come_late_are_not_replaced(make_ensemble, tmp_path, has_identity):
    ensemble = make_ensemble(["aviary"])
    node = ensemble[1]
    write(ensemble, "/real")
    node.stop()
    folder = node.data / "version-2"
    folder.rename(tmp_path / "real")
    if not has_identity:
        (tmp_path / "real/aviary.identity").unlink()
    (node.data / "initialize").touch()
    ensemble.start().wait_ready().wait_sessions()
    write(ensemble, "/unreal")
    node.process.pause()
    folder.rename(tmp_path / "empty")
    (tmp_path / "real").rename(folder)
    node.process.resume()
    eventually(lambda: "now has other data" in node.process.output(), "it notices")
    assert not node.ready()
    ensemble.kill()
    check(ensemble.start(), "/real")


@pytest.mark.parametrize(
    ("line", "meant"), [("datadir", "dataDir"), ("enforce.auth.enable", "enforce.auth.enabled")]
)
def test_a_misspelt_key_keeps_the_node_from_starting(tmp_path, line, meant):
    file = tmp_path / "aviary.cfg"
    file.write_text(f"admin.serverPort=8080\n{line}=true\n")
    for command in (("config", "check", file), ("serve", "--config", file)):
        ended = aviary.run(*command, cwd=tmp_path)
        assert ended.returncode == 1
        assert f"{file}:2" in ended.stderr and f"did you mean {meant}?" in ended.stderr


def test_the_only_voter_waits_beside_its_backups(make_ensemble, tmp_path):
    (tmp_path / "backups").mkdir()
    settings = {"backup.directory": tmp_path / "backups", "backup.interval": "1s"}
    ensemble = make_ensemble(["aviary"], settings)
    node = ensemble[1]
    write(ensemble, "/kept")
    eventually(lambda: "backed up the state" in node.process.output(), "there is a backup")
    node.stop()
    shutil.rmtree(node.data / "version-2")
    node.start()
    eventually(lambda: "has backups" in node.process.output(), "it waits")
    assert not (node.data / "version-2").exists()
    node.stop()
    (node.data / "initialize").touch()
    node.start().wait_ready().http.get(znode("/kept")).expect(404)


def test_the_only_voter_waits_beside_its_history(make_ensemble):
    ensemble = make_ensemble(["aviary"])
    node = ensemble[1]
    write(ensemble, "/kept")
    node.stop()
    (node.data / "version-2").rename(node.data / "moved")
    node.start()
    eventually(lambda: "has their history" in node.process.output(), "it waits")
    node.stop()
    (node.data / "moved").rename(node.data / "version-2")
    assert node.start().wait_ready().http.get("/v1/history?path=/kept").json["transactions"]


def test_the_only_voter_waits_for_its_observers(make_ensemble):
    ensemble = make_ensemble(["aviary"] * 2, observers=[2])
    voter, observer = ensemble
    write(ensemble, "/kept")
    ensemble.wait_equal()
    voter.stop()
    for folder in ("version-2", "aviary-history"):
        shutil.rmtree(voter.data / folder)
    voter.start()
    nobody_leads(ensemble, 1, seconds=2)
    observer.http.get(znode("/kept", consistency="local")).expect(200)
    voter.stop()
    (voter.data / "initialize").touch()
    voter.start().wait_ready()
    eventually(lambda: observer.http.get("/v1/recovery").json["report"], "the observer is held")
    observer.stop()


@pytest.mark.parametrize("observers", [[], [2]])
def test_a_member_with_only_its_own_line_does_not_start(make_ensemble, observers):
    ensemble = make_ensemble(["aviary"] * 2, observers=observers)
    write(ensemble, "/kept")
    ensemble.wait_equal()
    ensemble.stop()
    member = ensemble[2]
    member.write_config([member.seat.server_line(False).replace(":observer", "")])
    for command in (("config", "check", member.config), ("serve", "--config", member.config)):
        ended = aviary.run(*command)
        assert ended.returncode == 1 and "the data belong to an ensemble" in ended.stderr
    (member.data / "initialize").touch()
    for _ in range(2):
        member.start().wait_ready().http.get(znode("/kept")).expect(200)
        member.stop()


@pytest.mark.parametrize("without_disk", [True, False])
def test_an_earlier_disk_does_not_vote(make_ensemble, tmp_path, without_disk):
    ensemble = make_ensemble()
    write(ensemble, "/before")
    ensemble.wait_equal()
    ensemble[2].stop()
    copy(ensemble[2], tmp_path / "disk")
    if without_disk:
        shutil.rmtree(ensemble[2].data / "version-2")

    def record():
        return ensemble[3].http.get(znode("/aviary/members/2")).expect(200).json["text"]

    earlier = eventually(record, "two go on")
    ensemble[2].start().wait_ready()
    eventually(lambda: record() != earlier, "the others know its new disk")
    ensemble[3].stop()
    eventually(lambda: ensemble[1].http.put(znode("/late"), "/late").expect(200, 201), "two go on")
    ensemble.stop()
    put_back(ensemble[2], tmp_path / "disk")
    ensemble.start(2, 3)
    eventually(
        lambda: "server 2 has an earlier disk" in ensemble[3].process.output(), "it is found"
    )
    nobody_leads(ensemble, 3, seconds=2)
    check(ensemble.start(1), "/before", "/late")


def test_a_restore_of_the_files_ends_all_sessions(make_ensemble, tmp_path):
    node = make_ensemble(["aviary"])[1]
    session = open_session(node)
    headers = {"Aviary_Session": session["token"]}
    node.http.post("/v1/locks/before", **headers).expect(200, 201)
    node.stop()
    restored = aviary.run("data", "restore", node.data, "--output", tmp_path / "restored")
    assert restored.returncode == 0, restored.stderr
    put_back(node, tmp_path / "restored")
    node.start().wait_ready()
    node.http.post(f"/v1/sessions/{session['id']}/keepalive", **headers).expect(410)
    assert node.http.get("/v1/children/before").expect(200).json["children"] == []


def test_a_file_system_without_a_size_is_not_full(make_ensemble, tmp_path):
    if reason := why_no_mounts():
        pytest.skip(f"{CANNOT} mount: {reason}")
    folder = tmp_path / "ramfs"
    folder.mkdir()
    subprocess.run(["mount", "-t", "ramfs", "ramfs", folder], check=True)
    try:
        (folder / "backups").mkdir()
        settings = {
            "dataLogDir": folder,
            "backup.directory": folder / "backups",
            "backup.interval": "1s",
            "preAllocSize": 1024,
        }
        ensemble = make_ensemble(["aviary"], settings)
        write(ensemble, "/kept")
        eventually(lambda: len(list(folder.glob("backups/*snapshot*"))) > 1, "there is a backup")
        ensemble.stop()
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True)


def test_ordinary_restarts_accuse_no_member_of_an_earlier_disk(make_ensemble):
    def record():
        return leader.http.get(znode(f"/aviary/members/{first.id}")).expect(200).json["text"]

    ensemble = make_ensemble()
    leader, (first, second) = ensemble.leader(), ensemble.followers()
    earlier = record()
    first.stop()
    write(ensemble, "/missed", leader)
    first.start().wait_ready()
    eventually(lambda: record() != earlier, "it has a new mark")
    # It gets the last vote of the first one, which is older than that mark.
    second.stop()
    second.start().wait_ready()
    assert "earlier disk" not in second.process.output()
