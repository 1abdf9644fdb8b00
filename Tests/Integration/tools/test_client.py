"""The client commands, against real ensembles."""

import json
import os
import pty
import select
import shutil
import signal
import socket
import subprocess
import threading
import time
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from harness import aviary, tls
from harness.access import admin_token, audit_lines, token_of, write_tokens
from harness.client import znode
from harness.events import wait_held
from harness.ports import free_port
from harness.processes import Process
from harness.tls import Authority
from harness.waiting import eventually

CONFLICT, NOT_FOUND, UNAVAILABLE, UNKNOWN, BUSY, LOST, DENIED = 65, 66, 69, 74, 75, 76, 77
SHORT = ("--session-timeout", "6s")


class Shell:
    """Runs `aviary` with the endpoints of some members, in their order."""

    def __init__(self, members, folder):
        self.folder, self.started = folder, []
        self.env = {
            **aviary.environment(),
            "AVIARY_ENDPOINTS": ",".join(f"127.0.0.1:{member.seat.http}" for member in members),
            "AVIARY_KEEP_ORDER": "1",
            "PATH": f"{aviary.binary().parent}:{os.environ['PATH']}",
        }

    def __call__(self, *arguments, status=0, input=b""):
        """Returns the output; after a failure, also the message."""
        ended = subprocess.run(
            [aviary.binary(), *map(str, arguments)],
            input=input, capture_output=True, env=self.env, cwd=self.folder, timeout=90, check=False,
        )
        assert ended.returncode == status, ended
        return (ended.stdout + (ended.stderr if status else b"")).decode(errors="surrogateescape")

    def start(self, *arguments):
        log = self.folder / f"command{len(self.started)}"
        process = Process(arguments[0], [aviary.binary(), *arguments], log, self.env, self.folder)
        self.started.append(process)
        return process.start()

    def wait_for_pid(self, name="pid"):
        return int(eventually(lambda: (self.folder / name).read_text(), "the command runs"))


@pytest.fixture
def make_shell(tmp_path):
    shells = []
    yield lambda members: shells.append(Shell(members, tmp_path)) or shells[-1]
    for process in (process for shell in shells for process in shell.started):
        process.kill()
        print(process.name, process.tail())


@pytest.fixture(scope="module")
def shared(make_shared_ensemble):
    return make_shared_ensemble().wait_sessions()


@pytest.fixture
def run(shared, make_shell):
    return make_shell(shared)


