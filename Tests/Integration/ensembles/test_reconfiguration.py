"""The members and the leader change while the ensemble runs (docs/appendices/by-hand.md)."""

import contextlib
import json
import shutil
import socket
import time

import pytest
from harness import aviary
from harness.client import znode
from harness.ensemble import Seat
from harness.faults import disk
from harness.joining import (
    CHANGEABLE,
    MEMBERS,
    StrictLoad,
    join,
    join_arguments,
    members_command,
    newcomer,
    roles,
    voters,
)
from harness.waiting import eventually
from harness.zookeeper import JavaServer

LEADERSHIP = "/v1/cluster/leadership"


@pytest.fixture
def three(make_ensemble):
    return make_ensemble(settings=CHANGEABLE).wait_sessions()


def _body(seat, **more):
    ports = {"quorumPort": seat.quorum, "electionPort": seat.election}
    return {"id": seat.id, "host": "127.0.0.1", **ports, **more}


def _patch(member, number, body):
    return member.http.request("PATCH", f"{MEMBERS}/{number}", json.dumps(body))


def _restore(ensemble, source, output, lacking=()):
    """Starts the members 1 to 3 with restored data, without the files in `lacking`."""
    ended = aviary.run("data", "restore", source, "--output", output)
    assert ended.returncode == 0, ended.stderr
    for name in lacking:
        (output / "version-2" / name).unlink()
    for number in (1, 2, 3):
        shutil.rmtree(ensemble[number].data / "version-2", ignore_errors=True)
        shutil.copytree(output / "version-2", ensemble[number].data / "version-2")
    ensemble.start(1, 2, 3).wait_ready()


def _shown(member):
    return {server["id"]: server["role"] for server in member.cluster()["members"]}


class TestUnderLoad:
    def test_from_one_to_three_to_five_and_back_no_request_fails(self, make_ensemble):
        ensemble = make_ensemble(["aviary"], CHANGEABLE).wait_sessions()
        with StrictLoad([ensemble[1]], attempts=1) as load:
            for number in (2, 3, 4, 5):
                load.members += [join(newcomer(ensemble, number), ensemble[number - 1])]
                load.progress()
                assert voters(ensemble[1]) == set(range(1, number + 1))
            eventually(lambda: ensemble[5].cluster()["failureTolerance"] == 2, "two may fail")
            # The leader goes each time, which is the harder case.
            while len(load.members) > 1:
                leader = ensemble.leader()
                members_command(load.members[0], "remove", leader.id)
                load.leave(leader)
                leader.stop()
                load.progress()
        (last,) = load.members
        load.check(last)
        assert voters(last) == {last.id}
        eventually(lambda: _shown(last) == {last.id: "leader"}, "the others are forgotten")
        last.kill()
        last.start().wait_ready()
        load.check(last)

    @pytest.mark.parametrize("is_dead", [True, False], ids=["dead", "running"])
    def test_each_of_three_machines_is_replaced(self, three, is_dead):
        """A request may be repeated once, because its node may die."""
        with StrictLoad(three, attempts=2 if is_dead else 1) as load:
            for old, new in ((1, 4), (2, 5), (3, 6)):
                other = three[old + 1]
                # Of all machines, the leader is the hardest to lose.
                members_command(other, "lead", old)
                if is_dead:
                    three[old].kill()
                    load.leave(three[old])
                join(newcomer(three, new), other, "--observer")
                members_command(other, "replace", old, new)
                load.leave(three[old])
                three[old].kill()
                load.members += [three[new]]
                load.progress()
        print(f"{sum(load.written)} writes, {load.repeated} requests repeated")
        assert roles(three[4]) == dict.fromkeys((4, 5, 6), "participant")
        three.kill()
        three.start(4, 5, 6).wait_ready()
        for number in (4, 5, 6):
            load.check(three[number])

    @pytest.mark.parametrize("settings", [{}, CHANGEABLE], ids=["static", "changeable"])
    def test_the_leadership_goes_round_and_no_request_fails(self, make_ensemble, settings):
        ensemble = make_ensemble(["aviary"] * 4, settings, observers=[4]).wait_sessions()
        with StrictLoad(ensemble, attempts=1) as load:
            for turn in range(12):
                successor = turn % 3 + 1
                answer = ensemble[turn % 4 + 1].http.post(LEADERSHIP, {"to": successor})
                assert answer.expect(200).json["leader"] == successor
                assert ensemble.leader().id == successor
                load.progress()
        load.check(ensemble[4])


