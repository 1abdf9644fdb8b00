"""Programs outlive their members, and keep away from a stranger."""

import contextlib
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.client import children, znode
from harness.drivers import DRIVERS
from harness.managed import succeeded
from harness.processes import Process
from harness.proxy import RunningProxy
from harness.recommended import start
from harness.waiting import eventually

PYTHON_PATH = {"PYTHONPATH": str(aviary.ROOT / "clients/python")}


@pytest.fixture
def launch(tmp_path):
    started = []

    def launch(name, command, variables):
        env = aviary.environment() | PYTHON_PATH | variables
        started.append(Process(name, command, tmp_path / f"{name}.log", env=env).start())
        return started[-1]

    yield launch
    for each in started:
        each.kill()
        print(f"--- {each.name}\n{each.tail(5)}")


def variables_of(busy, stop):
    ca = str(busy.members[0].folder / "ca.pem")
    return {
        "AVIARY_ENDPOINTS": ",".join(f"127.0.0.1:{node.port}" for node in busy.members),
        "AVIARY_TOKEN": busy.token,
        "AVIARY_CACERT": ca,
        "NODE_EXTRA_CA_CERTS": ca,
        "TEST_STOP": str(stop),
    }


def count(process, word):
    return process.output().split("\n").count(word)


def wait_for_more(processes, word):
    for each, before in [(each, count(each, word)) for each in processes]:
        eventually(lambda p=each, n=before: count(p, word) > n, f"{each.name}: {word}")


def test_programs_outlive_all_their_members(busy, launch, tmp_path):
    variables = variables_of(busy, tmp_path / "stop")
    libraries = [
        launch(name, [*command, "lead", f"/{name}"], variables) for name, command in DRIVERS.items()
    ]
    busy.run("set", "/config/color", "0")
    show = ["sh", "-c", "echo color-$COLOR; exec sleep 600"]
    runner = launch("exec", [aviary.binary(), "exec", "/config", "--", *show], variables)
    hold = ["sh", "-c", f"echo holding; until [ -e {tmp_path}/stop ]; do sleep 0.1; done"]
    holder = launch("lock", [aviary.binary(), "lock", "/door", "--", *hold], variables)
    eventually(lambda: count(holder, "holding") and count(runner, "color-0"), "the commands run")
    wait_for_more(libraries, "applied")

    with RunningProxy(tmp_path, variables) as proxy:
        for number, old in enumerate(list(busy.members), 1):
            busy.replace(old)
            wait_for_more(libraries, "applied")
            answer = proxy.http.put(znode("/config/color"), str(number)).expect(200)
            assert not {"Aviary-Members", "Aviary-Ensemble"} & set(answer.headers)
            eventually(lambda n=number: count(runner, f"color-{n}"), "exec follows")
            read = busy.attempt("get", "/config/color")
            assert (read.stdout.strip(), read.stderr) == (str(number), "")
            assert f":{old.port}" not in busy.run("whoami")

    (tmp_path / "stop").touch()
    assert holder.wait(30) == 0
    with busy.client() as http:
        for each in libraries:
            assert each.wait(30) == 0
            assert count(each, "leading") == 1 and count(each, "ok") == 1
            jobs = http.get(children(f"/{each.name}/jobs")).json["children"]
            assert len(jobs) == count(each, "applied")
            assert each.output().count("has left the list of members") == 3
    # A program under the login gets the present members too.
    urls = busy.run("context", "run", "--", "printenv", "AVIARY_ENDPOINTS").split(",")
    assert sorted(urls[:3]) == sorted(f"https://127.0.0.1:{node.port}" for node in busy.members)
    assert busy.attempt("get", "/config/color").stderr == ""


def test_a_wait_through_the_proxy_outlasts_a_change_of_the_members(busy, tmp_path):
    def waiting():
        with node.client() as admin:
            return admin.get("/v1/watchers").text.count('"/outlasting')

    with RunningProxy(tmp_path, busy.login_variables) as proxy:
        node = proxy.node_in(busy)
        tag = proxy.http.put(znode("/outlasting"), "old").expect(201).headers["ETag"]
        polls = [
            proxy.curl("/v1/events?path=/outlasting&include=value&wait=5m"),
            proxy.curl("/v1/znodes/outlasting?wait=5m", "-H", f"If-None-Match: {tag}"),
            proxy.curl("/v1/znodes/outlasting/child?until=exists&wait=5m"),
        ]
        eventually(lambda: waiting() == len(polls), "all wait")
        busy.replace(next(each for each in busy.members if each is not node))
        proxy.http.put(znode("/outlasting"), "new").expect(200)
        proxy.http.put(znode("/outlasting/child"), "new").expect(201)
        for poll in polls:
            assert '"text":"new"' in poll.communicate(timeout=30)[0]


def test_a_waiting_client_hears_of_a_new_member_at_once(busy):
    node = busy.members[0]
    with node.client(busy.token) as http, ThreadPoolExecutor() as pool:
        first = eventually(
            lambda: http.get("/v1/whoami", Aviary_Members="0").headers["Aviary-Members"], "a list"
        )
        target, tag = "/v1/events?path=/quiet&wait=5m", first.split()[0]
        with node.client(busy.token) as waiting, node.client() as admin:
            poll = pool.submit(waiting.get, target, Aviary_Members=tag)
            eventually(lambda: "/quiet" in admin.get("/v1/watchers").text, "it waits")
            busy.replace(busy.members[2])
            answer = poll.result().expect(200)
    assert answer.json["events"] == [] and answer.headers["Aviary-Members"] != first


