"""Data that the node's user may not read are not reported as lost, or as no data."""

import os
import re
import subprocess
import tempfile
from pathlib import Path

import pytest
from harness import CANNOT, aviary
from harness.managed import Node, refused

AS_NOBODY = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--pdeathsig=KILL"]


@pytest.fixture
def node():
    """A stopped single node of the user nobody, with a separate folder for its logs."""
    if os.geteuid() != 0 or aviary.run("--version", wrapper=AS_NOBODY).returncode != 0:
        pytest.skip(f"{CANNOT} run the executable as another user")
    # Only root may enter pytest's folders.
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        node = Node(Path(folder) / "my node")
        node.run("init", *node.place, "--data-log-dir", node.folder / "logs")
        node.start().run("set", "/kept", "one")
        node.process.terminate()
        subprocess.run(["chown", "-R", "nobody", node.folder], check=True)
        yield node
        if node.process.alive:
            node.process.kill()


@pytest.mark.parametrize("copied", ["data/version-2", "logs/version-2", "data"])
def test_the_printed_command_brings_the_data_back(node, copied):
    subprocess.run(["chown", "-R", "root", node.folder / copied], check=True)
    serve = ("serve", "--config", node.folder / "aviary.cfg")
    message = refused(aviary.run(*serve, wrapper=AS_NOBODY))
    assert message.count("\n") == 1 and "lost" not in message
    subprocess.run(re.search("`sudo (.*?)`", message)[1], shell=True, check=True)

    command = node.process.command
    node.process.command = AS_NOBODY + command
    node.start()
    node.process.command = command
    assert node.run("get", "/kept") == "one"


def test_another_error_of_listing_is_named(founded):
    node = founded[0]
    node.process.terminate()
    folder = node.data / "version-2"
    folder.rename(node.folder / "moved")
    folder.symlink_to(folder)
    message = refused(aviary.run("serve", "--config", node.folder / "aviary.cfg"))
    assert f"cannot list {folder}" in message and "lost" not in message