class TestRefusals:
    def test_static_members_are_listed_but_do_not_change(self, make_ensemble):
        node = make_ensemble()[1]
        listed = node.http.get(MEMBERS).expect(200).json
        assert (listed["version"], listed["changeable"]) == ("0" * 16, False)
        assert [server["id"] for server in listed["members"]] == [1, 2, 3]
        node.http.delete(f"{MEMBERS}/3").problem(409, "static-members", outcome="not-applied")

    def test_no_change_while_one_member_would_ignore_it(self, three):
        follower, leader = three.followers()[0], three.leader()
        follower.stop()
        follower.configure({"reconfigEnabled": None})
        follower.start().wait_ready()
        leader.http.post(MEMBERS, _body(Seat.take(4))).problem(409, "static-members")
        follower.stop()
        leader.http.post(MEMBERS, _body(Seat.take(4))).expect(201)
        follower.start()
        eventually(lambda: "needs reconfigEnabled" in leader.process.output(), "it is refused")
        assert not follower.ready()

    def test_a_change_that_would_lose_the_quorum(self, three):
        leader, (dead, alive) = three.leader(), three.followers()
        dead.kill()
        eventually(lambda: _shown(leader)[dead.id] == "down", "it is down")
        for answer in (
            alive.http.delete(f"{MEMBERS}/{alive.id}"),
            alive.http.delete(f"{MEMBERS}/{leader.id}"),
            _patch(alive, alive.id, {"role": "observer"}),
            _patch(leader, alive.id, {"quorumPort": Seat.take(9).quorum}),
            alive.http.post(MEMBERS, _body(Seat.take(4), role="participant")),
        ):
            answer.problem(409, "would-lose-quorum", outcome="not-applied")
        alive.http.post(LEADERSHIP, {"to": dead.id}).problem(409, "cannot-lead")
        alive.http.delete(f"{MEMBERS}/{dead.id}").expect(200)
        assert voters(leader) == {leader.id, alive.id}

    def test_an_observer_that_does_not_run_neither_votes_nor_leads(self, three):
        three[1].http.post(MEMBERS, _body(Seat.take(4))).expect(201)
        _patch(three[1], 4, {"role": "participant"}).problem(409, "would-lose-quorum")
        _patch(three[1], 4, {"replaces": 3}).problem(409, "would-lose-quorum")
        _patch(three[1], 3, {"replaces": 4}).problem(409, "bad-members")
        three[1].http.post(LEADERSHIP, {"to": 4}).problem(409, "cannot-lead")
        three[1].http.post(LEADERSHIP, {"to": 5}).problem(404, "no-member")

    def test_conditions_and_mistakes(self, three):
        http, seat = three.followers()[0].http, Seat.take(4)
        before = http.get(MEMBERS).headers["ETag"]
        added = http.post(MEMBERS, _body(seat), If_Match=before).expect(201)
        assert added.json["version"] == added.zxid
        http.get(MEMBERS, If_None_Match=added.headers["ETag"]).expect(304)
        config = http.get(znode("/zookeeper/config")).json
        assert (config["text"], config["stat"]["mzxid"]) == (added.json["text"], added.zxid)
        http.delete(f"{MEMBERS}/4", If_Match=before).problem(412, "precondition-failed")
        http.post(MEMBERS, _body(seat)).problem(409, "member-exists")
        http.post(MEMBERS, _body(seat, id=5)).problem(409, "bad-members")
        http.post(MEMBERS, {"id": 5, "host": "elsewhere"}).problem(409, "bad-members")
        for number in ("9", "x", "99999999999999999999"):
            http.delete(f"{MEMBERS}/{number}").problem(404, "no-member")
        for wrong in ({"id": 255}, {"host": "a,server.9=b"}, {"role": "king"}, {"quorumPort": 0}):
            http.post(MEMBERS, _body(seat, **{"id": 5, **wrong})).problem(400, "bad-request")
        _patch(three[1], 4, {"electionPort": seat.quorum}).problem(409, "bad-members")
        http.delete(f"{MEMBERS}/4", If_Match=added.headers["ETag"]).expect(200)

    def test_the_last_voter_stays(self, make_ensemble):
        node = make_ensemble(["aviary"], CHANGEABLE)[1]
        node.http.delete(f"{MEMBERS}/1").problem(409, "bad-members")

    def test_a_join_that_cannot_start_changes_nothing(self, three):
        member = newcomer(three, 4, {"http.address": "192.0.2.1"})
        ended = aviary.run(*join_arguments(member, three[1]))
        assert ended.returncode == 1 and "http.tls.certificate" in ended.stderr
        member = newcomer(three, 4)
        taken = f"127.0.0.1:{three[2].seat.quorum}:{three[2].seat.election}"
        ended = aviary.run(*join_arguments(member, three[1])[:-1], taken)
        assert ended.returncode == 1 and "--myid 2 if this node is that member" in ended.stderr
        assert roles(three[1]).keys() == {1, 2, 3}


