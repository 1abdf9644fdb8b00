"""A machine is cloned, or gets another address. Each test runs the advice as it is printed."""

import contextlib
import os
import re
import shutil
import subprocess

import pytest
from harness import CANNOT, aviary
from harness.busy import BusyEnsemble
from harness.client import znode
from harness.ensemble import Seat
from harness.managed import code_in, succeeded
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually
from harness.zookeeper import JavaServer
from kazoo.client import KazooClient

pytestmark = pytest.mark.long


def advice_in(message, beginning):
    return [each for each in re.findall(r"`([^`]+)`", message) if re.match(beginning, each)]


def follow(command, wrapper=(), **placeholders):
    for name, value in placeholders.items():
        command = command.replace(name, value)
    variables = aviary.environment() | {"PATH": f"{aviary.binary().parent}:{os.environ['PATH']}"}
    subprocess.run([*wrapper, "sh", "-c", command], env=variables, check=True, timeout=60)


@pytest.fixture
def ensemble(tmp_path):
    with contextlib.closing(BusyEnsemble(tmp_path)) as made:
        made.found().run("set", "/kept", "yes")
        yield made


def clone_of(original, ensemble):
    """Its configuration names its own folder and HTTP port, as if these were another machine's."""
    clone = ensemble.new_node()
    original.process.pause()
    shutil.copytree(original.folder, clone.folder)
    original.process.resume()
    file = clone.folder / "aviary.cfg"
    file.write_text(file.read_text().replace(str(original.folder), str(clone.folder)))
    return clone


@pytest.mark.parametrize("command", ["join", "init"])
def test_a_clone_becomes_a_further_member(ensemble, command):
    original = ensemble.members[command == "init"]
    clone, invitation = clone_of(original, ensemble), original.invitation()
    refused = clone.attempt(command, *([invitation] if command == "join" else []), *clone.place)
    assert refused.returncode == 1 and f"member {original.number} still answers" in refused.stderr
    assert refused.stderr.index("move the copy") < refused.stderr.index("removes the running")
    for step in advice_in(refused.stderr, "mkdir|find|aviary join"):
        follow(step, INVITATION=invitation, ADDRESS=" ".join(clone.place[1:]))
    clone.start().wait_for_voters(1, 2, 3, 4)
    assert clone.get(znode("/kept", raw=True)).text == "yes"
    assert clone.cluster()["members"][original.number - 1]["up"]


def test_a_clone_of_a_stopped_member_is_warned_of_replace(ensemble):
    original = ensemble.members[1]
    clone = clone_of(original, ensemble)
    original.process.terminate()
    refused = clone.attempt("join", ensemble.members[0].invitation(), *clone.place)
    assert refused.returncode == 1 and "is a clone, do not use --replace" in refused.stderr


class Site:
    """Members with IP addresses, in a network namespace of their own."""

    def __init__(self, folder, count):
        self.holder = Process(
            "site", ["unshare", "-n", "sleep", "infinity"], folder / "log"
        ).start()
        own = os.readlink("/proc/self/ns/net")
        eventually(lambda: os.readlink(f"/proc/{self.holder.pid}/ns/net") != own, "it is apart")
        self.wrapper = ("nsenter", "-n", "-t", str(self.holder.pid))
        self.folders = {number: folder / f"node{number}" for number in range(1, count + 1)}
        self.nodes = {
            number: Process(
                place.name,
                [*self.wrapper, aviary.binary(), "serve", "--config", place / "aviary.cfg"],
                f"{place}.log",
                env=aviary.environment(),
            )
            for number, place in self.folders.items()
        }
        follow("ip link set lo up", self.wrapper)

    def found(self):
        for number in self.folders:
            follow(f"ip address add 10.1.0.{number} dev lo", self.wrapper)
            words = ["init"] if number == 1 else ["join", self.invitation(1)]
            self.run(number, *words, "--address", f"10.1.0.{number}", "--backup-keep", "2")
            self.start(number, voters=number)
        self.run(1, "set", "/kept", "yes")

    def attempt(self, number, *words):
        return aviary.run(*words, "--dir", self.folders[number], wrapper=self.wrapper)

    def run(self, number, *words):
        return succeeded(self.attempt(number, *words))

    def invitation(self, number):
        return code_in(self.run(number, "invite"))

    def start(self, number, voters):
        self.nodes[number].start()
        eventually(
            lambda: (
                len(
                    re.findall(r"(?m)^\d +(leader|follower)", self.attempt(number, "status").stdout)
                )
                == voters
                and "observer" not in self.run(number, "members")
            ),
            f"node {number} is one of {voters} voters",
            timeout=60,
        )

    def renumber(self, number):
        """Returns what the node says at its next start."""
        self.nodes[number].terminate()
        change = f"ip address del 10.1.0.{number}/32 dev lo; ip address add 10.2.0.{number} dev lo"
        follow(change, self.wrapper)
        file = self.folders[number] / "aviary.cfg"
        started = aviary.run("serve", "--config", file, wrapper=self.wrapper)
        checked = aviary.run("config", "check", file, wrapper=self.wrapper)
        assert (started.returncode, checked.returncode) == (
            1,
            1,
        ) and checked.stderr == started.stderr
        assert f"no longer has the address 10.1.0.{number}" in started.stderr
        assert "no longer has the address" in self.attempt(number, "status").stderr
        health = aviary.run("health", "--config", file, wrapper=self.wrapper)
        assert "no longer has the address" in health.stderr
        return started.stderr

    def close(self):
        for process in [*self.nodes.values(), self.holder]:
            process.kill()


