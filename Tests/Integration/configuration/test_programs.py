"""How `exec`, `render` and `register` treat signals, files and outages."""

import json
import os
import signal
import subprocess
from pathlib import Path

import pytest
from harness.client import document, znode
from harness.waiting import eventually

from .support import settings_in

IDLE = "echo up >>seen; while :; do sleep 0.05; done"
HANGING = "echo $$ >>pids; exec sleep 600"


@pytest.fixture
def render(cli, http, top):
    """The arguments that render the value `a`, which is 1, to the file `out`."""
    http.put(document(top), {"a": "1"}).expect(200)
    (cli.folder / "t").write_text("{{a}}")
    return ["render", top, "t", "out"]


def wait_for(cli, name, text):
    eventually(lambda: cli.text(name) == text, f"{name} is {text!r}")


def is_running(pid):
    state = subprocess.run(["ps", "-o", "stat=", pid], capture_output=True, check=False).stdout
    return state[:1] not in (b"", b"Z")


def children(pid):
    found = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, check=False)
    return {int(word) for word in found.stdout.split()}


@pytest.mark.parametrize("command", ["exec", "register"])
def test_signals_reach_only_the_program(cli, render, top, command):
    names = ["USR1", "USR2", "HUP", "WINCH"]
    traps = "".join(f"trap 'echo {name} >last' {name}; " for name in names)
    path = top if command == "exec" else top + "/server"
    running = cli.start(
        "aviary", command, path, "--", "sh", "-c", f"{traps} sleep 600 & echo $! >worker; {IDLE}"
    )
    wait_for(cli, "seen", "up\n")
    for name in names:
        os.kill(running.pid, signal.Signals["SIG" + name])
        wait_for(cli, "last", name + "\n")
    assert is_running(cli.text("worker").strip())


def test_workers_end_if_a_hangup_kills_the_program(cli, render, top):
    running = cli.start("aviary", "exec", top, "--", "sh", "-c", f"sleep 600 & {IDLE}")
    wait_for(cli, "seen", "up\n")
    os.kill(running.pid, signal.SIGHUP)
    assert running.wait(20) == 129


def test_a_stopping_server_is_unlisted_first(cli, top):
    script = f"trap 'aviary get {top}; exit $?' TERM; {IDLE}"
    running = cli.start("aviary", "register", top, "x", "--", "sh", "-c", script)
    wait_for(cli, "seen", "up\n")
    assert running.terminate() == 66


def test_a_reload_has_a_time_limit(cli, http, top, render):
    running = cli.start("aviary", *render, "--reload-timeout", "200ms", "--", "sleep", "600")
    eventually(lambda: "not ended in time" in running.output(), "the reload is stopped")
    http.put(znode(top + "/a"), "2").expect(200)
    wait_for(cli, "out", "2")


def test_render_follows_a_link_a_hangup_and_a_deletion(cli, render):
    (cli.folder / "out").symlink_to("target")
    running = cli.start("aviary", *render)
    wait_for(cli, "target", "1")
    (cli.folder / "t").write_text("<{{a}}>")
    os.kill(running.pid, signal.SIGHUP)
    wait_for(cli, "target", "<1>")
    (cli.folder / "t").write_text("{{#a}}")
    os.kill(running.pid, signal.SIGHUP)
    eventually(lambda: "keeping the last template" in running.output(), "it is refused")
    (cli.folder / "target").unlink()
    wait_for(cli, "target", "<1>")


@pytest.mark.parametrize("step", [["--check"], ["--", "sh", "-c"]], ids=["check", "reload"])
def test_render_cleans_up_at_its_end(cli, render, step):
    running = cli.start("aviary", *render, *step, HANGING)
    pid = eventually(lambda: cli.text("pids").strip(), "the step runs")
    assert running.terminate() == -signal.SIGTERM
    eventually(lambda: not is_running(pid), "the step has ended")
    assert not list(cli.folder.glob(".*.out"))


def test_render_as_pid_1_with_a_mounted_file(cli, render, container):
    for name in ("outside", "out"):
        (cli.folder / name).write_text("earlier")
    script = 'mount --bind outside out && exec aviary "$@"'
    running = cli.start(*container, "sh", "-c", script, "sh", *render)
    wait_for(cli, "outside", "1")
    os.kill(children(running.pid).pop(), signal.SIGTERM)
    assert running.wait(20) == 143


def test_checks_leave_no_zombies(cli, top, container):
    check = ["--check-command", "echo >>seen; sleep 600; true", "--check-timeout", "100ms"]
    running = cli.start(*container, "aviary", "register", top, *check, "--check-interval", "10ms")
    eventually(lambda: len(cli.text("seen")) > 3, "checks have timed out")
    first = children(running.pid).pop()
    earlier = children(first)
    eventually(lambda: not any(Path(f"/proc/{pid}").exists() for pid in earlier), "they are gone")
    os.kill(first, signal.SIGTERM)
    assert running.wait(20) == 143


