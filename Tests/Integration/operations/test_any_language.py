"""The programs of the guide "From any language"."""

import itertools
import os
import shutil
import signal
import subprocess
import threading
import time
from contextlib import suppress

import pytest
from harness import aviary, documents, tls
from harness.cleanup import cleanup as cleanup
from harness.client import znode
from harness.processes import Process
from harness.recommended import start
from harness.waiting import eventually

from .copies import EXAMPLES, Bash, Copy, Go, Link, Pair

GUIDE = "docs/guides/any-language.md"
SESSION_SECONDS = 20


def until(condition, what, timeout=60):
    return eventually(condition, what, timeout, pause=0.1)


def history(get, path):
    """Each value that was written to a znode, in order."""
    target = f"/v1/events?path={path}&include=value&since="
    values, batch = [], {"next": "oldest", "more": True}
    while batch["more"]:
        batch = get(target + batch["next"]).expect(200).json
        values += [event["text"] for event in batch["events"]]
    return values


def test_the_guides_commands_on_an_open_ensemble(make_ensemble, tmp_path, cleanup):
    """The first node is dead, and the response to each program's first fenced write is lost."""
    ensemble = make_ensemble().wait_sessions()
    folder = shutil.copytree(EXAMPLES, tmp_path / "examples")
    worker, configure = documents.blocks(GUIDE, "Bash: a job under a lock")
    (shown,) = documents.blocks(GUIDE, "Go: a leader and its peers")
    build, peer = shown.text.splitlines()
    subprocess.run(build, shell=True, cwd=folder, check=True)
    subprocess.run(documents.on(ensemble, configure.text), shell=True, check=True)
    dead = ensemble.followers()[0]
    dead.kill()
    ports = [member.seat.http for member in (dead, *ensemble.running)]

    def run(name, line, path):
        command = ["bash", "-c", f"exec {line}"]
        copy = Copy(name, command, folder, ports, {}, f"PUT /v1{path}".encode())
        cleanup.callback(copy.close)
        return copy

    bash = run("bash", worker.text, "/znodes/app/result")
    go = run("go", peer, "/znodes/app/heartbeat")
    until(lambda: bash.stored() == ["BLUE"], "the job runs")
    http = ensemble.leader().http
    http.put(znode("/app/config"), "@green \\n").expect(200)
    until(lambda: bash.stored() == ["BLUE", "@GREEN \\N"], "the job follows the configuration")
    until(lambda: go.stored() and go.said(r"peers: \[{alice 10.0.0.7:80}\]"), "alice leads")
    for copy in (bash, go):
        assert any(link.unanswered is None for link in copy.links)
        copy.process.terminate()
    assert history(http.get, "/app/result") == bash.stored()
    assert history(http.get, "/app/heartbeat").count(go.stored()[0]) == 1
    assert http.get("/v1/locks/app/jobs/deploy").json["holders"] == []
    assert http.get("/v1/elections/app/leader").json["leader"] is None
    assert http.get("/v1/children/app/peers").json["children"] == []


@pytest.mark.long
def test_the_go_program_is_clean():
    assert subprocess.check_output(["gofmt", "-l", EXAMPLES]) == b""
    subprocess.run(["go", "vet", "peer.go"], cwd=EXAMPLES, check=True)


def credentials(node, folder):
    """The token's file is saved as an editor on Windows does."""
    token = node.run("access", "add", "app", "write:/app")
    (folder / "app.token").write_text(f"{token}\n", encoding="utf-8-sig", newline="\r\n")
    return {"AVIARY_TOKEN": "@app.token", "AVIARY_CACERT": str(node.folder / "ca.pem")}


@pytest.mark.long
@pytest.mark.parametrize("language", [Bash, Go])
def test_wrong_credentials_end_a_program(founded, tmp_path, language):
    node, dead, *_ = founded
    right = credentials(node, tmp_path) | {
        "AVIARY_ENDPOINTS": f"127.0.0.1:{dead.port},https://127.0.0.1:{node.port}"
    }
    command = Pair(language, tmp_path).command("alice")
    for wrong, message in [
        ({"AVIARY_TOKEN": "wrong"}, "unauthenticated"),
        ({"AVIARY_TOKEN": ""}, "unauthenticated"),
        ({"AVIARY_TOKEN": node.run("access", "add", "other", "write:/other")}, "forbidden"),
        ({"AVIARY_TOKEN": "@missing.token"}, "missing.token"),
        (
            {"AVIARY_CACERT": str(tls.Authority(tmp_path / "other").ca)},
            "check the token and the CA",
        ),
        ({"AVIARY_CACERT": ""}, "check the token and the CA"),
        ({"AVIARY_CACERT": "missing.pem"}, "missing.pem"),
    ]:
        env = aviary.environment() | right | wrong
        ended = subprocess.run(
            command, cwd=tmp_path, env=env, capture_output=True, text=True, timeout=30
        )
        assert ended.returncode > 0 and message in ended.stderr, (wrong, ended)


