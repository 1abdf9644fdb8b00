"""A node that waits tells systemd that it has started, so that `systemctl start` returns."""

import shutil
import socket

import pytest
from harness.declared import Container
from harness.hosts import use_hosts
from harness.lasting_authority import make_lasting_authority
from harness.ports import free_port


@pytest.fixture
def systemd(monkeypatch):
    """The socket that nodes notify, if they are made after it."""
    name = f"aviary-notify-{free_port()}"
    monkeypatch.setenv("NOTIFY_SOCKET", f"@{name}")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listener:
        listener.bind(f"\0{name}")
        listener.settimeout(30)
        yield listener


@pytest.fixture
def member(systemd, nodes):
    nodes[0].run("init", *nodes[0].place)
    return nodes[0]


def check_notifies(systemd, process, reason):
    process.start()
    try:
        assert systemd.recv(64) == b"READY=1"
        assert reason in process.output()
    finally:
        status = process.terminate()
    assert status == 0


def test_a_node_that_waits_for_its_name_notifies(systemd, member, tmp_path):
    member.configure({"http.address": "late.test"})
    (tmp_path / "hosts").write_text("")
    use_hosts(member, tmp_path / "hosts")
    check_notifies(systemd, member.process, "waiting for this node's own name")


def test_a_declared_node_that_waits_for_the_others_notifies(systemd, tmp_path):
    make_lasting_authority(tmp_path / "ca")
    ports = f"{free_port()}:{free_port()}"
    node = Container(
        tmp_path / "node",
        myid=1,
        cluster_declared=",".join(f"127.0.0.{number}:{ports}" for number in (1, 2, 3)),
        cluster_id="prod",
        cluster_ca=tmp_path / "ca",
        http_port=free_port(),
    )
    check_notifies(systemd, node.process, "127.0.0.2")


def test_a_member_without_its_data_notifies(systemd, member):
    shutil.rmtree(member.data)
    check_notifies(systemd, member.process, "has lost its data")


def test_a_node_that_cannot_start_does_not_notify(systemd, member):
    with socket.create_server(("127.0.0.1", member.port)):
        assert member.process.start().wait(30) > 0
    systemd.setblocking(False)
    with pytest.raises(BlockingIOError):
        systemd.recv(64)
