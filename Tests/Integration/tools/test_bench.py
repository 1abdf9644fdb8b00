"""`make bench` without its measurements: its requests, its verdicts, and what it writes."""

import importlib
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from harness.aviary import ROOT

PAGE = "Top\n<!-- bench: summary -->\n<!-- end -->\n<!-- bench: tls fleet idle -->\n<!-- end -->\n"


@pytest.fixture
def module(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "Benchmarks")
    monkeypatch.syspath_prepend(ROOT / "clients/python")
    return importlib.import_module


@pytest.fixture
def run(module, monkeypatch, tmp_path):
    """Runs the named sections. Each reports the given rate, or fails if that is None."""
    program = module("run")
    (tmp_path / "page").write_text(PAGE)
    monkeypatch.setattr(program, "conditions", lambda _: "a machine.")
    monkeypatch.setattr(program, "raise_descriptor_limit", lambda: None)
    monkeypatch.setattr(program.Sections, "floor", lambda _: {"disk": 1, "loopback": 1})

    def call(**rates):
        for name, rate in rates.items():

            def section(bench, name=name, rate=rate):
                figures = {"Aviary": [rate or sys.exit("broken")], "Consul": [10]}
                bench.add(name, "/s", figures, ("Consul", ">=", 1.5), headline=name.upper())

            monkeypatch.setattr(program.Sections, name, section)
        files = [f"--json={tmp_path}/json", f"--page={tmp_path}/page"]
        monkeypatch.setattr(sys, "argv", ["run.py", *files, "--only", *rates])
        program.main()

    return call


def test_a_failed_section_loses_no_other_and_can_be_repeated(run, tmp_path):
    with pytest.raises(SystemExit, match="--only fleet$"):
        run(tls=11, fleet=None, idle=33)
    assert "Not measured in this run: `fleet`." in (tmp_path / "page").read_text()
    run(fleet=22)
    text = (tmp_path / "page").read_text()
    assert "| tls | /s | 11 | 10 |\n| fleet | /s | 22 | 10 |\n| idle | /s | 33 | 10 |" in text
    assert "| FLEET | /s | 22 | 10 |" in text
    assert text.startswith("Top\n") and "Not measured" not in text


def test_targets_are_only_in_the_output(run, tmp_path, capsys):
    run(tls=14, fleet=15)
    output = capsys.readouterr().out
    assert "MISSED: tls: 1.40 × Consul" in output and "met: fleet: 1.50 × Consul" in output
    assert "1.5" not in (tmp_path / "page").read_text()


def test_the_page_tells_which_section_is_from_another_run(module):
    def section(conditions, day):
        floor = {"disk": 1, "loopback": 1}
        return module("results").Section(conditions, day, floor=floor, seconds=1)

    sections = {"tls": section("new.", "2027-01-02"), "idle": section("old.", "2027-01-01")}
    assert list(module("page").conditions(sections))[:2] == [
        "Measured on 2027-01-01: old.",
        "The section `tls` was measured separately, on 2027-01-02: new.",
    ]


def test_a_section_can_be_added_without_the_program_that_measures_the_machine(
    run, module, monkeypatch, tmp_path
):
    (tmp_path / "page").write_text(PAGE + "<!-- bench: conditions -->\n<!-- end -->\n")
    run(tls=11)
    monkeypatch.setattr(module("run").Sections, "floor", lambda _: {})
    run(fleet=22)
    text = (tmp_path / "page").read_text()
    assert "| tls | /s | 11 | 10 |\n| fleet | /s | 22 | 10 |" in text
    assert "before 1 of the sections" in text


def test_the_page_names_only_real_sections_and_each_once(module):
    parts = module("page").PART.findall((ROOT / "docs/reference/performance.md").read_text())
    names = [name for part in parts for name in part[1].split()]
    assert len(names) == len(set(names))
    assert set(names) - set(module("run").FULL) == {"summary", "conditions"}


@pytest.mark.parametrize(
    ("rest", "body"),
    [
        (b"200 OK\r\nContent-Length: 3\r\n\r\nabc", b"abc"),
        (b"304 Not Modified\r\nContent-Length: 3\r\n\r\n", b""),
        (b"200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n2\r\n\nc\r\n0\r\n\r\n", b"a\nc"),
    ],
)
def test_an_answer_counts_only_when_it_is_whole(module, rest, body):
    parse, answer = module("cost.answers").parse, b"HTTP/1.1 " + rest
    assert not any(parse(answer[:end]) for end in range(len(answer)))
    assert parse(answer).body == body


def test_the_generator_of_the_fleet_compiles(module, tmp_path):
    assert module("fleet.fleet").build_generator(tmp_path).exists()


def test_the_requests_are_those_of_the_python_client(module):
    aviary, deployment, seen = module("aviary"), module("cost.deployment"), {}

    class Refusing(BaseHTTPRequestHandler):
        def refuse(self):
            seen.setdefault(self.command, (self.path, dict(self.headers)))
            body = b'{"code": "forbidden", "status": 403, "outcome": "not-applied", "detail": ""}'
            self.send_response(403)
            self.send_header("Aviary-Node", "1")
            self.send_header("Content-Type", "application/problem+json")
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_PUT = refuse

    with HTTPServer(("127.0.0.1", 0), Refusing) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        with aviary.Aviary(url, token=deployment.TOKEN, timeout=60) as client:
            for call in lambda: client.get("/a"), lambda: client.set("/a", ""):
                with pytest.raises(aviary.AviaryError):
                    call()
        server.shutdown()
    assert len(seen["PUT"][1].pop("Idempotency-Key")) == 32
    for method, query in ("GET", deployment.GET_QUERY), ("PUT", deployment.PUT_QUERY):
        target, fields = seen[method]
        assert target == "/v1/znodes/a" + query
        own = {name: fields[name] for name in fields.keys() - {"Host", "Content-Length"}}
        assert own == deployment.CLIENT_FIELDS
