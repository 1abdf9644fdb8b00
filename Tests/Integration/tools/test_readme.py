"""What the pages show is run as it stands there, on three nodes."""

import json
import os
import re
import shutil
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness import access, aviary, documents, tls
from harness.client import znode
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually

START, WATCHES = "docs/guides/start.md", "docs/guides/watches.md"
BACKUP, HISTORY = "docs/operations/backup.md", "docs/guides/history.md"
CLI, CLIENTS = "docs/guides/cli.md", "docs/guides/clients.md"
LOCKS = "docs/guides/locks.md"
SECTION = "Long polls"


@pytest.fixture
def start(tmp_path):
    """Starts processes that end with the test."""
    processes = []

    def run(name, command, **options):
        process = Process(name, command, tmp_path / name, cwd=tmp_path, **options)
        processes.append(process)
        return process.start()

    yield run
    for process in processes:
        process.kill()
        print(f"----- {process.name}\n{process.tail()}")


def _put(member, value, path="/greeting"):
    return member.http.put(znode(path), value).expect(200, 201).json["zxid"]


class TestTheShellLoop:
    @pytest.fixture(params=["bash", "sh"])
    def loop(self, request, make_ensemble, start):
        """The ensemble, and the loop that runs: its lines as it has printed them."""
        ensemble = make_ensemble()
        (shown,) = documents.blocks(WATCHES, SECTION, "sh")
        assert len(shown.text.splitlines()) == 3
        process = start("loop", [request.param, "-c", documents.on(ensemble, shown.text)])
        return ensemble, lambda: process.output().splitlines()

    def test_prints_what_the_page_shows(self, loop):
        ensemble, printed = loop
        (output,) = documents.blocks(WATCHES, SECTION, "text")
        lines = output.text.splitlines()
        for number, line in enumerate(lines, 1):
            _put(ensemble[1], line)
            eventually(lambda: printed() == lines[:number], f"it prints {line!r}")

    def test_prints_every_value_it_waits_for(self, loop):
        ensemble, printed = loop
        wanted = []
        for number in range(12):
            wanted.append(f"value {number} ä \\n")
            _put(ensemble[1 + number % 3], wanted[-1])
            eventually(lambda: printed() == wanted, f"it prints {wanted[-1]!r}", timeout=10)
        # An empty value has nothing to print, and the loop goes on.
        for value in (b"", b"after the empty one", b"two\nlines"):
            _put(ensemble[3], value)
        eventually(lambda: printed()[-2:] == ["two", "lines"], "it goes on")

    def test_goes_on_when_the_znode_or_the_node_comes_back(self, loop):
        ensemble, printed = loop
        _put(ensemble[1], "one")
        eventually(lambda: printed() == ["one"], "it prints the first")
        ensemble[1].http.delete(znode("/greeting")).expect(204)
        _put(ensemble[1], "two")
        eventually(lambda: printed() == ["one", "two"], "it prints the second")
        # The node that it asks.
        ensemble[2].kill()
        _put(ensemble[1], "three")
        ensemble[2].start()
        eventually(lambda: printed()[-1] == "three", "it prints what it missed")
        ensemble[2].wait_ready()
        ensemble[2].stop()
        _put(ensemble[3], "four")
        ensemble[2].start().wait_ready()
        _put(ensemble[3], "five")
        eventually(lambda: printed()[-1] == "five", "it goes on")


@pytest.fixture
def use(tmp_path, monkeypatch):
    """Makes the command `aviary` use the first node of an ensemble, and returns the ensemble."""

    def prepare(ensemble):
        monkeypatch.setenv("PATH", f"{aviary.binary().parent}:{os.environ['PATH']}")
        monkeypatch.setenv("AVIARY_ENDPOINTS", documents.on(ensemble, "127.0.0.1:7181"))
        monkeypatch.setenv("HOME", str(tmp_path))
        return ensemble

    return prepare


@pytest.mark.parametrize("nodes", [1, 3])
def test_the_readme(make_ensemble, use, tmp_path, nodes):
    ensemble = use(make_ensemble(("aviary",) * nodes).wait_sessions())
    documents.run(ensemble, documents.blocks("README.md", language="console"), tmp_path)


@pytest.mark.parametrize("nodes", [1, 3])
def test_the_crontab_line(make_ensemble, use, tmp_path, nodes):
    use(make_ensemble(("aviary",) * nodes).wait_sessions())
    (crontab,) = documents.blocks(LOCKS, language="crontab")
    # The two starts must not fall into different periods.
    line = crontab.text.split(maxsplit=5)[5].replace("1h", "365d")
    jobs = [subprocess.Popen(["sh", "-c", line]) for _ in range(2)]
    assert sorted(job.wait(60) for job in jobs) == [0, 0]
    assert len((tmp_path / "job.log").read_text().splitlines()) == 1