@pytest.mark.long
@pytest.mark.parametrize("language", [Bash, Go])
def test_a_program_starts_over_without_its_entry_or_session(
    make_ensemble, tmp_path, cleanup, language
):
    node = make_ensemble(("aviary",)).wait_sessions()[1]
    node.http.put(znode("/app/config", parents=True), "blue").expect(201)
    # Without a fence, no write tells the program that its entry is gone.
    pair = Pair(language, tmp_path, change=("Aviary-Fence", "X-No-Fence"))
    copy = Copy("one", pair.command("one"), tmp_path, [node.seat.http], {})
    cleanup.callback(copy.close)
    lock = "/v1/locks" + {Bash: "/app/jobs/deploy", Go: "/app/leader"}[language]
    admin = {"Authorization": f"Bearer {(node.data / 'admin-token').read_text().strip()}"}
    until(copy.stored, "it works")
    for terms, target in enumerate((lock + "/{token}", "/v1/sessions/{session}"), 1):
        (entry,) = node.http.get(lock).json["holders"]
        node.http.delete(target.format(**entry), **admin).expect(204)
        until(lambda n=terms: len(copy.said("stepped down")) == n, "it steps down", timeout=10)
        before = len(copy.stored())
        until(lambda n=before: len(copy.stored()) > n, "it works again")


@pytest.mark.long
def test_a_standby_writes_nothing_and_keeps_its_place(make_ensemble, tmp_path, cleanup):
    """The response to each program's first POST is lost. They wait longer than a session lasts."""
    node = make_ensemble(("aviary",)).wait_sessions()[1]
    http = node.http
    http.put(znode("/app/config", parents=True), "blue").expect(201)
    session = http.post("/v1/sessions", '{"timeout":"10m"}').expect(201).json
    own = {"Aviary-Session": session["token"]}
    standbys = {}
    for language, resource, path in (
        (Bash, "locks", "/app/jobs/deploy"),
        (Go, "elections", "/app/leader"),
    ):
        http.post(f"/v1/locks{path}", **own).expect(201)
        pair, lost = Pair(language, tmp_path), f"POST /v1/{resource}".encode()
        copy = Copy(pair.name, pair.command(pair.name), tmp_path, [node.seat.http], {}, lost)
        cleanup.callback(copy.close)
        standbys[f"/v1/locks{path}"] = copy

    def waiting():
        watchers = http.get("/v1/watchers").json["watchers"]
        return {watcher["kind"] for watcher in watchers} >= {"lock", "election"}

    until(waiting, "both wait")
    before = http.get(znode("/app/config")).headers["Aviary-Zxid"]
    queues = [http.get(lock).json["queue"] for lock in standbys]
    assert [len(queue) for queue in queues] == [1, 1]
    time.sleep(SESSION_SECONDS + 6)
    assert http.get(znode("/app/config")).headers["Aviary-Zxid"] == before
    assert not any(copy.holds() for copy in standbys.values())

    http.delete(f"/v1/sessions/{session['id']}", **own).expect(204)
    for (lock, copy), queue in zip(standbys.items(), queues, strict=True):
        until(copy.stored, f"{copy.name} takes over", timeout=10)
        assert http.get(lock).json["holders"] == queue
        assert copy.links[0].unanswered is None


def change_configurations(members, roots, stopped):
    """Gives the bash programs work, through whichever node can write."""
    for number, node in enumerate(itertools.cycle(members)):
        if stopped.wait(0.5):
            return
        # A node that does not answer delays only its own request.
        threading.Thread(target=_configure, args=(node, roots, number), daemon=True).start()


def _configure(node, roots, number):
    with suppress(OSError), node.client() as client:
        for root in roots:
            client.put(znode(f"{root}/config", parents=True, timeout="1s"), str(number))


def wait_for_writes(writers, what):
    """Two more, because the first may have been under way."""
    for writer, before in [(writer, len(writer.stored())) for writer in writers]:
        until(lambda w=writer, n=before: len(w.stored()) >= n + 2, f"{writer.name} writes {what}")


