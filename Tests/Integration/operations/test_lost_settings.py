"""A member keeps its data, and gets the default configuration, as after a purge of the package."""

import re

import pytest
from harness import aviary, tls
from harness.client import Client
from harness.managed import is_open, refused

WAITS = "lacks the lines of its set-up"


def reinstall(node, **settings):
    if node.process.alive:
        node.process.terminate()
    (node.folder / "aviary.cfg").write_text(f"dataDir={node.data}\nhttp.port={node.port}\n")
    node.configure(settings)


def standing_by(node):
    """Starts the node, and returns why it serves no clients."""
    node.process.log.write_text("")
    node.process.start()
    node.wait_for_log(WAITS)
    assert not is_open(node.port)
    assert node.process.terminate() == 0
    return next(line for line in node.process.output().splitlines() if WAITS in line)


def follow(node, advice):
    lines = dict(re.findall(r"`([\w.]+)=(.*?)`", advice))
    node.configure(lines)
    return lines


def check_is_secured(node):
    assert node.run("get", "/kept") == "one"
    with Client(node.port, tls=tls.client_context(node.folder / "ca.pem")) as client:
        assert client.get("/v1/znodes/kept").status == 401


def test_a_single_node_stands_by_until_it_has_the_named_lines(founded):
    node = founded[0]
    file = node.folder / "aviary.cfg"
    saved = set(file.read_text().splitlines())
    reinstall(node)
    advice = standing_by(node)
    for ended in (
        aviary.run("config", "check", file),
        aviary.run("health", "--config", file),
        node.attempt("status"),
    ):
        assert WAITS in refused(ended)
    follow(node, advice)
    assert set(file.read_text().splitlines()) == {line for line in saved if "=" in line}
    check_is_secured(node.start())


def test_a_node_with_a_folder_for_logs_is_told_its_name(nodes, tmp_path):
    node = nodes[0]
    node.run("init", *node.place, "--data-log-dir", tmp_path / "logs")
    node.start().run("set", "/kept", "one")
    reinstall(node)
    assert follow(node, standing_by(node))["dataLogDir"] == str(tmp_path / "logs")
    check_is_secured(node.start())


@pytest.mark.long
def test_a_member_of_three_returns_with_the_named_lines(three):
    a, b, c, _ = three
    reinstall(b)
    advice = standing_by(b)
    assert "quorum.insecure" not in advice
    follow(b, advice)
    b.start().wait_for_voters(1, 2, 3)
    check_is_secured(b)

    reinstall(c)
    c.join(a, "--replace", c.number)
    a.wait_for_voters(*sorted(node.number for node in (a, b, c)))
    check_is_secured(c)


@pytest.mark.parametrize("command", [("init",), ("restore", "--yes")])
def test_the_folder_can_be_set_up_again(founded, command):
    node = founded[0]
    authority = (node.folder / "ca.pem").read_text()
    reinstall(node)
    node.run(*command, *node.place)
    assert (node.folder / "ca.pem").read_text() == authority
    check_is_secured(node.start())


@pytest.mark.parametrize("damaged", ["aviary.members", "member.pem"])
def test_a_damaged_file_does_not_open_the_data(founded, damaged):
    node = founded[0]
    reinstall(node)
    (node.data / damaged).write_text("damaged")
    assert "`cluster.managed=true`" in standing_by(node)


def test_a_chosen_role_for_anonymous_clients_is_accepted(founded):
    node = founded[0]
    reinstall(node, **{"http.anonymous": "read"})
    assert aviary.run("config", "check", node.folder / "aviary.cfg").returncode == 0
