"""What the Python and JavaScript clients cost three nodes, with TLS and a token."""

import json
import random
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from statistics import median

import pytest
from harness import access, aviary, tls
from harness.client import znode
from harness.relay import Relay
from harness.waiting import eventually

DRIVERS = Path(__file__).with_name("drivers")
PROGRAMS = {
    "python": [sys.executable, DRIVERS / "fleet.py"],
    "javascript": ["node", DRIVERS / "fleet.mjs"],
}
NAMES = ["a", "b", "-", "__proto__", "\u00e9", "e\u0301", 'q"}', "a0", "\uff21"]
# A node orders these by the names of their znodes, which a client does not know.
ESCAPED = ["a/b", "\U0001f600"]
LEAVES = ["", "x", '\\",:{', "1", 1, 2.5, True, None, {}, [1, None, {"a": None}]]


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    folder = tmp_path_factory.mktemp("fleets")
    authority = tls.Authority(folder / "tls")
    line = access.write_tokens(folder / "token", app="write /").read_text()
    authority.tokens.write_text(authority.tokens.read_text() + line)
    return authority


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble, authority):
    made = make_shared_ensemble(start=False, settings={"cluster.silenceLimit": "10s"})
    return tls.secure(made, authority).start().wait_ready().wait_sessions()


@pytest.fixture
def path(tmp_path):
    return f"/{tmp_path.name}"


@pytest.fixture
def relay(ensemble):
    with Relay(ensemble[1].seat.http) as made:
        yield made


@pytest.fixture(params=PROGRAMS)
def start(request, authority):
    def start(ports, *words):
        variables = aviary.environment() | {
            "PYTHONPATH": str(aviary.ROOT / "clients/python"),
            "AVIARY_ENDPOINTS": ",".join(f"127.0.0.1:{port}" for port in ports),
            "AVIARY_TOKEN": access.token_of("app"),
            "AVIARY_CACERT": str(authority.ca),
            "NODE_EXTRA_CA_CERTS": str(authority.ca),
        }
        command = ["timeout", "120", *PROGRAMS[request.param], *map(str, words)]
        process = subprocess.Popen(command, env=variables, stdout=subprocess.PIPE)
        stack.callback(stack.enter_context(process).terminate)
        return process

    with ExitStack() as stack:
        yield start


def put(ensemble, path, document, headers=None):
    target = f"/v1/documents{path}?values=exact"
    ensemble[1].http.request("PUT", target, json.dumps(document), headers).expect(200)


def test_a_change_costs_its_own_size(ensemble, start, relay, path):
    chance, costs = random.Random(1), []
    document = {f"key{n:04}": chance.randbytes(25).hex() for n in range(1000)}
    put(ensemble, path, document)
    lines = start([relay.port], "follow", 1, path, "text").stdout
    assert json.loads(lines.readline()) == document
    for name in list(document)[:15]:
        before, document[name] = relay.downloaded, chance.randbytes(25).hex()
        ensemble[1].http.put(znode(f"{path}/{name}"), document[name]).expect(200)
        assert json.loads(lines.readline()) == document
        costs.append(relay.downloaded - before)
    print("bytes for each change:", costs)
    assert median(costs) <= 1500


def change(chance, names, folder, depth=0):
    name = chance.choice(names)
    if depth < 2 and chance.random() < 0.4:
        old = folder.get(name)
        return folder | {
            name: change(chance, names, old if isinstance(old, dict) else {}, depth + 1)
        }
    if chance.random() < 0.3:
        return {key: value for key, value in folder.items() if key != name}
    return folder | {name: chance.choice(LEAVES)}


@pytest.mark.parametrize("values", ["text", "exact"])
def test_patched_and_whole_documents_agree(ensemble, start, path, values):
    chance, document = random.Random(values), {"padding": "x" * 1000}
    put(ensemble, path, document)
    lines = start([ensemble[2].seat.http], "follow", 1, path, values).stdout
    assert json.loads(lines.readline()) == document
    for step in range(60):
        names = NAMES if step < 40 else NAMES + ESCAPED
        document = change(chance, names, document) | {"step": step}
        put(ensemble, path, document, {"If-Match": "*"})
        whole = ensemble[1].http.get(f"/v1/documents{path}?values={values}").json
        patched = json.loads(lines.readline())
        assert patched == whole
        if names == NAMES:
            assert json.dumps(patched) == json.dumps(whole), "the order differs"


def test_subscribers_use_all_nodes(ensemble, start, path):
    def has_subscriber(member):
        watchers = member.http.get("/v1/watchers").json["watchers"]
        return any(path in each["paths"] for each in watchers)

    # By chance, a node stays empty in one of 10^10 runs.
    start([member.seat.http for member in ensemble], "follow", 60, path, "text")
    eventually(lambda: all(map(has_subscriber, ensemble)), "each node has one", 90, pause=0.2)


def test_a_hand_over_takes_three_transactions(ensemble, start, relay, path):
    def zxid():
        return int(ensemble[1].http.put(znode(path)).expect(200, 201).json["stat"]["mzxid"], 16)

    contenders, turns, before = 4, 25, zxid()
    assert start([relay.port], "contend", contenders, path, turns).wait() == 0
    transactions = zxid() - before - 1
    print(transactions, "transactions,", len(relay.connections), "connections")
    # Sessions are also opened and closed, and a slow answer makes a client repeat its request.
    assert round(transactions / (contenders * turns)) <= 3
    assert len(relay.connections) < contenders * turns / 2


@pytest.mark.parametrize("start", ["javascript"], indirect=True)
def test_many_configurations_stream_over_few_connections(ensemble, start, relay, path):
    def followed():
        watchers = ensemble[1].http.get("/v1/watchers").json["watchers"]
        return sum(each["paths"][0].startswith(path) for each in watchers if each["paths"])

    put(ensemble, path, {f"customer-{n}": {"settings": {"a": "b"}} for n in range(300)})
    # It prints `current` before and after a sleep of the machine.
    assert start([relay.port], "tenants", 1, path, 300).stdout.readline() == b"true false\n"
    eventually(lambda: followed() == 4, "the paths are spread over four streams")
    print(len(relay.connections), "connections")
    assert len(relay.connections) < 64
