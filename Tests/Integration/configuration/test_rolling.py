"""`exec --rolling`, and wrappers inside each other."""

import json
import re
import socket
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import httpx
import pytest
from harness.aviary import ROOT
from harness.ports import free_port
from harness.waiting import eventually

from .support import settings_in

PROGRAM = "echo $N >>starts; test $N = crash && exit 3; echo $N >state; exec sleep 600"
CHECK = [
    "--check-command",
    "grep -q good state && tail -1 starts | grep -q good",
    "--check-interval",
    "200ms",
]
SERVER = """
import http.server, os, signal
version = str(int(os.environ["VERSION"])).encode()
if version == b"4":
    signal.alarm(10)
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\nContent-Length: 1\\r\\n\\r\\n" + version)
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Page).serve_forever()
"""


def cached(cli):
    return cli.text("c") and json.loads(cli.text("c"))["document"]["n"]


@pytest.mark.parametrize("wrong", ["crash", "sick"])
def test_a_wrong_value_leads_back_also_at_a_start(cli, top, wrong):
    def wait_for(starts):
        eventually(lambda: cli.text("starts").split() == starts.split(), starts)

    options = ["--rolling", f"{top}-lock", "--cache", "c", *CHECK, "--check-deadline", "5s"]
    command = ["aviary", "exec", top, *options, "--", "sh", "-c", PROGRAM]
    cli.run("set", f"{top}/n", "good")
    first = cli.start(*command)
    eventually(lambda: cached(cli) == "good", "it has worked")
    cli.run("set", f"{top}/n", wrong)
    wait_for(f"good {wrong} good")
    assert "last good values" in first.output()
    first.terminate()
    cli.start(*command)
    wait_for(f"good {wrong} good {wrong} good")
    cli.run("set", f"{top}/n", "good2")
    eventually(lambda: cached(cli) == "good2", "the next change has worked")


def test_an_instance_that_cannot_return_keeps_the_lock(cli, top):
    options = ["--rolling", f"{top}-lock", "--cache", "c", *CHECK]
    program = f": >state; test -e down && exit 4; {PROGRAM}"
    cli.run("set", f"{top}/n", "good")
    running = cli.start("aviary", "exec", top, *options, "--", "sh", "-c", program)
    eventually(lambda: cached(cli) == "good", "it has worked")
    (cli.folder / "down").touch()
    cli.run("set", f"{top}/n", "good2")
    eventually(lambda: "the other instances wait" in running.output(), "both values have failed")
    assert cli.run("ls", f"{top}-lock").stdout
    (cli.folder / "down").unlink()
    cli.run("lock", f"{top}-lock", "--", "grep", "-qx", "good", "state")


def test_an_undo_does_not_wait_for_the_deadline(cli, top):
    options = ["--rolling", f"{top}-lock", "--cache", "c", *CHECK, "--check-deadline", "10m"]
    cli.run("set", f"{top}/n", "good")
    cli.start("aviary", "exec", top, *options, "--", "sh", "-c", PROGRAM)
    eventually(lambda: cached(cli) == "good", "it has worked")
    (cli.folder / "state").unlink()
    for value in ["sick\n", "good\n"]:
        cli.run("set", f"{top}/n", value.strip())
        eventually(lambda value=value: cli.text("state") == value, value)


def on_probation(cli, top, name, probation, program, *options):
    options = ["--rolling", f"{top}-lock", "--probation", probation, "--cache", name, *options]
    options += ["--check-command", f"test ! -e {name}.sick", "--check-interval", "100ms"]
    script = f"echo $N >>{name}.starts; {program}; exec sleep 600"
    return cli.start("aviary", "exec", top, *options, "--", "sh", "-c", script)


@pytest.mark.parametrize("failure", ["exit 3", "touch c.sick"])
def test_a_late_failure_leads_back_and_warns_new_instances(cli, top, failure):
    program = f"rm -f c.sick; test $N = late && sleep 1 && {failure}"
    cli.run("set", f"{top}/n", "good")
    first = on_probation(cli, top, "c", "6s", program)
    eventually(lambda: cached(cli) == "good", "it has lasted")
    cli.run("set", f"{top}/n", "late")
    eventually(lambda: '"refused"' in cli.run("tree", f"{top}-lock").stdout, "the mark shows it")
    eventually(lambda: len(cli.text("c.starts").split()) >= 3, "it has started again")
    assert (cli.text("c.starts").split(), cached(cli)) == (["good", "late", "good"], "good")
    new = on_probation(cli, top, "new", "6s", "exit 3")
    assert new.wait(30) == 3 and "other instances have refused" in new.output()
    first.terminate()
    assert cli.run("ls", f"{top}-lock/instances").stdout == ""


def test_values_that_have_lasted_elsewhere_free_the_lock(cli, top):
    cli.run("set", f"{top}/n", "good")
    cli.run("exec", top, "--cache", "c", "--once", "--", "true")
    on_probation(cli, top, "c", "1h", "true")
    eventually(lambda: cli.text("c.starts"), "it runs")
    cli.run("set", f"{top}/n", "new")
    eventually(lambda: "new" in cli.text("c.starts"), "it is on probation")
    cli.run("lock", f"{top}-lock", "--wait", "1s", "--", "true", status=75)
    on_probation(cli, top, "other", "1s", "true")
    cli.run("lock", f"{top}-lock", "--", "true")
    assert cached(cli) == "good"