def test_who_gets_the_list_of_members(busy):
    def members(token=None, tag="0"):
        with node.client(token) as http:
            return http.get("/v1/whoami", Aviary_Members=tag).headers.get("Aviary-Members")

    node, _, other = busy.members
    tag, *urls = eventually(lambda: members(busy.token), "it has a list").split()
    assert urls == [f"https://127.0.0.1:{each.port}" for each in busy.members]
    assert members(busy.token, tag) is None
    assert members() is None, "the admin-token works at no other member"
    assert members("a-wrong-token") is None
    other.process.kill()
    eventually(lambda: node.cluster()["members"][2]["role"] == "down", "it is down")
    assert members(busy.token, tag) is None


@pytest.mark.long
@pytest.mark.timing
def test_a_leader_that_has_stepped_down_leads_soon_after_an_outage(busy, launch, tmp_path):
    busy.app.stop()
    variables = variables_of(busy, tmp_path / "stop")
    leaders = [
        launch(name, [*command, "lead", f"/{name}"], variables) for name, command in DRIVERS.items()
    ]
    elect = f"{aviary.binary()} elect /command -- sh -c 'echo leading; exec sleep 600'"
    loop = f"until [ -e {tmp_path}/stop ]; do {elect}; done"
    leaders.append(launch("command", ["sh", "-c", loop], variables))
    eventually(lambda: all(count(each, "leading") for each in leaders), "all lead")
    for node in busy.members[1:]:
        node.process.kill()
    time.sleep(30)
    start(*busy.members[1:])
    returned = time.monotonic()
    eventually(lambda: all(count(each, "leading") == 2 for each in leaders), "all lead again")
    seconds = time.monotonic() - returned
    print(f"all lead again after {seconds:.2f} s")
    (tmp_path / "stop").touch()
    busy.run("rm", "-r", "/command")
    assert [each.wait(30) for each in leaders[:-1]] == [0] * len(DRIVERS)
    leaders[-1].wait(30)
    assert seconds < 3


@pytest.fixture
def usurped(make_ensemble):
    """A function that puts an empty single node on the first member's port."""
    ensemble = make_ensemble()
    single = make_ensemble(["aviary"], {"http.port": ensemble[1].seat.http}, start=False)

    def usurp():
        ensemble[1].kill()
        single[1].process.start()
        eventually(lambda: ensemble[1].http.get("/readyz").expect(200), "the stranger runs")
        eventually(lambda: ensemble[2].http.put(znode("/ready")).expect(200, 201), "a quorum")

    urls = ",".join(f"127.0.0.1:{each.seat.http}" for each in ensemble)
    return ensemble, {"AVIARY_ENDPOINTS": urls}, usurp


def test_no_client_writes_to_a_stranger(usurped, tmp_path):
    ensemble, variables, usurp = usurped
    with RunningProxy(tmp_path, variables) as proxy:
        proxy.http.put(znode("/before")).expect(201)
        usurp()
        proxy.http.put(znode("/proxy/job", parents=True)).expect(201)
        proxy.http.request("HEAD", znode("/before")).expect(200)
        assert proxy.process.output().count("belongs to another ensemble") == 1
        for name, command in DRIVERS.items():
            env = aviary.environment() | PYTHON_PATH | variables
            assert subprocess.check_output([*command, "create", f"/{name}"], env=env) == b"ok\n"
        succeeded(aviary.run("set", "/command/job", "x", env=variables))
        for name in (*DRIVERS, "proxy", "command"):
            assert len(ensemble[2].http.get(children(f"/{name}")).expect(200).json["children"]) == 1
        assert "CRITICAL" in aviary.run("status", env=variables).stderr

        ensemble[2].kill()
        ensemble[3].kill()
        proxy.http.put(znode("/alone", timeout="500ms")).problem(503, "no-quorum")
    assert ensemble[1].http.get(children("/")).json["children"] == ["aviary", "zookeeper"]


def test_clients_follow_nodes_that_are_all_reset(make_ensemble, tmp_path):
    ensemble = make_ensemble()
    urls = ",".join(f"127.0.0.1:{each.seat.http}" for each in ensemble)
    with RunningProxy(tmp_path, {"AVIARY_ENDPOINTS": urls}) as proxy:
        proxy.http.put(znode("/old")).expect(201)
        ensemble.kill()
        for member in ensemble:
            (member.data / "version-2").rename(member.data / "earlier")
        ensemble.start().wait_ready()
        proxy.http.get(znode("/old", timeout="0s")).expect(404)
        proxy.http.put(znode("/old"), Idempotency_Key="after-the-reset").expect(201)


@pytest.mark.parametrize("client", DRIVERS)
def test_a_single_node_serves_if_the_other_addresses_are_dead(make_ensemble, client):
    node = make_ensemble(["aviary"])[1]
    with contextlib.closing(socket.socket()) as dead:
        dead.bind(("127.0.0.1", 0))
        urls = f"127.0.0.1:{node.seat.http},127.0.0.1:{dead.getsockname()[1]}"
        env = aviary.environment() | PYTHON_PATH | {"AVIARY_ENDPOINTS": urls}
        ended = subprocess.run([*DRIVERS[client], "create", "/a"], env=env, capture_output=True)
    assert (ended.stdout, ended.stderr) == (b"ok\n", b"")