def is_running(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().split()[2] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def on_terminal(run, *arguments, answer=None, program=None):
    """Runs a command in a terminal. `answer` is a prompt, and what is typed after it."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.chdir(run.folder)
        os.execve(program or aviary.binary(), [program or "aviary", *arguments], run.env)
    shown = b""
    try:
        while select.select([terminal], [], [], 60)[0]:
            shown += os.read(terminal, 65_536)
            if answer and answer[0].encode() in shown:
                os.write(terminal, answer[1].encode())
                answer = None
    except OSError:
        pass
    os.close(terminal)
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), shown.decode()


class TestValues:
    def test_come_from_arguments_files_and_standard_input(self, run, tmp_path):
        (tmp_path / "file").write_bytes(bytes(range(256)))
        assert run("set", "/v/a b/ä%?", "one") == ""
        assert run("get", "v/a b/ä%?") == "one\n"
        run("set", "/v/binary", "@file")
        assert run("get", "/v/binary", "--raw").encode(errors="surrogateescape") == bytes(range(256))
        run("set", "/v/piped", "-", input=b"two\nlines")
        run("set", "/v/negative", "--", "-5")
        assert run("ls", "/v") == "a b\nbinary\nnegative\npiped\n"
        assert run("ls", "/v", "--values").endswith("negative\t-5\npiped\ttwo\\nlines\n")
        assert json.loads(run("get", "/v/piped", "--json"))["text"] == "two\nlines"
        assert run("ls", "-l", "/v").split()[:2] == ["NAME", "SIZE"]
        assert ["dataLength", "9"] in [line.split() for line in run("get", "/v/piped", "--stat").splitlines()]

    def test_each_failure_has_its_status(self, run):
        assert run("create", "/f/a", "1") == "/f/a\n"
        assert run("create", "/f/n-", "--sequential") == "/f/n-0000000001\n"
        run("create", "/f/a", status=CONFLICT)
        run("set", "/f/a", "2", "--if-absent", status=CONFLICT)
        run("set", "/f/a", "2", "--if-version", 1, status=CONFLICT)
        run("set", "/f/a", "2", "--if-version", 0)
        run("rm", "/f", status=CONFLICT)
        run("rm", "-r", "", status=64)
        run("rm", "-r", "/f")
        assert "/f/a" in run("get", "/f/a", status=NOT_FOUND)
        run("rm", "/f", status=NOT_FOUND)
        run("rm", "-f", "/f")
        run("get", "/", "--token", "wrong", status=DENIED)
        assert "refused" in run("get", "/", "-e", f"127.0.0.1:{free_port()}", status=UNAVAILABLE)

    def test_ordinary_mistakes_are_explained(self, run):
        run("set", "/mistake/a", "1")
        assert "value is missing" in run("set", "/mistake/a", status=64)
        assert "-r deletes" in run("rm", "/mistake", status=CONFLICT)
        assert "version 0" in run("set", "/mistake/a", "2", "--if-version", 7, status=CONFLICT)
        assert "no command 'gte'" in run("gte", "/mistake", status=64)
        assert run("get", "/mistake/a") == "1\n"

    def test_long_lists_and_trees(self, run, shared):
        names = [f"{number:05}" for number in range(6_000)]
        operations = [{"op": "create", "path": path} for path in ["/l", *(f"/l/{n}" for n in names)]]
        shared[1].http.post("/v1/transactions", {"operations": operations}).expect(200)
        assert run("ls", "/l").split() == names
        for path in ("/t/a/x", "/t/b"):
            run("set", path, path[-1])
        assert run("tree", "/t") == "/t\n├── a\n│   └── x = x\n└── b = b\n"
        lines = run("tree", "/t", "--depth", 1, "--json").splitlines()
        assert [json.loads(line)["path"] for line in lines] == ["/t", "/t/a", "/t/b"]

    def test_a_terminal_gets_no_control_characters(self, run):
        run("set", "/escape", "\x1b[2J")
        assert on_terminal(run, "get", "/escape") == (0, "\\x1b[2J\r\n")
        run("set", "/escape", "\x9b2J")
        for command in (("export", "/escape"), ("get", "/escape", "--json")):
            assert '"\\u009b2J"' in on_terminal(run, *command)[1]


class TestThePast:
    def test_history_and_rollback(self, run):
        good = json.loads(run("set", "/h/color", "blue", "--json"))["zxid"]
        run("set", "/h/color", "red")
        run("set", "/h/new", "x")
        assert [line.split()[-1] for line in run("history", "/h", "-n", 2).splitlines()] == ["PATH", "/h/new", "/h/color"]
        assert run("get", "/h/color", "--at", good) == "blue\n"
        assert run("rollback", "/h", "--to", good, "--dry-run") == "change\t/h/color\ndelete\t/h/new\n"
        assert "/h/color: red -> blue" in on_terminal(run, "rollback", "/h", "--to", good, "--dry-run")[1]
        assert "--yes" in run("rollback", "/h", "--to", good, status=64)
        assert on_terminal(run, "rollback", "/h", "--to", good, answer=("[y/N]", "\n"))[0] == 70
        assert run("get", "/h/color") == "red\n"
        assert on_terminal(run, "rollback", "/h", "--to", good, answer=("[y/N]", "y\n"))[0] == 0
        assert run("ls", "/h", "--values") == "color\tblue\n"

    def test_export_and_import(self, run, tmp_path):
        for number in range(3):
            run("set", f"/x/{number}", "-", input=bytes([number, 255]) * 300_000)
        (tmp_path / "x").write_text(exported := run("export", "/x"))
        assert run("import", "/y", "x", "--dry-run").count("create") == 4
        assert "Created 4" in run("import", "/y", "x")
        run("import", "/z", input=exported.encode())
        assert run("export", "/y") == run("export", "/z") == exported
        run("set", "/y/0", "other")
        run("import", "/y", "x", status=CONFLICT)
        assert "changed 1" in run("import", "/y", "x", "--on-conflict", "replace")

    def test_long_work_shows_a_progress_bar(self, run, shared, tmp_path):
        run("set", "/p/a", "x")
        (tmp_path / "p").write_text(run("export", "/p"))
        follower = shared.followers()[0]
        leader = shared.leader()
        leader.process.pause()
        try:
            resume = subprocess.Popen(["sh", "-c", f"sleep 2; kill -CONT {leader.process.pid}"])
            status, shown = on_terminal(run, "import", "/q", "p", "-e", f"127.0.0.1:{follower.seat.http}")
            resume.wait()
        finally:
            leader.process.resume()
        assert status == 0 and "importing 1 s" in shown and "Created 2" in shown
        assert "100%" not in shown


class TestChanges:
    def test_watch_and_events_miss_nothing_when_their_node_dies(self, make_ensemble, make_shell):
        ensemble = make_ensemble()
        run = make_shell(ensemble)
        watch, events = run.start("watch", "/w"), run.start("events", "/w", "--json")
        wait_held(ensemble[1], 2)
        for number in range(20):
            run("set", "/w", number)
            if number == 10:
                ensemble[1].kill()
        wanted = [str(number) for number in range(20)]
        eventually(lambda: watch.output().splitlines()[1:] == wanted, "watch has printed all")
        eventually(
            lambda: [json.loads(line)["text"] for line in events.output().splitlines()] == wanted,
            "events has printed all",
        )

    def test_watch_leaves_a_node_that_has_no_leader(self, make_networked_ensemble, make_shell):
        ensemble = make_networked_ensemble(settings={"tickTime": 500}).wait_sessions()
        lonely, others = ensemble.followers()[0], [ensemble.leader(), ensemble.followers()[1]]
        run = make_shell([lonely, *others])
        run.env["AVIARY_ENDPOINTS"] = ",".join(f"http://{member.http.host}:7181" for member in [lonely, *others])
        with ensemble.network.at():
            run("set", "/color", "old")
            watcher = run.start("watch", "/color")
        eventually(lambda: "old" in watcher.output(), "it watches")
        for other in others:
            ensemble.cut(lonely, other)
        eventually(lambda: others[0].http.put(znode("/color"), "new").status == 200, "it is written")
        eventually(lambda: "new" in watcher.output(), "it has the new value", 60)

    def test_watch_runs_a_command(self, run, tmp_path):
        run("set", "/c/a", "1")
        run.start("watch", "/c/a", "--", "sh", "-c", 'cat > value; echo "$AVIARY_PATH" >> value')
        run.start("watch", "/c", "--children", "--", "sh", "-c", "cat > list")
        eventually(lambda: (tmp_path / "value").read_text() == "1/c/a\n", "it has the first value")
        run("set", "/c/a", "2")
        run("set", "/c/b", "3")
        eventually(lambda: (tmp_path / "value").read_text() == "2/c/a\n", "it has the second value")
        eventually(lambda: (tmp_path / "list").read_text() == "a\t2\nb\t3\n", "it has the list")


# A command with a child process, which must end too.
SLEEPER = ("--", "sh", "-c", "sleep 300 & echo $! > pid; wait")


class TestLocks:
    def test_commands_run_one_at_a_time(self, run, tmp_path):
        script = "echo in >> order; sleep 0.2; echo out >> order"
        for process in [run.start("lock", "/one", "--", "sh", "-c", script) for _ in range(5)]:
            assert process.wait(60) == 0
        assert (tmp_path / "order").read_text().split() == ["in", "out"] * 5

    def test_passes_on_input_output_status_and_signals(self, run):
        assert run("lock", "/pass", "--", "sh", "-c", "cat; exit 7", input=b"hi", status=7) == "hi"
        run("lock", "/pass", "--", "no-such-program", status=127)
        holder = run.start("lock", "/pass", *SLEEPER)
        pid = run.wait_for_pid()
        run("lock", "/pass", "--no-wait", "--", "true", status=BUSY)
        run("lock", "/pass", "--wait", "300ms", "--", "true", status=BUSY)
        waiter = run.start("lock", "/pass", "--", "true")
        eventually(lambda: len(run("ls", "/pass").split()) == 2, "another one waits")
        assert waiter.terminate() == holder.terminate() == 128 + signal.SIGTERM
        eventually(lambda: not is_running(pid), "the command has ended")
        assert run("ls", "/pass") == ""

    def test_the_command_can_use_the_terminal(self, run):
        command = ("lock", "/tty", "--", "sh", "-c", "echo ready; read status; exit $status")
        assert on_terminal(run, *command, answer=("ready", "9\n"))[0] == 9
        assert on_terminal(run, *command, answer=("ready", "\x03"))[0] == -signal.SIGINT
        assert run("ls", "/tty") == ""

    @pytest.mark.parametrize("has_terminal", [False, True])
    @pytest.mark.parametrize(
        "event", ["aviary rm -r /family", "kill $holder", "kill -9 $holder", "kill $holder; sleep 0.1; kill -9 $holder"]
    )
    @pytest.mark.parametrize("start", ["sh worker &", pytest.param("(timeout 60 sh worker &);", marks=pytest.mark.long)])
    def test_no_process_of_the_command_outlives_the_lock(self, run, tmp_path, has_terminal, event, start):
        """The command is a wrapper, and its worker needs time to stop."""
        (tmp_path / "worker").write_text(
            "trap 'trap \"\" TERM; sleep 0.3; touch stopped; exit' TERM; echo $$ > pid; while :; do sleep 0.1; done"
        )
        script = f"{start} until [ -s pid ]; do sleep 0.1; done; holder=$(cat holder); (trap '' TERM; {event}); sleep 60"
        holder = ("sh", "-c", 'echo $$ > holder; exec "$@"', "sh", "aviary", "lock", "/family", *SHORT, "--", "sh", "-c", script)
        # The next holder checks the worker.
        both = '"$@"; aviary lock /family -- test -e stopped'
        if has_terminal:
            assert on_terminal(run, "-c", both, "sh", *holder, program="/bin/sh")[0] == 0
        else:
            subprocess.run(["sh", "-c", both, "sh", *holder], env=run.env, cwd=tmp_path, start_new_session=True, timeout=50, check=True)

    def test_a_second_ctrl_c_ends_background_processes(self, run):
        command = ("lock", "/background", "--", "sh", "-c", "sleep 100 & sleep 0.2; kill -INT $$")
        assert on_terminal(run, *command, answer=("Ctrl-C sends", "\x03"))[0] == -signal.SIGINT

    def test_a_program_with_its_own_session_is_stopped(self, run):
        command = ("lock", "/session", "--", "setsid", "sh", "-c", "aviary rm -r /session; exec sleep 100")
        assert on_terminal(run, *command)[0] == LOST

    def test_a_command_with_redirected_input_can_ask_for_a_password(self, run):
        script = "echo | aviary lock /password -- sh -c 'echo ready; read status < /dev/tty; exit $status'"
        assert on_terminal(run, "-c", script, program="/bin/sh", answer=("ready", "9\n"))[0] == 9

    def test_the_command_runs_as_it_would_without_a_lock(self, run, tmp_path):
        def shell(script):
            return subprocess.run(["bash", "-c", script], env=run.env, cwd=tmp_path, capture_output=True, timeout=60, check=False)

        assert shell("trap '' CHLD; exec aviary lock /same -- sh -c 'exit 3'").returncode == 3
        assert shell("H=$$ exec nohup aviary lock /same -- sh -c 'kill -HUP $H $$; sleep 0.3; echo alive'").stdout == b"alive\n"
        assert shell("""V=$'\\xff' aviary lock /same -- sh -c 'printf %s "$0$V"' $'\\xe9'""").stdout == b"\xe9\xff"
        assert shell("echo 'echo $1' > plain; chmod +x plain; aviary lock /same -- ./plain x").stdout == b"x\n"
        assert shell("aviary lock /same -- sh -c 'ls /proc/$$/fd' 9</dev/null").stdout.split() == [b"0", b"1", b"2", b"9"]
        assert shell("aviary lock /same -- sh -c 'exit 130'; echo $?").stdout == b"130\n"
        assert shell("aviary set /bytes $'\\xfe'; aviary get /bytes --raw").stdout == b"\xfe"

    def test_a_registration_returns_after_another_one_has_replaced_it(self, run):
        run.start("register", "/twice/web", "old", *SLEEPER)
        run.wait_for_pid()
        assert run("register", "/twice/web", "new", "--", "sh", "-c", "sleep 1.5; aviary get /twice/web") == "new\n"
        eventually(lambda: run("ls", "/twice", "--values") == "web\told\n", "the first one is back")

    def test_a_deleted_entry_stops_the_command_and_its_writes(self, run, tmp_path):
        script = "trap 'aviary set /late x; echo $? > late; exit' TERM; aviary set /early x; " + SLEEPER[-1]
        holder = run.start("lock", "/gone", "--", "sh", "-c", script)
        run.wait_for_pid()
        run("rm", "-r", "/gone")
        assert holder.wait(30) == LOST
        assert (tmp_path / "late").read_text() == f"{LOST}\n"
        assert run("get", "/early") == "x\n"

    def test_a_holder_watches_its_entry_again_after_a_refusal(
        self, make_ensemble, make_shell, tmp_path
    ):
        tokens = write_tokens(tmp_path / "tokens", alice="write")
        node = make_ensemble(["aviary"], {"http.tokens": tokens})[1]
        run = make_shell([node])
        # No keepalive is due while the token is revoked.
        options = ("--token", token_of("alice"), "--session-timeout", "90s")
        holder = run.start("lock", "/l", *options, *SLEEPER)
        run.wait_for_pid()
        write_tokens(tokens)
        eventually(
            lambda: any("/v1/znodes/l/" in line["path"] for line in audit_lines(node, "refusals.log")),
            "the watch is refused",
        )
        write_tokens(tokens, alice="write")
        run("rm", "-r", "/l", "--token", admin_token(node))
        assert holder.wait(30) == LOST
        assert "its entry was deleted" in holder.tail()

    def test_the_command_does_not_outlive_a_killed_holder(self, run):
        holder = run.start("lock", "/killed", *SHORT, *SLEEPER)
        pid = run.wait_for_pid()
        holder.kill()
        run("lock", "/killed", "--", "true")
        assert not is_running(pid)

    @pytest.mark.timing
    def test_a_holder_that_is_cut_off_ends_before_the_next_one_begins(self, make_ensemble, make_shell):
        ensemble = make_ensemble(settings={"tickTime": 500}).wait_sessions()
        own, other = ensemble.followers()
        run = make_shell([own])
        holder = run.start("lock", "/l", *SHORT, "--", "sh", "-c", "trap '' TERM; " + SLEEPER[-1])
        pid = run.wait_for_pid()
        own.process.pause()
        try:
            make_shell([other])("lock", "/l", "--", "true")
            assert not is_running(pid)
            # It first tries for 30 s to close its session.
            assert holder.wait(45) == LOST
        finally:
            own.process.resume()

    @pytest.mark.timing
    def test_a_holder_survives_the_death_of_its_node(self, make_ensemble, make_shell):
        ensemble = make_ensemble().wait_sessions()
        leader = ensemble.leader()
        run = make_shell([leader, *ensemble.followers()])
        holder = run.start("elect", "/e", "me", *SHORT, "--", "sh", "-c", "echo $$ > pid; sleep 10")
        run.wait_for_pid()
        assert leader.http.get("/v1/elections/e").json["leader"]["text"] == "me"
        leader.kill()
        assert holder.wait(30) == 0

    def test_a_registration_lasts_as_long_as_its_command(self, run):
        service = run.start("register", "/services/a", "10.0.0.1:80", *SHORT, *SLEEPER)
        pid = run.wait_for_pid()
        first = json.loads(run("get", "/services/a", "--json"))
        assert first["text"] == "10.0.0.1:80"
        service.pause()
        eventually(lambda: run("ls", "/services") == "", "the session expires")
        service.resume()
        eventually(lambda: run("ls", "/services") == "a\n", "it has registered again")
        assert is_running(pid)
        service.terminate()
        assert run("ls", "/services") == ""


def test_quota_limits_a_subtree(run):
    run("set", "/limited", "abc")
    assert run("quota", "/limited", "--max-znodes", 1).split() == "USED LIMIT znodes 1 1 bytes 3 -".split()
    assert "(quota)" in run("set", "/limited/more", "x", status=70)
    assert json.loads(run("quota", "/limited", "--json"))["maxZnodes"] == 1
    run("quota", "/limited", "--remove")
    run("quota", "/limited", status=NOT_FOUND)


def test_earlier_and_slightly_old_values(run):
    since = json.loads(run("set", "/was", "old", "--json"))["zxid"]
    run("set", "/was", "new")
    assert run("get", "/was", "--max-stale", "0s") == "new\n"
    events = run.start("events", "/was", "--since", since, "--previous")
    eventually(lambda: "/was  new  (was old)" in events.output(), "the event is shown")


def _status_of(request, member):
    """Sends the bytes of a request that was meant for another address."""
    with socket.create_connection(("127.0.0.1", member.seat.http)) as connection:
        connection.sendall(request)
        return int(connection.recv(65_536)[9:12])


class TestTrouble:
    def test_status_says_what_is_wrong_and_what_to_do(self, make_ensemble, make_shell):
        ensemble = make_ensemble()
        run = make_shell(ensemble)
        eventually(lambda: "1 node may fail" in run("status"), "all is well")
        ensemble[1].kill()
        told = eventually(lambda: "is not running" in (text := run("status", status=1)) and text, "1 is down")
        assert "If another voter fails, writes stop" in told and "What to do: Start it" in told
        ensemble[2].kill()
        eventually(lambda: "reaches 1 of 3 voters" in run("status", status=UNAVAILABLE), "no quorum")
        assert run("get", "/", "--local") == "\n"
        run("set", "/a", "x", "--timeout", "1s", status=UNAVAILABLE)

    def test_a_redirect_that_cannot_be_followed_is_no_final_failure(self, run, shared):
        class Redirect(BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(307)
                self.send_header("Aviary-Node", "9")
                self.send_header("Location", "https://127.0.0.1:1" + self.path)
                self.send_header("Content-Length", "0")
                self.end_headers()

        with HTTPServer(("127.0.0.1", 0), Redirect) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            ports = server.server_port, shared[1].seat.http
            run("get", "/", "--endpoints", ",".join(f"127.0.0.1:{port}" for port in ports))
            server.shutdown()

    def test_a_write_avoids_a_node_that_hangs_and_is_never_applied_twice(self, make_ensemble, make_shell):
        ensemble = make_ensemble()
        hanging, other = ensemble.followers()
        hanging.process.pause()
        try:
            make_shell([hanging, other])("create", "/q/n", "--sequential")
            began = time.monotonic()
            make_shell([hanging])("create", "/q/n", "--sequential", "--timeout", "1s", status=UNKNOWN)
            assert time.monotonic() - began < 30
        finally:
            hanging.process.resume()
        assert len(other.http.get("/v1/children/q").json["children"]) in (1, 2)

    @staticmethod
    @contextmanager
    def intercepted(run, *arguments):
        """Runs a command whose first node is ready, takes the write, and then hangs.

        Yields the command and the bytes of its write.
        """
        with socket.create_server(("127.0.0.1", 0)) as server:
            run.env["AVIARY_ENDPOINTS"] = f"127.0.0.1:{server.getsockname()[1]},{run.env['AVIARY_ENDPOINTS']}"
            command = run.start(*arguments)
            with server.accept()[0] as probe:
                assert probe.recv(65_536).startswith(b"GET /readyz")
                probe.sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")
            with server.accept()[0] as connection:
                yield command, connection.recv(65_536)

    def test_a_write_whose_answer_is_lost_is_applied_once(self, shared, run):
        with self.intercepted(run, "create", "/lost/n", "--sequential") as (command, write):
            assert _status_of(write, shared[1]) == 201
            assert command.wait(30) == 0
        assert command.output().endswith("/lost/n0000000000\n")
        assert run("ls", "/lost") == "n0000000000\n"

    def test_a_refused_write_is_not_applied_by_a_late_copy(self, shared, run):
        run("create", "/late")
        with self.intercepted(run, "create", "/late") as (command, write):
            assert command.wait(30) == CONFLICT
        # The node may have closed the idle connection.
        shared[1].http.close()
        shared[1].http.delete(znode("/late")).expect(204)
        assert _status_of(write, shared[1]) == 409
        shared[1].http.get(znode("/late")).expect(404)

    def test_slow_work_avoids_a_node_that_hangs(self, run):
        run("set", "/slow", "x")
        with socket.create_server(("127.0.0.1", 0)) as silent:
            endpoints = f"127.0.0.1:{silent.getsockname()[1]},{run.env['AVIARY_ENDPOINTS']}"
            assert run("export", "/slow", "-e", endpoints)

    def test_another_machine_gets_a_token_only_with_tls(self, run):
        assert "https://0.0.0.0:1" in run("get", "/", "-e", "0.0.0.0:1", "--token", "x", "--timeout", "0s", status=UNAVAILABLE)

    def test_tls_and_tokens(self, make_ensemble, make_shell, tmp_path):
        own, foreign = Authority(tmp_path / "own"), Authority(tmp_path / "foreign")
        ensemble = tls.secure(make_ensemble(start=False), own, own).start().wait_ready()
        run = make_shell(ensemble)
        run("set", "/a", "x", "--cacert", own.ca, "--cert", own.pem("admin"))
        assert "--token" in run("get", "/a", "--cacert", own.ca, status=DENIED)
        assert run("get", "/a", "--cacert", own.ca, "--token", admin_token(ensemble[1])) == "x\n"
        assert "--cacert" in run("get", "/a", "--cacert", foreign.ca, status=DENIED)
        assert "--cacert" in run("get", "/a", status=UNAVAILABLE)
        ensemble[1].http.get(znode("/a")).expect(200)


class TestHelp:
    COMMANDS = (
        "status get set create rm ls tree watch events history rollback export import lock elect "
        "register"
    ).split()

    @pytest.mark.parametrize("command", COMMANDS)
    def test_has_examples(self, run, command):
        assert f"  aviary {command}" in run(command, "--help")

    @pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
    def test_completions_are_valid_scripts(self, run, shell, tmp_path):
        if not shutil.which(shell):
            pytest.skip(f"{shell} is not installed")
        (tmp_path / "script").write_text(script := run("--generate-completion-script", shell))
        assert all(command in script for command in self.COMMANDS)
        subprocess.run([shell, "-n", tmp_path / "script"], check=True)

    def test_paths_are_completed(self, run):
        run("set", "/complete/me", "x")
        script = """
            source <(aviary --generate-completion-script bash)
            COMP_WORDS=(aviary get /complete/m) COMP_CWORD=2 COMP_LINE=${COMP_WORDS[*]} COMP_POINT=22
            _aviary aviary /complete/m get
            echo "${COMPREPLY[@]}"
        """
        ended = subprocess.run(["bash", "-c", script], env=run.env, capture_output=True, check=True)
        assert ended.stdout.split() == [b"/complete/me"], ended.stderr