def test_a_slow_start_does_not_use_up_the_probation(cli, top):
    cli.run("set", f"{top}/n", "good")
    cli.run("exec", top, "--cache", "c", "--once", "--", "true")
    cli.run("set", f"{top}/n", "slow")
    (cli.folder / "c.sick").touch()
    program = "test $N = slow && sleep 3 && rm c.sick && sleep 1 && exit 3"
    running = on_probation(cli, top, "c", "3s", program)
    eventually(lambda: "last good values" in running.output() or not running.alive, "it has failed")
    assert running.alive and cached(cli) == "good"


def test_instances_with_one_host_name_and_pid_have_a_mark_each(cli, top, container, request):
    def marks():
        found = cli.run("get", f"{top}-lock/instances", "--format", "json").stdout
        return {name: json.loads(text)["instance"] for name, text in json.loads(found).items()}

    def start():
        options = ["--rolling", f"{top}-lock", "--probation", "100ms", "--check-command", "true"]
        options += ["--check-interval", "100ms"]
        running = cli.start(*container, "aviary", "exec", top, *options, "--", "sleep", "600")
        # unshare does not pass SIGTERM on.
        request.addfinalizer(running.kill)
        return running

    plain = f"{socket.gethostname()}.1"
    cli.run("set", f"{top}/n", "good")
    killed = start()
    earlier = eventually(lambda: marks()[plain], "the first has the plain name")
    killed.kill()
    start()
    eventually(lambda: marks()[plain] != earlier, "its successor has that name", 15)
    assert list(marks()) == [plain]
    start()
    start()
    eventually(lambda: len(set(marks().values())) == 3, "each has a mark")
    assert all(name.startswith(plain) for name in marks())


def test_a_failure_does_not_spoil_the_cache(cli, top):
    command = ["exec", top, "--cache", "c", "--", "sh", "-c", PROGRAM]
    cli.run("set", f"{top}/n", "good")
    running = cli.start("aviary", *command)
    eventually(lambda: cli.text("state"), "it runs")
    cli.run("set", f"{top}/n", "crash")
    assert running.wait(30) == 3
    cli.run(*command, status=3)
    assert cached(cli) == "good"


def test_a_start_needs_the_right_to_lock(cli, top):
    cli.run("set", f"{top}/n", "good")
    cli.run("exec", top, "--rolling", "/foreign", "--", "true", status=77)
    cli.run("lock", f"{top}-l", "--", "aviary", "exec", top, "--rolling", f"{top}-l", "--", "true")


@pytest.mark.parametrize("order", [1, -1])
def test_nested_wrappers_signal_once_after_the_unlisting(cli, top, order):
    cli.run("set", f"{top}/n", "1")
    outer, inner = [["aviary", "exec", top, "--"], ["aviary", "register", f"{top}-s", "--"]][
        ::order
    ]
    script = f"""
import signal, subprocess
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print("up", flush=True)
signal.sigwait([signal.SIGTERM])
status = subprocess.run(["aviary", "get", "{top}-s"]).returncode
print("found", status, signal.sigtimedwait([signal.SIGTERM], 1))
"""
    running = cli.start(*outer, *inner, sys.executable, "-c", script)
    eventually(lambda: "up" in running.output(), "it runs")
    running.terminate()
    assert "found 66 None" in running.output()


def block(guide, language, containing):
    blocks = re.findall(f"(?s)```{language}\n(.*?)```", (ROOT / "docs/guides" / guide).read_text())
    return next(each for each in blocks if containing in each)


@pytest.mark.long
def test_five_instances_answer_every_request(make_ensemble, shell, tmp_path):
    ensemble = make_ensemble(settings=settings_in(tmp_path))
    cli = shell.use(ensemble, "root")
    front, *ports = (free_port() for _ in range(6))
    (tmp_path / "server").write_text(f"#!{sys.executable}{SERVER}")
    (tmp_path / "server").chmod(0o755)
    template = block("discovery.md", "nginx", "upstream").replace("8080", str(front))
    (tmp_path / "nginx.mustache").write_text(template)
    cli.run("set", "/app/version", "1")
    line = "exec " + block("programs.md", "sh", "aviary register")
    instances = [cli.start("sh", "-c", line, PORT=str(port), NAME=str(port)) for port in ports]
    cli.start("sh", "-c", "exec " + block("discovery.md", "sh", "aviary render"))
    eventually(
        lambda: all(f":{port}" in cli.text("nginx.conf") for port in ports), "all are listed", 60
    )
    cli.start("nginx", "-p", ".", "-c", "nginx.conf", "-g", "daemon off;")
    eventually(lambda: cli.text("nginx.pid"), "nginx runs")
    answers = []
    is_over = threading.Event()

    def load():
        with httpx.Client(trust_env=False, timeout=30, headers={"Connection": "close"}) as http:
            while not is_over.wait(0.01):
                answers.append(http.get(f"http://127.0.0.1:{front}/").raise_for_status().text)

    def wait_until_all(say, times):
        eventually(lambda: all(each.output().count(say) == times for each in instances), say, 240)

    with ThreadPoolExecutor(1) as pool:
        loading = pool.submit(load)
        try:
            cli.run("set", "/app/version", "2")
            wait_until_all("listing", 2)
            wrong = json.loads(cli.run("set", "/app/version", "8o", "--json").stdout)
            wait_until_all("last good values", 1)
            wait_until_all("listing", 3)
            cli.run("undo", wrong["zxid"], "-y")
            cli.run("set", "/app/version", "3")
            eventually(lambda: "3" in answers or loading.done(), "the rollout has begun", 60)
            ensemble.leader().kill()
            wait_until_all("listing", 4)
            cli.run("set", "/app/version", "4")
            wait_until_all("last good values", 2)
            wait_until_all("listing", 6)
        finally:
            is_over.set()
        loading.result()
    print(len(answers), "answers")
    assert {"2", "3", "4"} <= set(answers) and all(each.alive for each in instances)
