"""The README's servers, with the installed package, answer every request during outages."""

import re
import shutil
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from time import monotonic, sleep

import httpx
import pytest
from aviary import Aviary
from harness import access, tls
from harness.aviary import ROOT, environment
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually

from ..installed import run

PACKAGE = ROOT / "clients/python"
SERVERS = {
    "flask": ("Flask", "--bind 127.0.0.1:{}"),
    "gevent": ("Flask", "--bind 127.0.0.1:{} --worker-class gevent"),
    "fastapi": ("FastAPI", "--port {}"),
}


@contextmanager
def serving(folder: Path, nodes: str) -> Iterator[list[str]]:
    """Runs each example with the README's command, and gives the URLs."""
    readme, processes, urls = (PACKAGE / "README.md").read_text(), [], []
    try:
        for name, (title, options) in SERVERS.items():
            pattern = f"## {title}\n.*?run `(.*?)`.*?```python\n(.*?)```"
            command, code = re.search(pattern, readme, re.DOTALL).groups()
            home, port = folder / name, free_port()
            home.mkdir(exist_ok=True)
            (home / "app.py").write_text(code)
            variables = environment() | {
                "AVIARY_ENDPOINTS": nodes,
                "AVIARY_KEEP_ORDER": "1",
                "AVIARY_CACERT": str(folder / "tls/ca.pem"),
                "AVIARY_TOKEN": access.token_of("app"),
                "PYTHONPATH": str(folder / "site"),
            }
            # gunicorn keeps its control socket in one of these.
            variables |= {"HOME": str(home), "XDG_RUNTIME_DIR": str(home)}
            words = [
                "env",
                "-C",
                home,
                sys.executable,
                "-m",
                *f"{command} {options.format(port)}".split(),
            ]
            processes.append(Process(name, words, home / f"{port}.log", variables).start())
            urls.append(f"http://127.0.0.1:{port}/")
        for each in processes:
            eventually(
                lambda each=each: re.search("Listening at|running on", each.output()), each, 60
            )
        yield urls
    finally:
        for process in processes:
            # SIGKILL would leave gunicorn's workers behind.
            process.terminate(60)
            print(process.output()[-2000:])


def settle(urls: list[str], color: str, current: bool, earlier: str | None = None) -> None:
    """Asks until all workers agree. No request may fail, or get another color than these."""
    streak, deadline = 0, monotonic() + 90
    with httpx.Client(trust_env=False, timeout=60, headers={"Connection": "close"}) as http:
        while streak < 20:
            answers = [http.get(url).raise_for_status().json() for url in urls]
            assert all(each["color"] in (color, earlier) for each in answers), answers
            assert monotonic() < deadline, answers
            streak = (
                streak + 1 if answers == [{"color": color, "current": current}] * len(urls) else 0
            )
            sleep(0.1)


@pytest.mark.long
def test_the_servers_answer_through_outages(make_ensemble, tmp_path):
    source = shutil.copytree(PACKAGE, tmp_path / "source")
    offline = ["--no-index", "--no-deps", "--no-build-isolation"]
    run(tmp_path, sys.executable, "-m", "pip", "install", *offline, "-t", "site", source)
    authority = tls.Authority(tmp_path / "tls")
    line = access.write_tokens(tmp_path / "tokens", app="write /app").read_text()
    authority.tokens.write_text(authority.tokens.read_text() + line)
    ensemble = tls.secure(make_ensemble(start=False), authority).start().wait_ready()
    members = [ensemble.leader(), *ensemble.followers()]
    nodes = ",".join(f"127.0.0.1:{each.seat.http}" for each in members)
    with Aviary(nodes, timeout=60, cacert=authority.ca, token=access.token_of("app")) as client:
        client.set("/app/color", "green")
        with serving(tmp_path, nodes) as urls:
            settle(urls, "green", True, earlier="blue")
            members[0].kill()
            settle(urls, "green", True)
            client.set("/app/color", "red")
            settle(urls, "red", True, earlier="green")
            members[1].kill()
            settle(urls, "red", False)
        with serving(tmp_path, nodes) as urls:
            settle(urls, "red", False)
            ensemble.start(members[0].id, members[1].id)
            client.set("/app/color", "pink")
            settle(urls, "pink", True, earlier="red")
