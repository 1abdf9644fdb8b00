"""What runs out says so: a job's period, the history, and the room for keys."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import znode
from harness.faults import disks
from harness.waiting import eventually

from .support import as_user, settings_in


def job(lock, *command):
    return ("lock", lock, "--once-per", "365d", "--", *command)


def test_a_job_is_silent_only_if_its_period_has_begun(cli, top):
    assert cli.run(*job(top, "aviary", *job(top, "false"))).stderr == ""
    cli.run("set", f"{top}/last-run", "0")
    assert "still held by" in cli.run("lock", top, "--", "aviary", *job(top, "false")).stderr
    cli.run("set", f"{top}/last-run", str(int(time.time() + 8 * 3600) * 1000))
    assert "clocks" in cli.run("lock", top, "--once-per", "1h", "--", "false", status=70).stderr


@pytest.mark.parametrize("program", ["missing", "./plain", "./windows", "/"])
def test_a_program_that_cannot_start_leaves_its_period(cli, top, program):
    (cli.folder / "plain").touch()
    (cli.folder / "windows").touch(0o755)
    (cli.folder / "windows").write_bytes(b"#!/bin/sh\r\n")
    cli.run(*job(top, program), status=127)
    assert cli.run(*job(top, "echo", "ran")).stdout == "ran\n"


def test_a_fixed_jwt_names_its_end(cli, top):
    token = "eyJhbGciOiJSUzI1NiJ9.eyJleHAiOjQxMTgwMDAwMDB9.c2ln"
    assert "expires on 2100-" in cli.run("watch", top, "--token", token, status=77).stderr


def test_a_list_says_where_the_history_begins(make_ensemble, shell, tmp_path):
    settings = settings_in(tmp_path) | {"history.retention.time": "1s"}
    cli = shell.use(make_ensemble(["aviary"], settings), "root")
    cli.run("set", "/app", "1")

    def has_date():
        cli.run("set", "/neighbour", "x")
        return "history begins on 2" in cli.run("history", "/app").stderr

    eventually(has_date, "the first change is gone", pause=0.3)


def test_a_busy_writer_stops_only_itself(make_ensemble, shell, tmp_path):
    if reason := disks.why_no_mounts():
        pytest.skip(reason)
    (node,) = ensemble = make_ensemble(["aviary"], settings_in(tmp_path), start=False)
    (node.folder / "meminfo").write_text(f"MemTotal: {128 << 10} kB\n")
    bind = f'mount --bind {node.folder}/meminfo /proc/meminfo && exec "$@"'
    node.process.command = ["unshare", "--mount", "sh", "-c", bind, "sh", *node.process.command]
    cli = shell.use(ensemble.start().wait_ready(), "root")
    for number in range(64):
        node.http.put(znode(f"/teams/{number}", parents=True), b"x" * 500_000).expect(201)

    def write_until_refused(writer):
        with as_user(node, "olga") as http:
            for number in range(10_000):
                key = {"Idempotency-Key": f"writer-{writer}-{number:020}"}
                if (answer := http.request("PUT", znode("/teams"), "x", key)).status != 200:
                    return answer.json["code"]
        return None

    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(write_until_refused, range(4))) == {"too-many-keys"}
    cli.run("set", "/other", "1")
    assert cli.run(*job("/job", "echo", "ran")).stdout == "ran\n"
    with as_user(node, "root") as root:
        eventually(lambda: "olga are refused most" in root.get("/v1/cluster").text, "it is named")
