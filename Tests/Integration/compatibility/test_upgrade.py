"""What an earlier version has written is read, and its members are replaced one by one."""

import os
import shutil

import pytest
from harness.access import bearer
from harness.aviary import AviaryMember, binary
from harness.client import znode
from harness.earlier import DOCUMENT, EPHEMERAL, LARGE, LARGE_VALUE, SOMEBODY, TOP, read, runs, unpack
from harness.ensemble import Seat
from harness.load import Load
from harness.waiting import eventually

VERSIONS = ["b223883", "2af00509", "4cecbe40", "e01a2121", "38845cf0", "146a9b74", "7995897a", "97195da0", "635a8de6"]

# The history of these folders gets older with every day.
SETTINGS = {"history.retention.time": "9000d"}
TEXTS = f"{DOCUMENT}?values=text"


@pytest.fixture(params=VERSIONS)
def earlier(request, tmp_path):
    """The folder with the data, and what it must say."""
    folder = tmp_path / "earlier"
    return folder, unpack(request.param, folder)


def take_over(member, data):
    shutil.copytree(data, member.data, dirs_exist_ok=True)


def known(answer, recorded):
    """The answer without the members that later versions have added."""
    if isinstance(answer, dict) and isinstance(recorded, dict):
        return {name: known(answer[name], recorded[name]) for name in recorded if name in answer}
    if isinstance(answer, list) and isinstance(recorded, list) and len(answer) == len(recorded):
        return list(map(known, answer, recorded))
    return answer


def check(http, expected):
    """Everything is there, and goes on from there."""
    assert known(read(http), expected["answers"]) == expected["answers"]
    for target, answer in expected.get("others", {}).items():
        # Before 0.9, the default was the view `text`.
        now = http.get(TEXTS if target == DOCUMENT else target).expect(200).json
        assert known(now, answer) == answer, target
    if document := expected.get("document"):
        assert http.get(TEXTS).expect(200).etag == document["tag"]
        http.post("/v1/undo", {"zxid": document["patch"]}).expect(200)
        assert http.get(TEXTS).json == document["before"]
        assert http.get(znode(LARGE, raw=True)).body == LARGE_VALUE
    token = expected["session"]["token"]
    http.put(znode(EPHEMERAL, mode="ephemeral"), "y", Aviary_Session=token).expect(200)
    created = http.post(znode(TOP, name="number-", sequential=True)).expect(201)
    numbered = [path for path in expected["answers"] if path.startswith(znode(f"{TOP}/number-"))]
    assert len(numbered) == 3 and znode(created.json["path"]) > max(numbered)
    http.put(znode(f"{TOP}/guarded"), "y").problem(401, "unauthenticated")
    http.put(znode(f"{TOP}/guarded"), "y", Authorization=SOMEBODY).expect(200)
    http.delete(f"/v1/sessions/{expected['session']['id']}", Aviary_Session=token).expect(204)
    http.get(znode(EPHEMERAL)).problem(404, "no-node")


@pytest.mark.parametrize("number", [1, 2, 3])
def test_a_folder_is_read_alone(earlier, tmp_path, number):
    folder, expected = earlier
    settings = SETTINGS | expected.get("settings", {})
    member = AviaryMember(Seat.take(number), tmp_path / "alone", [], settings)
    take_over(member, folder / str(number))
    # With this file, a member refuses to start without the others.
    (member.data / "version-2/aviary.voters").unlink(missing_ok=True)
    try:
        check(member.start().wait_ready().http, expected)
    finally:
        member.kill()


def test_an_ensemble_goes_on(earlier, make_ensemble):
    folder, expected = earlier
    ensemble = make_ensemble(settings=SETTINGS | expected.get("settings", {}), start=False)
    for member in ensemble:
        take_over(member, folder / str(member.id))
    ensemble.start().wait_ready()
    for member in ensemble:
        assert known(read(member.http), expected["answers"]) == expected["answers"]
        assert "SNAP" not in member.synchronizations()
        assert member.http.get("/v1/recovery").expect(200).json["state"] == "healthy"
    check(ensemble.followers()[0].http, expected)
    ensemble.wait_equal()


@pytest.mark.old_binary
def test_members_are_replaced_one_by_one_under_load(make_ensemble):
    executable = os.environ["AVIARY_OLD_BINARY"]
    ensemble = make_ensemble(settings={"cluster.silenceLimit": None}, start=False)
    for member in ensemble:
        runs(member, executable)
    ensemble.start().wait_ready()
    with Load(ensemble, timeout=5) as load:
        eventually(lambda: load.acknowledged > 500, "the load runs")
        for member in [*ensemble.followers(), ensemble.leader()]:
            member.stop()
            runs(member, binary())
            member.start()
            ensemble.wait_ready()
            before = load.acknowledged
            eventually(lambda before=before: load.acknowledged > before + 500, "writes go on")
    latest = ensemble.leader().http.put(znode("/mark")).expect(201).json["zxid"]
    for member in ensemble:
        load.check(member.http, min_zxid=latest)
        assert "SNAP" not in member.synchronizations()
        assert "held: " not in member.process.output()
    ensemble.wait_equal()


@pytest.mark.old_binary
def test_an_old_member_takes_part_in_writes_with_authors(make_ensemble):
    token = "the-token-of-the-administrator-0123"
    ensemble = make_ensemble(settings={"cluster.silenceLimit": None, "http.token": token}, start=False)
    old = ensemble[1]
    for member in ensemble:
        runs(member, os.environ["AVIARY_OLD_BINARY"])
    ensemble.start().wait_ready().wait_equal()
    for member in (ensemble[2], ensemble[3]):
        member.stop()
        runs(member, binary())
        member.start()
        ensemble.wait_ready()
    if ensemble.leader() is old:
        old.stop()
        ensemble.leader()
        old.start().wait_ready()
    first = ensemble.leader().http.put(znode("/a"), "1", **bearer(token)).expect(201).json["zxid"]
    ensemble.leader().http.put(znode("/a"), "2", **bearer(token)).expect(200)

    def authors(member):
        lines = member.http.get("/v1/history?path=/a", **bearer(token)).expect(200).json["transactions"]
        return [line["author"] for line in lines]

    assert authors(ensemble.leader()) == ["admin-token"] * 2
    earlier = znode("/a", at=first, raw=True)
    # It reads them from its log, and then gets their history from the others.
    for lost in [[], ["version-2", "aviary-history"]]:
        ensemble.wait_equal()
        old.kill()
        for name in lost:
            shutil.rmtree(old.data / name)
        old.start().wait_ready()
        eventually(lambda: old.http.get(earlier, **bearer(token)).text == "1", "it has the history")
        assert authors(old) == ["admin-token"] * 2
