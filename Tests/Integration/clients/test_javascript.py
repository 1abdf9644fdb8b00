"""The JavaScript client, installed outside the checkout."""

import json
import re
import shutil
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import pytest
from harness import aviary
from harness.client import znode
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually

from .installed import run

PACKAGE = aviary.ROOT / "clients/javascript"
PROGRAMS = Path(__file__).with_name("javascript")
BUNDLED = """
import { Aviary } from 'aviary-client'
const config = new Aviary().config('/bundled', { cache: process.argv[2] })
config.loaded().then(value => console.log(value.color)).finally(() => config.close())
"""


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("javascript")
    (folder / "package.json").write_text("{}")
    archive = run(folder, "npm", "pack", "--offline", PACKAGE).strip()
    run(folder, "npm", "install", "--offline", "--no-audit", f"./{archive}")
    return shutil.copytree(PROGRAMS, folder, dirs_exist_ok=True)


def endpoints(members):
    return {"AVIARY_ENDPOINTS": ",".join(f"127.0.0.1:{each.seat.http}" for each in members)}


@pytest.fixture(scope="module")
def node(project, make_shared_ensemble):
    """Runs a program of the project with an ensemble, and returns its output."""
    ensemble = make_shared_ensemble(["aviary"]).wait_sessions()
    ensemble[1].http.put(znode("/bundled/color", parents=True), "red").expect(201)
    return lambda *words: run(project, "timeout", "120", "node", *words, **endpoints(ensemble))


def test_decisions():
    run(PROGRAMS, "node", "decisions.mjs")


def test_readers():
    run(PROGRAMS, "node", "readers.mjs")


def test_no_request_outlives_its_abort() -> None:
    run(PROGRAMS, "timeout", "60", "node", "--expose-gc", "aborts.mjs")


def test_calls(node):
    node("calls.mjs")


@pytest.mark.long
def test_waiters_above_the_limit_take_free_long_polls(node):
    node("waiters.mjs")


def test_writes_need_no_global_crypto_which_node_18_lacks(node):
    program = """
        delete globalThis.crypto
        const aviary = new (await import('aviary-client')).Aviary()
        await aviary.updateDocument('/plain', () => ({ color: 'red' }))
        console.log((await aviary.get('/plain/color')).text)
    """
    assert node("--input-type=module", "--eval", program) == "red\n"


@pytest.mark.parametrize("platform", ["browser", "node"])
@pytest.mark.parametrize("form", ["esm", "cjs", "iife"])
def test_a_bundle_works(project, node, platform, form):
    (project / "app.mjs").write_text(BUNDLED)
    bundle = f"{platform}-{form}.{'mjs' if form == 'esm' else 'cjs'}"
    options = [f"--platform={platform}", f"--format={form}", f"--outfile={bundle}"]
    run(project, "esbuild", "app.mjs", "--bundle", *options)
    assert node(bundle, f"{bundle}.cache") == "red\n"
    assert json.loads((project / f"{bundle}.cache").read_text())["document"] == {"color": "red"}


def test_react_renders_each_value_once(project, node):
    options = ["--bundle", "--platform=node", "--outfile=react.cjs"]
    run(project, "esbuild", "react.mjs", *options, NODE_PATH="/usr/share/nodejs")
    assert node("react.cjs").split() == ["blue", "green", "red"]


def test_the_server_of_the_readme_answers_every_request(project, make_ensemble, monkeypatch):
    readme = (project / "node_modules/aviary-client/README.md").read_text()
    (project / "server.mjs").write_text(re.search("```js\n(.*?)```", readme, re.S)[1])
    monkeypatch.chdir(project)
    ensemble, port = make_ensemble(), free_port()
    leader, follower, last = members = [ensemble.leader(), *ensemble.followers()]
    variables = aviary.environment() | endpoints(members) | {"PORT": str(port)}
    variables["AVIARY_KEEP_ORDER"] = "1"
    server = Process("server", ["node", "server.mjs"], project / "server.log", variables)

    def ask():
        with closing(HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
            connection.request("GET", "/")
            return tuple(json.load(connection.getresponse()).values())

    def answers(old, new, current):
        def has_arrived():
            try:
                answer = ask()
            except OSError as error:
                pytest.fail(f"the server does not answer: {error}")
            if answer[0] not in (old, new):
                pytest.fail(f"the server answers {answer}")
            return answer == (new, current)

        eventually(has_arrived, f"it answers {new}, {current}", 60)

    def change(old, new):
        eventually(
            lambda: last.http.put(znode("/app/color", parents=True), new).expect(200, 201), new
        )
        answers(old, new, True)

    try:
        server.start()
        assert eventually(ask, "it listens") == ("blue", False)
        change("blue", "green")
        leader.kill()
        change("green", "red")
        for member in (follower, last):
            member.kill()
            answers("red", "red", False)
            server.kill()
            server.start()
            assert eventually(ask, "it listens") == ("red", False)
        ensemble.start().wait_ready()
        change("red", "white")
    finally:
        server.kill()
        print(server.output())
