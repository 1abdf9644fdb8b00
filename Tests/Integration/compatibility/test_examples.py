"""The releases' own example scripts work with today's clients, over TLS and with a token."""

import pytest
from harness.waiting import eventually
from operations.managed import Node

from . import examples


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("examples") / "node")
    node.run("init", *node.place)
    yield node.start()
    node.process.kill()


@pytest.mark.parametrize(("language", "code"), examples.recorded("script"))
def test_a_script(node, tmp_path, language, code):
    address = f"127.0.0.1:{node.port}"
    node.run("set", "/app/color", "blue")
    (tmp_path / "tls").symlink_to(node.folder)
    program = examples.started(
        examples.command(language, code.replace("127.0.0.1:7181", address), tmp_path),
        tmp_path,
        AVIARY_ENDPOINTS=f"https://{address}",
        AVIARY_TOKEN=(node.data / "admin-token").read_text().strip(),
        AVIARY_CACERT="tls/ca.pem",
        NODE_EXTRA_CA_CERTS="tls/ca.pem",
    )
    try:
        if ".live(" in code:
            eventually(lambda: "blue" in program.output(), "it prints the first value")
            node.run("set", "/app/color", "yellow")
            eventually(lambda: "yellow" in program.output(), "it prints the change")
        else:
            assert program.wait(60) == 0
            assert node.run("get", "/app/color") in program.output().splitlines()
            assert "/report" not in code or node.run("get", "/report") == "done"
    finally:
        program.kill()
        print(program.output())