def test_strict_keeps_the_last_good_file_and_cache(cli, http, top, render):
    (cli.folder / "t").write_text("{{a}}{{#hosts}}<{{.}}>{{/hosts}}")
    http.put(znode(top + "/hosts"), "[1,2]").expect(201)
    running = cli.start("aviary", *render, "--strict", "--cache", "cache")
    wait_for(cli, "out", "1<1><2>")
    http.delete(znode(top + "/a")).expect(204)
    eventually(lambda: "nothing is written" in running.output(), "the state is refused")
    assert "a has no value" in cli.run(*render, "--strict", "--once", status=66).stderr
    assert cli.text("out") == "1<1><2>"
    assert json.loads(cli.text("cache"))["document"] == {"a": "1", "hosts": [1, 2]}


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_habits_in_a_template_from_windows(cli, http, top, render, encoding):
    def save(*lines):
        (cli.folder / "t").write_text("\n".join(lines) + "\n", encoding, newline="\r\n")

    command = [*render, "--once", "--values", "exact"]
    http.put(znode(top + "/debug"), b"false\n").expect(201)
    http.put(znode(top + "/none"), b"false\r\n").expect(201)
    save("{{=<% %>=}}", "<%#debug%>on<%/debug%><%^none%>{{$value}}<%/none%> <%debug%>")
    assert cli.run(*command, "--strict").stderr == ""
    assert (cli.folder / "out").read_bytes() == b"{{$value}} false\n"
    save("{{a}}", "{{#pool}}{{.}}{{else}}10{{/pool}}")
    assert "line 2: {{else}}" in cli.run(*command, status=66).stderr
    assert "{{^pool}}" in cli.run(*command, "--no-strict").stderr and cli.text("out") == "1\n\n"
    save("{{a}}", "summary: {{$value}} errors")
    assert "line 2: {{$value}}" in cli.run(*command, status=64).stderr


def test_a_cache_is_private_and_hides_no_refusal(cli, node, http, top, render):
    command = [*render, "--once", "--cache", "cache"]
    (cli.folder / "cache").write_text("{")
    assert "damaged" in cli.run(*command).stderr
    assert (cli.folder / "cache").stat().st_mode & 0o777 == 0o600
    cli.use([node], "stranger").run(*command, status=77)
    assert not (cli.folder / "cache").exists()
    (cli.folder / ".env").write_text("A=1")
    cli.use([node], "olga").run(*render, "--once", "--cache", ".env")
    assert cli.text(".env") == "A=1"
    cli.run(*command)
    http.delete(znode(top, recursive=True)).expect(204)
    cli.use([node], "olga").run(*command, status=66)
    assert not (cli.folder / "cache").exists()


def test_programs_start_in_an_outage(shell, make_ensemble, tmp_path):
    ensemble = make_ensemble(settings=settings_in(tmp_path))
    cli = shell.use(ensemble, "root")

    def start(name, *options):
        script = f"echo $A >>{name}; exec sleep 600"
        return cli.start("aviary", "exec", "/app", *options, "--", "sh", "-c", script)

    ensemble[1].http.put(document("/app"), {"a": "old"}).expect(200)
    cli.run("exec", "/app", "--cache", "behind", "--", "true")
    cached = json.loads(cli.text("behind"))
    assert cached["ensemble"]
    (tmp_path / "ahead").write_text(json.dumps(cached | {"zxid": "000000ff00000000"}))
    ensemble[1].http.put(znode("/app/a"), "new").expect(200)
    for number in (2, 3):
        ensemble[number].kill()
    patient, stale = start("patient"), start("stale", "--stale")
    start("older", "--cache", "behind")
    start("newer", "--cache", "ahead")
    for name, text in (("stale", "new\n"), ("older", "new\n"), ("newer", "old\n")):
        wait_for(cli, name, text)
    assert "may be stale" in stale.output()
    eventually(lambda: "--stale" in patient.output(), "the option is named")

    eventually(lambda: '"new"' in cli.text("behind"), "the values have worked")
    ensemble[1].kill()
    start("alone", "--cache", "behind")
    cli.start("aviary", "register", "/server", "x", "--", "sh", "-c", IDLE)
    wait_for(cli, "alone", "new\n")
    wait_for(cli, "seen", "up\n")
    assert not cli.text("patient")

    ensemble.start().wait_ready()
    wait_for(cli, "patient", "new\n")
    wait_for(cli, "newer", "old\nnew\n")
    eventually(lambda: ensemble[1].http.get(znode("/server")).status == 200, "it is listed")
    assert cli.text("stale") == "new\n"
    for process in cli.processes:
        process.terminate()


def test_a_program_that_survives_quit_is_still_restarted(cli, http, top):
    http.put(document(top), {"a": "1"}).expect(200)
    script = "trap 'echo quit >>seen' QUIT; echo $a >>seen; while :; do sleep 0.05 & wait; done"
    running = cli.start("aviary", "exec", top, "--keep-case", "--", "sh", "-c", script)
    eventually(lambda: cli.text("seen") == "1\n", "it runs")
    os.kill(running.pid, signal.SIGQUIT)
    eventually(lambda: "quit" in cli.text("seen"), "it gets the signal")
    http.put(znode(top + "/a"), "2").expect(200)
    eventually(lambda: cli.text("seen").endswith("2\n"), "it has restarted")