@pytest.mark.long
def test_two_copies_never_act_at_once(recommended, tmp_path, cleanup):
    """Copies without the rule for stepping down go through the same faults, and must overlap."""
    leader = recommended.leader()
    members = sorted(recommended.members, key=lambda node: node is not leader)
    variables = credentials(leader, tmp_path)
    bash, go = careful = [Pair(language, tmp_path) for language in (Bash, Go)]
    careless = [Pair(each, tmp_path, "/app/careless", steps_down=False) for each in (Bash, Go)]
    pairs = careful + careless
    stopped, slow = threading.Event(), tmp_path / "slow"
    cleanup.callback(stopped.set)
    roots = {pair.root for pair in pairs}
    threading.Thread(target=change_configurations, args=(members, roots, stopped)).start()
    for pair in pairs:
        pair.start([node.port for node in members], variables)
        for copy in pair.copies:
            cleanup.callback(copy.close)
    cleanup.callback(slow.unlink, missing_ok=True)
    wait_for_writes(pairs, "at first")

    leader.process.kill()
    wait_for_writes(pairs, "without the leader")
    start(leader)

    for pair in careful:
        port = until(pair.holder, "one holds").port_in_use()
        (used,) = (node for node in members if node.port == port)
        used.process.pause()
        wait_for_writes(pairs, "beside a frozen node")
        used.process.resume()
        used.wait_until_current()

    # The outage finds the jobs at work. No session expires without a quorum, so the quorum
    # returns for all but the holders, as after a partition.
    wait_for_writes(pairs, "before the outage")
    holders = [until(pair.holder, "one holds") for pair in pairs]
    slow.touch()
    began = time.time()
    for pair, holder in zip(pairs, holders, strict=True):
        until(
            lambda p=pair, h=holder: p.language.activity(h)[-1][1] > began + 1,
            f"{holder.name} acts",
        )
    for node in members[1:]:
        node.process.pause()
    expiry = time.time() + SESSION_SECONDS
    time.sleep(SESSION_SECONDS + 2)
    assert [holder.holds() for holder in holders] == [False, False, True, True]
    for pair, holder in zip(careful, holders, strict=False):
        assert pair.language.activity(holder)[-1][1] < expiry, holder.name
    for holder in holders:
        holder.cut(True)
    for node in members[1:]:
        node.process.resume()
    successors = [pair.other(holder) for pair, holder in zip(pairs, holders, strict=True)]
    returned = time.time()
    for pair, successor in zip(pairs, successors, strict=True):
        until(
            lambda p=pair, s=successor: p.language.activity(s)[-1][1] > returned,
            f"{successor.name} takes over",
            timeout=90,
        )
    for pair in careless:
        until(pair.overlaps, f"{pair.name} overlaps", timeout=10)
    until(
        lambda: (
            successors[1].said("peers: (.*)")[-1] == "[{{{0} {0}:80}}]".format(successors[1].name)
        ),
        "the peer that is cut off is not listed",
    )
    slow.unlink()
    for holder in holders:
        holder.cut(False)
    wait_for_writes(successors, "after the outage")
    both = "[{go-1 go-1:80} {go-2 go-2:80}]"
    until(
        lambda: all(each.said("peers: (.*)")[-1] == both for each in go.copies), "both are listed"
    )

    # The first holders have started over, and get their turn after Ctrl-C.
    for successor in successors:
        os.kill(successor.process.pid, signal.SIGINT)
        successor.process.wait(15)
    wait_for_writes(holders, "again")
    for holder in holders:
        holder.process.terminate()

    leader.wait_until_current()
    assert leader.get("/v1/locks/app/jobs/deploy").json["holders"] == []
    assert leader.get("/v1/elections/app/leader").json["leader"] is None
    for pair in careful:
        assert pair.overlaps() == []
    for pair in pairs:
        written = history(leader.get, f"{pair.root}/{pair.language.result}")
        assert len(set(written)) == len(written), f"{pair.name} has doubled a write"
        for copy in pair.copies:
            stored = copy.stored()
            assert [value for value in written if value in stored] == stored, copy.name
    # Only stepping down may drop the result of a job.
    for copy in bash.copies:
        dropped = set(copy.lines("finished")) - set(copy.stored())
        assert len(dropped) <= len(copy.said("stepped down"))


@pytest.mark.long
def test_the_loops_about_watches_outlast_a_lost_response(make_ensemble, tmp_path, cleanup):
    node = make_ensemble(("aviary",))[1]
    link = Link(node.seat.http)
    cleanup.callback(link.close)
    loops = []
    for number, block in enumerate(documents.blocks("docs/guides/watches.md", language="sh")):
        script = block.text.replace(":7182", f":{link.port}").replace("/greeting", "/color")
        loop = Process("loop", ["sh", "-c", script], tmp_path / f"{number}.log", cwd=tmp_path)
        cleanup.callback(loop.kill)
        loops.append(loop.start())
    assert len(loops) == 2

    def wait_for_watchers():
        until(lambda: len(node.http.get("/v1/watchers").json["watchers"]) == 2, "they wait")

    wait_for_watchers()
    node.http.put(znode("/color"), "blue").expect(201)
    until(lambda: all("blue" in loop.output() for loop in loops), "they print the first value")
    wait_for_watchers()
    link.is_cut = True
    node.http.put(znode("/color"), "green").expect(200)
    until(lambda: link.dropped.count(b"green") == 2, "both responses are lost")
    link.is_cut = False
    until(lambda: all("green" in loop.output() for loop in loops), "they ask again")