def test_the_page_about_the_command_line(make_ensemble, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", f"{aviary.binary().parent}:{os.environ['PATH']}")
    ensemble = make_ensemble().wait_sessions()
    documents.run(ensemble, documents.blocks(CLI, language="console"), tmp_path)


def test_the_page_about_locks(make_ensemble, use, tmp_path):
    ensemble = use(make_ensemble().wait_sessions())
    documents.run(ensemble, documents.blocks(LOCKS, language="console"), tmp_path)
    ensemble.wait_equal()
    assert ensemble[3].http.get(znode("/result")).expect(200).json["text"] == "by you"


def test_the_clients_with_tls_and_a_token(make_ensemble, use, tmp_path, monkeypatch):
    authority = tls.Authority(tmp_path / "tls")
    line = access.write_tokens(tmp_path / "token", app="write /app").read_text()
    authority.tokens.write_text(authority.tokens.read_text() + line)
    ensemble = tls.secure(make_ensemble(("aviary",), start=False), authority)
    use(ensemble.start().wait_ready())
    monkeypatch.setenv("AVIARY_TOKEN", access.token_of("app"))
    monkeypatch.setenv("PYTHONPATH", str(aviary.ROOT / "clients/python"))
    commands, program = documents.blocks(CLIENTS, "TLS and a token")
    documents.run(ensemble, [commands], tmp_path)
    python = [sys.executable, "-c", documents.on(ensemble, program.text)]
    assert subprocess.check_output(python, cwd=tmp_path, text=True, timeout=60) == "blue\n"


def test_the_page_about_watches_and_retries(make_ensemble, tmp_path):
    ensemble = make_ensemble().wait_sessions()
    documents.run(ensemble, documents.blocks(WATCHES, language="console"), tmp_path)


def test_the_retries_work_right_after_the_start(make_ensemble, tmp_path):
    shown = documents.blocks(WATCHES, language="console")
    first = [block.heading for block in shown].index("Retrying a write")
    documents.run(make_ensemble(), [shown[0], *shown[first:]], tmp_path)


def test_the_page_about_history(make_ensemble, tmp_path, monkeypatch):
    ensemble = make_ensemble().wait_announced().wait_sessions()
    monkeypatch.setenv("PATH", f"{aviary.binary().parent}:{os.environ['PATH']}")
    monkeypatch.setenv("AVIARY_ENDPOINTS", f"127.0.0.1:{ensemble[1].seat.http}")
    for page in (HISTORY, "docs/guides/secrets.md", "docs/guides/deployments.md"):
        documents.run(ensemble, documents.blocks(page, language="console"), tmp_path)
        ensemble[1].http.delete("/v1/znodes/app?recursive=true").expect(204, 404)


@pytest.mark.parametrize("shell", ["bash", "sh"])
def test_the_loop_that_follows_events(make_ensemble, start, shell):
    ensemble = make_ensemble()
    (shown,) = documents.blocks(WATCHES, "Events and their cursors", "sh")
    process = start("loop", [shell, "-c", documents.on(ensemble, shown.text)])
    _put(ensemble[1], "first", "/color")

    def values():
        batches = [json.loads(line) for line in process.output().splitlines()]
        return [event["text"] for batch in batches for event in batch["events"]]

    def begun():
        _put(ensemble[1], "first", "/color")
        return values()

    eventually(begun, "it tells of the first", pause=0.2)
    wanted = []
    for number in range(30):
        wanted.append(f'number {number} \\n "next":"x"')
        _put(ensemble[1 + 2 * (number % 2)], wanted[-1], f"/color/{number % 4}")
        # The node that it asks.
        if number == 10:
            ensemble[2].kill()
        if number == 15:
            ensemble[2].start()
    eventually(lambda: [v for v in values() if v != "first"] == wanted, "it tells of everything")


def test_the_loop_stops_at_a_cursor_that_is_no_longer_valid(make_ensemble, start):
    ensemble = make_ensemble().wait_sessions()
    (shown,) = documents.blocks(WATCHES, "Events and their cursors", "sh")
    loop = shown.text.replace("since=now url", "since=0000000100000001.z.0badbeef url")
    process = start("loop", ["sh", "-c", documents.on(ensemble, loop)])
    process.wait(20)
    assert "read the state again" in process.output()


class Page:
    """A page of another origin, and what its browser reports."""

    # What the page shows, each time it changes, and each reset that its stream is told.
    _REPORTER = """
        let last = Promise.resolve()
        const report = (...what) => {
            const sent = {method: 'POST', body: JSON.stringify(what)}
            last = last.then(() => fetch('/report', sent))
        }
        new MutationObserver(() => report('shown', document.body.firstElementChild.textContent))
            .observe(document.body.firstElementChild, {childList: true, subtree: true})
        const Original = EventSource
        window.EventSource = function (url) {
            const source = new Original(url)
            source.addEventListener('reset', () => report('reset', url))
            source.addEventListener('error', () => report('error', source.readyState))
            return source
        }
    """

    def __init__(self, port, shown):
        self.reports = []
        self.origin = f"http://127.0.0.1:{port}"
        head, script, tail = shown.partition("<script>")
        body = f"{head}<script>{self._REPORTER}</script>{script}{tail}"
        document = f'<!doctype html><meta charset="utf-8"><body>{body}</body>'
        reports = self.reports

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                self._answer(200 if self.path == "/" else 404, document.encode())

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                reports.append(tuple(json.loads(body)))
                self._answer(204, b"")

            def _answer(self, status, body):
                self.send_response(status)
                self.send_header("Content-Type", "text/html")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", port), Handler)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def shown(self):
        return [text for kind, text in self.reports if kind == "shown"]

    def shows(self, text, timeout=30):
        eventually(lambda: self.shown()[-1:] == [text], f"the page shows {text!r}", timeout)


@pytest.fixture
def chromium(start, tmp_path):
    """Opens a page."""
    executable = shutil.which("chromium") or shutil.which("google-chrome")
    if executable is None:
        pytest.skip("neither chromium nor google-chrome is installed")

    def open_page(address):
        flags = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"]
        profile = f"--user-data-dir={tmp_path / 'profile'}"
        # Without this it ends when the page is loaded.
        debugging = "--remote-debugging-port=0"
        return start("chromium", [executable, *flags, profile, debugging, address])

    return open_page


class TestTheBrowserPage:
    @pytest.fixture
    def opened(self, make_ensemble, chromium):
        """The ensemble and the page, made for one that allows its origin."""
        port = free_port()
        ensemble = make_ensemble(settings={"http.cors.origins": f"http://127.0.0.1:{port}"})
        shown = (aviary.ROOT / "examples/event-source.html").read_text()
        page = Page(port, documents.on(ensemble, shown))
        _put(ensemble[2], "hello")
        eventually(
            lambda: ensemble[1].http.get(znode("/greeting")).status == 200, "node 1 has it"
        )
        chromium(page.origin)
        page.shows("hello", timeout=60)
        yield ensemble, page
        page.server.shutdown()
        print(page.reports)

    def test_shows_every_value_also_what_it_missed(self, opened):
        ensemble, page = opened
        wanted = ["hello"]
        for number in range(20):
            wanted.append(f"value {number} ä")
            _put(ensemble[1 + number % 3], wanted[-1])
        eventually(lambda: page.shown() == wanted, "it shows every value, in order")
        ensemble[3].http.delete(znode("/greeting")).expect(204)
        page.shows("(none)")
        _put(ensemble[3], "again")
        page.shows("again")
        # The node goes away and comes back: what happened meanwhile is told once.
        before = len(page.shown())
        ensemble[1].kill()
        missed = [f"missed {number}" for number in range(3)]
        for value in missed:
            _put(ensemble[2], value)
        ensemble[1].start().wait_ready()
        eventually(lambda: page.shown()[before:] == missed, "it shows what it missed")
        ensemble[1].stop()
        _put(ensemble[2], "missed at a stop")
        ensemble[1].start().wait_ready()
        page.shows("missed at a stop")
        assert page.shown()[before:] == [*missed, "missed at a stop"]
        assert not [report for report in page.reports if report[0] == "reset"]

    def test_begins_again_when_its_cursor_is_of_no_use(self, opened):
        ensemble, page = opened
        _put(ensemble[2], "of the old ensemble")
        page.shows("of the old ensemble")
        # Another ensemble at the same addresses: no cursor of the old one means anything.
        ensemble.kill()
        for member in ensemble:
            for folder in ("version-2", "aviary-history"):
                shutil.rmtree(member.data / folder)
        ensemble.start().wait_ready()
        _put(ensemble[3], "of the new ensemble")
        page.shows("of the new ensemble", timeout=60)
        assert "reset" in [kind for kind, _ in page.reports]
        _put(ensemble[2], "and on")
        page.shows("and on")
