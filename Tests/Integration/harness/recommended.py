"""The set-up that the manual recommends: three members from `init` and `join`, and a login."""

import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from . import aviary
from .client import znode
from .managed import NO_DISK_ALARM, Node, code_in, succeeded
from .waiting import eventually


def start(*nodes):
    """Starts all before it waits, because each may need the others for a quorum."""
    for node in nodes:
        node.process.start()
    for node in nodes:
        node.wait_until_current()


class RecommendedEnsemble:
    """`run` and `attempt` use the login of the administrator alice, as from her own machine."""

    def __init__(self, members, home):
        self.members = members
        self.login_variables = {"HOME": str(home), "XDG_CONFIG_HOME": str(home)}
        self.token = None

    def found(self, prepare=lambda node: None):
        """`prepare` can change a member's files before its first start."""
        founder = self.members[0]
        for node in self.members:
            if node is founder:
                node.run("init", *node.place, "--name", "prod")
            else:
                node.run("join", founder.invitation(), *node.place)
            node.configure(NO_DISK_ALARM)
            prepare(node)
            node.start()
        founder.wait_for_voters(1, 2, 3)
        eventually(
            lambda: all(each["addresses"]["url"] for each in founder.cluster()["members"]),
            "the login can name all members",
        )
        self.run("login", code_in(founder.run("access", "add", "alice", "admin", "--login")))
        self.token = self.run("context", "run", "--", "printenv", "AVIARY_TOKEN")
        return self

    def attempt(self, *arguments):
        return aviary.run(*map(str, arguments), env=self.login_variables)

    def run(self, *arguments):
        return succeeded(self.attempt(*arguments))

    def leader(self):
        return eventually(
            lambda: next(node for node in self.members if node.cluster()["leader"] == node.number),
            "a member leads",
        )

    def diverge(self, survivor, paths, also_lost=lambda: None):
        """Writes "paid" to the paths, and resets the other members to a copy from before.

        They then serve without these writes, and `survivor` starts with them.
        """
        others = [node for node in self.members if node is not survivor]
        self._copy_data(others)
        also_lost()
        self._pay(survivor, paths)
        lost_epoch = survivor.cluster()["epoch"]
        survivor.process.terminate()
        self._reset_to_copy(others)
        self._restart_past(lost_epoch, others)
        survivor.process.start()

    def diverge_majority(self, survivor, its_paths, their_paths):
        """Like `diverge`, but the others take writes too, and `survivor` wins the next election."""
        others = [node for node in self.members if node is not survivor]
        self._copy_data(others)
        # After a restart of the others, the survivor would recognize their earlier disks.
        for node in 2 * self.members:
            self.run("members", "lead", node.number)
        self._pay(survivor, its_paths)
        survivor.process.terminate()
        self._reset_to_copy(others)
        self._pay(others[0], their_paths)
        others[1].wait_until_current()
        for node in others:
            node.process.terminate()
        survivor.process.start()
        for node in others:
            node.process.start()
            eventually(lambda n=node: n.cluster()["recovery"]["state"] == "held", "it is held")

    def _reset_to_copy(self, nodes):
        for node in nodes:
            node.process.kill()
            shutil.rmtree(node.data / "version-2")
            (node.folder / "copy").rename(node.data / "version-2")
        start(*nodes)

    def _restart_past(self, epoch, nodes):
        while nodes[0].cluster()["epoch"] <= epoch:
            for node in nodes:
                node.process.kill()
            start(*nodes)

    def _pay(self, node, paths):
        for path in paths:
            target = znode(path, parents=True)
            eventually(lambda t=target: self._write(node, t), f"{path} is written")

    def _write(self, node, target):
        with node.client(self.token) as client:
            return client.put(target, "paid").expect(200, 201)

    def _copy_data(self, nodes):
        """Like a snapshot of running virtual machines."""
        for node in nodes:
            node.wait_until_current()
            node.process.pause()
            subprocess.run(["cp", "-a", node.data / "version-2", node.folder / "copy"], check=True)
            node.process.resume()


@pytest.fixture
def nodes(tmp_path):
    made = [Node(tmp_path / name) for name in "abcd"]
    yield made
    for node in made:
        if node.process.alive:
            node.process.kill()
        if node.folder.with_suffix(".log").exists():
            print(node.process.tail(15))


@pytest.fixture
def founded(nodes):
    nodes[0].run("init", *nodes[0].place, "--name", "prod", "--aliases", "lb.example.org")
    nodes[0].start().run("set", "/kept", "one")
    return nodes


@pytest.fixture
def three(founded):
    a, b, c, _ = founded
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: node.run("join", a.invitation(), *node.place), (b, c)))
    b.start()
    c.start().wait_for_voters(1, 2, 3)
    return founded


@pytest.fixture
def recommended(nodes, tmp_path):
    """The ensemble for tests of commands: three managed members, and an administrator's login."""
    return RecommendedEnsemble(nodes[:3], tmp_path / "alice").found()