@pytest.fixture
def site(tmp_path):
    if os.geteuid() != 0:
        pytest.skip(f"{CANNOT} make a network namespace")
    with contextlib.closing(Site(tmp_path, 3)) as made:
        made.found()
        yield made


def test_one_address_changes(site):
    (join,) = advice_in(site.renumber(3), "aviary join")
    follow(join, site.wrapper, INVITATION=site.invitation(1), ADDRESS="10.2.0.3")
    site.start(3, voters=3)
    assert site.run(3, "get", "/kept") == "yes"


def test_all_addresses_change(site):
    messages = [site.renumber(number) for number in site.folders]
    (restore,) = advice_in(messages[-1], "aviary restore")
    follow(restore + " --yes", site.wrapper, ADDRESS="10.2.0.3")
    site.start(3, voters=1)
    for number in (1, 2):
        site.run(number, "join", site.invitation(3), "--address", f"10.2.0.{number}")
        site.start(number, voters=number + 1)
    assert site.run(2, "get", "/kept") == "yes"


def test_a_port_that_cannot_be_opened_is_told_in_plain_words(tmp_path):
    lines = [f"server.{n}=192.0.2.{n}:{free_port()}:{free_port()}" for n in (1, 2, 3)]
    lines += [
        f"dataDir={tmp_path}/data",
        "myid=1",
        "quorum.insecure=true",
        f"http.port={free_port()}",
    ]
    (tmp_path / "aviary.cfg").write_text("\n".join(lines))
    command = [aviary.binary(), "serve", "--config", tmp_path / "aviary.cfg"]
    node = Process("node", command, tmp_path / "log", env=aviary.environment()).start()
    try:
        assert node.wait(60) == 1 and "cannot assign requested address" in node.output()
    finally:
        node.kill()
    assert "descriptor:" not in node.output()


@pytest.mark.parametrize("writer", ["zookeeper", "aviary"])
def test_a_restore_takes_the_logs_from_their_own_folder(request, make_ensemble, tmp_path, writer):
    logs = tmp_path / "logs"
    if writer == "zookeeper":
        request.getfixturevalue("java")
        old = (
            JavaServer(Seat.take(1), tmp_path / "old", [], {"dataLogDir": logs})
            .start()
            .wait_ready()
        )
        client = KazooClient(f"127.0.0.1:{old.seat.client}")
        client.start()
        client.create("/kept", b"yes")
        client.stop()
    else:
        old = make_ensemble(["aviary"], settings={"dataLogDir": logs})[1]
        old.http.put(znode("/kept"), "yes").expect(201)
    old.kill()
    with contextlib.closing(BusyEnsemble(tmp_path)) as ensemble:
        node = ensemble.members[0]
        restore = ("restore", old.data, *node.place, "--new-ca", "--yes")
        (option,) = re.findall(r"with (--[a-z-]+)", node.attempt(*restore).stderr)
        snapshot = next((old.data / "version-2").glob("snapshot.*"))
        refused = node.attempt("restore", snapshot, *restore[2:], option, logs)
        assert refused.returncode == 1 and "restored without logs" in refused.stderr
        node.run(*restore, option, logs)
        assert node.start().get(znode("/kept", raw=True)).text == "yes"
