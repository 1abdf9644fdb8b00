"""Members with cluster.declared, as processes on loopback."""

import json

import pytest
from harness import aviary
from harness.declared import Container, lose_data, wait_until_whole
from harness.managed import refused, succeeded
from harness.ports import free_port
from harness.waiting import eventually


@pytest.fixture
def containers():
    made = []
    yield made
    for each in made:
        each.process.kill()
        if each.process.log.exists():
            print(each.process.tail(25))


@pytest.fixture
def declare(containers, tmp_path):
    def declare(count):
        succeeded(aviary.run("certificates", tmp_path / "ca", "--nodes", "localhost"))
        hosts = [f"127.0.0.{number}" for number in range(1, count + 1)]
        shared = {"cluster_id": "test", "cluster_ca": tmp_path / "ca", "http_port": free_port()}
        shared["cluster_declared"] = ",".join(
            f"{host}:{free_port()}:{free_port()}" for host in hosts
        )
        for number, host in enumerate(hosts, 1):
            containers.append(Container(tmp_path / host, myid=number, http_address=host, **shared))
        return containers

    return declare


def test_nodes_found_only_together_and_only_once(declare):
    first, second, third = nodes = declare(3)
    first.process.start()
    second.process.start()
    first.wait_for_reason("waits for the other declared nodes")
    third.backups.rmdir()
    third.process.start()
    first.wait_for_reason("127.0.0.3 may have data or backups")
    third.backups.mkdir()
    wait_until_whole(nodes)
    assert "by itself" in refused(first.attempt("init", "--address", "127.0.0.1"))

    first.run("set", "/kept", "one")
    lose_data([second])
    wait_until_whole(nodes)
    assert second.run("get", "/kept") == "one"

    first.run("snapshot", first.backups / "saved")
    eventually(lambda: list(first.backups.glob("*.sha256")), "there is a backup")
    lose_data(nodes)
    third.wait_for_reason("run `aviary restore` on")
    assert "--yes" in refused(first.attempt("restore", first.backups / "saved"))
    first.run("restore", first.backups / "saved", "--yes")
    wait_until_whole(nodes)
    assert third.run("get", "/kept") == "one"


def test_a_second_survivor_joins_the_restored_one(declare):
    nodes = declare(5)
    for node in nodes:
        node.process.start()
    wait_until_whole(nodes)
    token = nodes[0].run("access", "add", "web", "read")
    nodes[1].process.terminate()
    nodes[0].run("set", "/late", "one")
    lose_data(nodes[2:])
    nodes[2].wait_for_reason("run `aviary restore` on 127.0.0.1")
    nodes[1].process.start()
    assert "127.0.0.1 has a newer state" in refused(nodes[1].attempt("restore", "--yes"))
    nodes[0].run("restore", "--yes")
    wait_until_whole(nodes)
    assert nodes[1].run("get", "/late", "--token", token) == "one"
    assert list(nodes[1].data.glob("set-aside/*/version-2"))


@pytest.mark.parametrize("below", [False, True], ids=["today", "as 0.4 did with --dir"])
def test_the_default_command_serves_what_the_volume_holds(containers, tmp_path, below):
    node = Container(tmp_path / "node")
    containers.append(node)
    words = [
        "init",
        "--address",
        f"127.0.0.1:{free_port()}:{free_port()}",
        f"--http-port={free_port()}",
    ]
    succeeded(aviary.run(*words, "--dir", node.data) if below else node.attempt(*words))
    node.process.start()
    eventually(lambda: node.run("health"), "the node is ready")
    node.run("set", "/kept", "one", "--token", node.run("access", "add", "web", "write"))
    node.process.terminate()
    assert node.attempt("health").returncode == 1
    node.run("restore", "--yes")
    node.process.start()
    eventually(lambda: node.run("get", "/kept") == "one", "the value is back")


def test_a_set_up_refuses_variables_that_would_stop_the_node(tmp_path):
    node = Container(tmp_path, http_insecure="true")
    assert "AVIARY_HTTP_INSECURE" in refused(node.attempt("init", "--address", "127.0.0.1"))
    assert not (node.data / "aviary.cfg").exists()


def test_an_interrupted_restore_keeps_other_restores_away(declare):
    first, second, _ = nodes = declare(3)
    record = {"command": "restore", "request": {}, "oldMembers": [], "id": 1, "time": 1}
    first.data.mkdir()
    (first.data / "set-up.pending").write_text(
        json.dumps(record | {"isDrill": False, "hasSetAside": True})
    )
    for node in nodes:
        node.process.start()
    second.wait_for_reason("127.0.0.1, or was interrupted")
    assert "127.0.0.1, or was interrupted" in refused(second.attempt("restore", "--yes"))


def test_a_volume_with_only_backups_serves_no_empty_tree(tmp_path):
    node = Container(tmp_path, http_port=free_port())
    (node.data / "backups").mkdir(parents=True)
    succeeded(aviary.run("certificates", node.data / "ca", "--nodes", "localhost"))
    assert "aviary restore" in refused(node.attempt("serve"))
