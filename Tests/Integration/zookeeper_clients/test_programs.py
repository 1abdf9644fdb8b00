"""ZooKeeper's own clients and Curator, as Debian packages them."""

import subprocess
from pathlib import Path

import pytest
from harness.client import znode
from harness.waiting import eventually
from harness.zookeeper import java_command

PROGRAMS = Path(__file__).parent / "programs"
C_TOOLS = Path("/usr/lib/zookeeper/bin")
JARS = ["guava.jar", *(f"curator-{part}.jar" for part in ("client", "framework", "recipes"))]
JARS += [f"zookeeper-recipes-{recipe}.jar" for recipe in ("election", "lock", "queue")]

pytestmark = pytest.mark.usefixtures("java")


def _run(*command, text=""):
    """Returns what a program has printed."""
    ended = subprocess.run(
        list(map(str, command)), input=text, capture_output=True, check=False, text=True, timeout=200
    )
    assert ended.returncode == 0, ended.stdout[-5_000:] + ended.stderr[-5_000:]
    return ended.stdout + ended.stderr


def _address(member, chroot=""):
    return f"127.0.0.1:{member.seat.client}{chroot}"


def _zkcli(member, commands, **properties):
    """zkCli.sh only starts this class."""
    properties = {"org.slf4j.simpleLogger.defaultLogLevel": "error", **properties}
    main = java_command("org.apache.zookeeper.ZooKeeperMain", properties=properties)
    return _run(*main, "-server", _address(member), text="\n".join([*commands, "quit\n"]))


def test_zkcli(shared, base):
    expected = {
        f"create {base}/a hello": f"Created {base}/a",
        f"create -e -s {base}/n-": f"Created {base}/n-0000000001",
        f"create -t 60000 {base}/ttl": f"Created {base}/ttl",
        f"get -s -w {base}/a": "dataLength = 5",
        f"set {base}/a world": f"type:NodeDataChanged path:{base}/a",
        f"getAllChildrenNumber {base}": "\n3\n",
        "getEphemerals": f"[{base}/n-0000000001]",
        "ls -R /": "/zookeeper/quota\n",
        "config": "server.3=127.0.0.1",
        f"setquota -N 4 {base}": "",
        f"listquota {base}": "count=4",
        f"create {base}/b": f"Quota has exceeded : {base}/b",
        f"delquota {base}": "",
        "addauth digest ann:secret": "",
        "whoami": "digest: ann",
        f"setAcl {base}/a auth::cdrwa": "",
        f"getAcl {base}/a": "'digest,'ann:",
        f"sync {base}": "Sync is OK",
        f"deleteall {base}": "",
    }
    output = _zkcli(shared[2], expected)
    for command, text in expected.items():
        assert text in output, f"{command}:\n{output}"
    shared[2].http.get(znode(base)).expect(404)


def test_the_java_client_uses_sasl(make_served, tmp_path):
    module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
    login = tmp_path / "jaas.conf"
    login.write_text(
        f'Server {{ {module} user_ann="secret"; }};\n'
        f'Client {{ {module} username="ann" password="secret"; }};\n'
    )
    settings = {"java.security.auth.login.config": login}
    assert "sasl: ann" in _zkcli(make_served(["aviary"], settings)[1], ["whoami"], **settings)


def test_the_recipes_of_curator_and_zookeeper(shared, base):
    command = java_command(PROGRAMS / "Recipes.java", jars=JARS)
    assert "all recipes work" in _run(*command, *(_address(member, base) for member in shared))


def test_the_c_library(shared, base, tmp_path):
    _run("gcc", PROGRAMS / "client.c", "-o", tmp_path / "client", "-lzookeeper_mt", "-pthread")
    servers = ",".join(map(_address, shared)) + base
    assert "the C client works" in _run(tmp_path / "client", servers)


def test_the_tools_of_the_c_library(shared, base):
    with subprocess.Popen(
        [C_TOOLS / "cli_mt", "-h", _address(shared[1])],
        stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as shell:
        shell.stdin.write(f"create +e {base}/from-c\n".encode())
        shell.stdin.flush()
        eventually(lambda: shared[1].http.get(znode(base + "/from-c")).status == 200, "it exists")
        shell.communicate(b"quit\n", timeout=30)
    eventually(lambda: shared[1].http.get(znode(base + "/from-c")).status == 404, "it is gone")
    # The generator creates, writes, reads and deletes its znodes until it is stopped.
    command = [C_TOOLS / "load_gen", _address(shared[2]), base + "/load", "100"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as load:
        try:
            changes = lambda: shared[2].http.get(znode(base + "/load")).json["stat"]["cversion"]
            eventually(lambda: changes() > 1_000, "it has made several rounds")
        finally:
            load.kill()