class TestRestarts:
    def test_a_member_that_knows_none_of_the_present_members_learns_them(self, three):
        three[1].kill()
        for old, new in ((2, 4), (3, 5)):
            join(newcomer(three, new), three[old])
            members_command(three[new], "remove", old)
        three[2].stop()
        three[3].stop()
        three[1].start().wait_ready()
        assert voters(three[1]) == {1, 4, 5}
        three[4].kill()
        three[1].http.put(znode("/after")).expect(201)

    def test_a_member_that_missed_a_change_calls_back_a_new_member(self, three):
        """Of two members, the one with the higher number opens the connection."""
        three[3].kill()
        join(newcomer(three, 0), three[1], "--observer", "--myid", 0)
        members_command(three[0], "replace", 1, 0)
        three[1].kill()
        three[2].kill()
        three[3].start().wait_ready()
        assert voters(three[3]) == {0, 2, 3}

    def test_the_first_node_does_not_begin_anew_when_its_data_are_gone(self, make_ensemble):
        """Its configuration still lists only itself."""
        ensemble = make_ensemble(["aviary"], CHANGEABLE)
        for number in (2, 3):
            join(newcomer(ensemble, number), ensemble[1])
        ensemble[1].http.put(znode("/kept")).expect(201)
        ensemble[1].stop()
        shutil.rmtree(ensemble[1].data / "version-2")
        ensemble[1].start().wait_ready()
        ensemble[1].http.get(znode("/kept", consistency="linearizable")).expect(200)

    def test_a_removed_member_can_join_again(self, three):
        member = join(newcomer(three, 4), three[1])
        members_command(member, "remove", 4)
        member.stop()
        assert voters(member.start().wait_ready()) == {1, 2, 3}
        member.stop()
        member.process.log.write_text("")
        join(member, three[1])
        assert voters(member) == {1, 2, 3, 4}

    def test_a_member_gets_a_new_address(self, three):
        member, seat = three.leader(), Seat.take(9)
        _patch(member, member.id, {"quorumPort": seat.quorum}).problem(409, "bad-members")
        _patch(three.followers()[0], member.id, {"quorumPort": seat.quorum}).expect(200)
        assert member.process.wait(30) == 1
        ended = aviary.run("serve", "--config", member.config)
        assert ended.returncode == 1 and f"correct its line server.{member.id}" in ended.stderr
        text = member.config.read_text()
        member.config.write_text(text.replace(f":{member.seat.quorum}:", f":{seat.quorum}:"))
        member.start().wait_ready()
        members_command(member, "lead", member.id)
        member.http.put(znode("/after")).expect(201)

    @pytest.mark.parametrize("is_dead", [True, False], ids=["dead", "running"])
    def test_a_removed_machine_does_not_count_for_the_one_that_has_its_number(self, three, is_dead):
        old = three[3]
        try:
            if is_dead:
                old.kill()
            members_command(three[1], "remove", 3)
            if not is_dead:
                eventually(lambda: "Node 3 was removed" in str(three[1].cluster()), "it is shown")
            join(newcomer(three, 3), three[1], "--myid", 3)
            if is_dead:
                old.start()
            assert old.process.wait(30) == 1
        finally:
            old.kill()
        assert "leave it stopped if another machine has replaced it" in old.process.output()
        three[1].kill()
        three[3].http.put(znode("/after")).expect(201)

    def test_a_replaced_machine_without_lines_does_not_take_the_line_of_its_successor(self, three):
        old = join(newcomer(three, 4, {"quorumListenOnAllIPs": "true", "quorum.insecure": "true"}), three[1])
        old.kill()
        members_command(three[1], "remove", 4)
        join(newcomer(three, 4), three[1], "--myid", 4).stop()
        for _ in range(2):
            assert old.start().process.wait(30) == 1
            assert "another machine has replaced it" in old.process.tail(1)

    def test_a_member_gets_a_new_address_while_it_is_down(self, three):
        member, seat = three[3], Seat.take(9)
        members_command(member, "add", 4, "127.0.0.1:1:2")
        member.stop()
        _patch(three[1], 3, {"electionPort": seat.election}).expect(200)
        text = member.config.read_text()
        member.config.write_text(text.replace(f":{member.seat.election}:", f":{seat.election}:"))
        member.start().wait_ready()

    def test_a_change_of_address_is_taken_back(self, three):
        member = three.followers()[0]
        leader = three.leader()
        _patch(leader, member.id, {"quorumPort": Seat.take(9).quorum}).expect(200)
        assert member.process.wait(30) == 1
        assert "delete aviary.members" in member.process.tail(1)
        _patch(leader, member.id, {"quorumPort": member.seat.quorum}).expect(200)
        (member.data / "aviary.members").unlink()
        member.start().wait_ready()

    def test_the_only_voter_gets_a_new_address(self, make_ensemble):
        ensemble = make_ensemble(["aviary"], CHANGEABLE)
        only = ensemble[1]
        join(newcomer(ensemble, 2), only)
        members_command(only, "remove", 2)
        ensemble.stop()
        only.config.write_text(only.config.read_text().replace("1=127.0.0.1", "1=127.0.0.2"))
        only.start().wait_ready().stop()
        _patch(only.start().wait_ready(), 1, {"host": "127.0.0.2"}).expect(200)
        assert voters(join(newcomer(ensemble, 3), only.wait_ready(), "--myid", 3)) == {1, 3}

    @pytest.mark.parametrize("options", [["--observer"], []], ids=["observer", "one of two"])
    def test_a_member_that_has_lost_its_members_does_not_start_alone(self, make_ensemble, options):
        ensemble = make_ensemble(["aviary"], CHANGEABLE)
        member = join(newcomer(ensemble, 2), ensemble[1], *options)
        member.stop()
        (member.data / "aviary.members").unlink()
        ended = aviary.run("serve", "--config", member.config)
        assert ended.returncode == 1 and "belong to an ensemble" in ended.stderr

    def test_a_node_that_was_always_the_only_voter_can_be_standalone_again(self, make_ensemble):
        member = make_ensemble(["aviary"], CHANGEABLE)[1]
        members_command(member, "add", 2, "127.0.0.1:1:2")
        members_command(member, "remove", 2)
        member.stop()
        member._settings = {}
        member.write_config([])
        (member.data / "aviary.members").unlink()
        member.start().wait_ready().http.put(znode("/alone")).expect(201)

    def test_the_only_voter_does_not_begin_again_without_its_data(self, make_ensemble):
        ensemble = make_ensemble(["aviary"], CHANGEABLE)
        join(newcomer(ensemble, 2), ensemble[1], "--observer")
        ensemble[1].stop()
        shutil.rmtree(ensemble[1].data / "version-2")
        for _ in range(2):
            ended = aviary.run("serve", "--config", ensemble[1].config)
            assert ended.returncode == 1 and "the only voter, and has no data" in ended.stderr

    def test_a_leader_that_fails_during_its_removal_can_finish_it(self, make_ensemble):
        ensemble = make_ensemble(["aviary"], CHANGEABLE)
        leader = join(newcomer(ensemble, 2), ensemble[1])
        members_command(ensemble[1], "lead", 2)
        leader.http.put(znode("/kept")).expect(201)
        saved = leader.data / "aviary.members"
        before = saved.stat().st_ino
        with socket.create_connection(("127.0.0.1", leader.seat.http)) as request:
            request.sendall(f"DELETE {MEMBERS}/2 HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
            # The leader saves the members just before it sends the COMMIT.
            deadline = time.monotonic() + 30
            while saved.stat().st_ino == before:
                assert time.monotonic() < deadline
            leader.kill()
        leader.start().wait_ready()
        ensemble[1].wait_ready().http.get(znode("/kept")).expect(200)

    def test_a_joined_member_starts_although_it_died_during_a_repair(self, three, make_ensemble):
        other = make_ensemble(["aviary"] * 4).wait_sessions()
        other.stop()
        member = join(newcomer(three, 4), three[1])
        member.stop()
        shutil.rmtree(member.data / "version-2")
        shutil.copytree(other[4].data / "version-2", member.data / "version-2")
        member.start()

        def report():
            with contextlib.suppress(OSError), member.client() as http:
                return http.get("/v1/recovery/report").headers.get("ETag")

        tag = eventually(report, "it is held")
        for number in (1, 2, 3):
            three[number].process.pause()
        member.http.put("/v1/recovery/flag", If_Match=tag).expect(202)
        member.kill()
        for number in (1, 2, 3):
            three[number].process.resume()
        assert voters(member.start().wait_ready()) == {1, 2, 3, 4}

    def test_an_observer_joins_with_peer_type(self, three):
        member = join(newcomer(three, 4, {"peerType": "observer"}), three[1], "--observer")
        member.stop()
        assert roles(member.start().wait_ready())[4] == "observer"

    def test_a_removed_member_keeps_its_number_while_it_runs_and_its_origin_no_longer(self, three):
        origin = {"Origin": f"http://127.0.0.1:{three[3].seat.http}"}
        eventually(lambda: three[1].http.put(znode("/a"), **origin).status < 300, "it is trusted")
        members_command(three[1], "remove", 3)
        join(newcomer(three, 4), three[1])
        assert voters(three[3]) == {1, 2, 4}
        three[3].stop()
        eventually(lambda: three[1].http.put(znode("/a"), **origin).status == 403, "it is not")

    def test_a_join_is_repeated_although_the_quorum_needs_the_node(self, make_ensemble):
        ensemble = make_ensemble(["aviary"], CHANGEABLE)
        member = join(newcomer(ensemble, 2), ensemble[1])
        member.stop()
        join(member, ensemble[1]).http.put(znode("/after")).expect(201)

    @pytest.mark.parametrize("is_used", [False, True], ids=["unused", "used"])
    def test_a_node_that_ran_alone_joins_unless_it_has_znodes(self, three, is_used):
        member = newcomer(three, 4).start().wait_ready()
        assert "another process" in aviary.run(*join_arguments(member, three[1])).stderr
        if is_used:
            member.http.put(znode("/own")).expect(201)
        member.stop()
        if not is_used:
            assert voters(join(member, three[1])) == {1, 2, 3, 4}
            return
        assert "ran alone" in aviary.run(*join_arguments(member, three[1])).stderr
        assert roles(three[1]).keys() == {1, 2, 3}
        member.start().wait_ready().http.get(znode("/own")).expect(200)

    def test_a_member_does_not_join_another_ensemble_with_its_data(self, three, make_ensemble):
        other = make_ensemble(settings=CHANGEABLE | {"cluster.id": "other"}).wait_sessions()
        member = join(newcomer(three, 4), three[1])
        member.stop()
        for key in [], ["--cluster-id", "other"]:
            refusal = aviary.run(*join_arguments(member, other[1]), *key).stderr
            assert "has data of the ensemble" in refusal
        assert roles(other[1]).keys() == {1, 2, 3}
        assert voters(join(member, three[1])) == {1, 2, 3, 4}

    @pytest.mark.parametrize("data", ["damaged", "of ZooKeeper"])
    def test_nor_with_unusual_data(self, three, make_ensemble, data):
        other = make_ensemble(settings=CHANGEABLE).wait_sessions()
        member = join(newcomer(three, 4), three[1])
        for value in "rotten", "later":
            member.http.put(znode("/a"), value).expect(200, 201)
        member.stop()
        folder = member.data / "version-2"
        if data == "damaged":
            for log in folder.glob("log.*"):
                if (offset := log.read_bytes().find(b"rotten")) >= 0:
                    disk.flip(log, offset, 0)
        else:
            for file in folder.glob("aviary.*"):
                file.unlink()
        assert "has data of the ensemble" in aviary.run(*join_arguments(member, other[1])).stderr
        assert voters(join(member, three[1])) == {1, 2, 3, 4}

    def test_a_member_may_join_without_the_cluster_id_but_not_with_another(self, make_ensemble):
        three = make_ensemble(settings=CHANGEABLE | {"cluster.id": "one"}).wait_sessions()
        member = newcomer(three, 4)
        refusal = aviary.run(*join_arguments(member, three[1]), "--cluster-id", "two").stderr
        assert "has the cluster.id one" in refusal
        join(member, three[1])
        member.stop()
        assert voters(join(member, three[1])) == {1, 2, 3, 4}

    def test_a_joined_node_follows_a_new_ensemble_after_the_flag(self, three):
        observer = join(newcomer(three, 4), three[1], "--observer")
        three.kill()
        for number in 1, 2, 3:
            shutil.rmtree(three[number].data / "version-2")
            (three[number].data / "aviary.members").unlink(missing_ok=True)
        three.start(1, 2, 3).wait_ready()
        observer.start()
        eventually(lambda: observer.http.get("/v1/recovery").json["report"], "it is held")
        tag = observer.http.get("/v1/recovery/report").expect(200).etag
        observer.http.put("/v1/recovery/flag", b"", If_Match=tag).expect(202)
        eventually(lambda: "refuses this server" in observer.process.output(), "it is no member")
        three[1].http.post(MEMBERS, _body(observer.seat)).expect(201)
        observer.wait_ready()

    def test_a_replaced_machine_does_not_keep_a_follower_from_its_leader(self, three, tmp_path):
        three.stop()
        old, seat = three[3], Seat.take(3)
        lines = [member.seat.server_line(False) for member in (three[1], three[2])]
        lines.append(seat.server_line(False))
        three.members[3] = aviary.AviaryMember(seat, three.folder / "3-new", lines, CHANGEABLE)
        for member in three:
            member.write_config(lines)
        _restore(three, three[1].data, tmp_path / "restored")
        members_command(three[1], "lead", 3)
        old.start()
        eventually(lambda: "held:" in old.process.output(), "the old machine is held")
        looked = three[1].process.output().count("electing,")
        three[1].process.pause()
        eventually(lambda: "closing learner" in three[3].process.output(), "it is dropped", 60)
        three[1].process.resume()
        eventually(lambda: three[1].process.output().count("electing,") > looked, "it looks")
        three[1].wait_ready()
        old.stop()

    def test_restored_data_have_the_members_of_the_configuration(self, three, tmp_path):
        join(newcomer(three, 4), three[1])
        members_command(three[1], "remove", 3)
        three[1].http.put(znode("/kept")).expect(201)
        three.stop()
        _restore(three, three[1].data, tmp_path / "restored")
        assert roles(three[3]) == dict.fromkeys((1, 2, 3), "participant")
        three[3].http.get(znode("/kept")).expect(200)
        # These members would replace later changes of the lines.
        assert not any((three[number].data / "aviary.members").exists() for number in (1, 2, 3))
        three[3].http.delete(f"{MEMBERS}/2").expect(200)

    def test_restored_data_do_not_start_without_lines(self, make_ensemble, tmp_path):
        ensemble = make_ensemble(["aviary"], CHANGEABLE)
        member = join(newcomer(ensemble, 2, CHANGEABLE), ensemble[1])
        ensemble.kill()
        assert aviary.run("data", "restore", member.data, "--output", tmp_path / "new").stdout
        shutil.rmtree(member.data / "version-2")
        shutil.copytree(tmp_path / "new" / "version-2", member.data / "version-2")
        for _ in range(2):
            ended = aviary.run("serve", "--config", member.config)
            assert ended.returncode == 1 and "need the lines server.N" in ended.stderr

    def test_members_without_lines_do_not_bring_back_those_from_before_a_restore(
        self, three, tmp_path
    ):
        for old, new in (2, 4), (3, 5):
            join(newcomer(three, new, CHANGEABLE), three[1], "--observer")
            members_command(three[1], "replace", old, new)
            three[old].stop()
        three.kill()
        _restore(three, three[1].data, tmp_path / "restored")
        for number in 4, 5:
            shutil.rmtree(three[number].data / "version-2")
            three[number].start()
            output = three[number].process.output
            eventually(lambda o=output: "refuses this server" in o(), "it is no member")
            three[1].http.post(MEMBERS, _body(three[number].seat)).expect(201)
            saved = three[number].wait_ready().data / "aviary.members"
            eventually(lambda file=saved: "server.2=" in file.read_text(), "it saves the members")
            three[number].stop()

    @pytest.mark.parametrize("first_start", ["whole", "interrupted"])
    def test_restored_data_of_zookeeper_have_the_members_of_the_configuration(
        self, make_ensemble, tmp_path, java, first_start
    ):
        server = JavaServer(Seat.take(1), tmp_path / "java", [], {}).start().wait_ready()
        server.connect().create("/old")
        server.stop()
        ensemble = make_ensemble(settings=CHANGEABLE, start=False)
        _restore(ensemble, server.data, tmp_path / "first")
        for old, new in (2, 4), (3, 5):
            join(newcomer(ensemble, new), ensemble[1], "--observer")
            members_command(ensemble[1], "replace", old, new)
            ensemble[old].stop()
        ensemble.kill()
        # A start removes the marker before it loads the tree.
        lacking = ["aviary.restored"] if first_start == "interrupted" else []
        _restore(ensemble, server.data, tmp_path / "second", lacking)
        assert voters(ensemble[1]) == {1, 2, 3}
