"""The fixture `busy`: three members from `init` and `join`, while an application writes to /app.

The test fails if the application is harmed, unless it calls `busy.app.expect` before. At the end,
the application must be able to write; a test that leaves no quorum calls `busy.app.stop()`.
"""

import contextlib

import pytest

from . import tls
from .application import Application
from .managed import NO_DISK_ALARM, Node
from .recommended import RecommendedEnsemble
from .terminal import converse


class BusyEnsemble(RecommendedEnsemble):
    """The application writes to the nodes in `members`, a list that the test may change."""

    def __init__(self, folder):
        self.folder = folder
        self.app = None
        self._nodes = []
        super().__init__([self.new_node() for _ in range(3)], folder / "alice")

    def new_node(self):
        """An empty machine, whose process ends with the ensemble."""
        self._nodes.append(Node(self.folder / f"node{len(self._nodes) + 1}"))
        return self._nodes[-1]

    def client(self):
        """A connection to the first running member, with the administrator's token."""
        return next(node for node in self.members if node.process.alive).client(self.token)

    def start_application(self):
        self.app = Application(
            ports=lambda: [node.port for node in self.members],
            tls=tls.client_context(self.members[0].folder / "ca.pem"),
            token=self.run("access", "add", "app", "write:/app"),
        )
        self.app.start()

    def replace(self, old):
        """Lets a new machine take the place of a running or dead member, which then is dead."""
        new = self.new_node()
        staying = [node for node in self.members if node is not old]
        new.run("join", staying[0].invitation(), *new.place, "--replace", old.number)
        new.configure(NO_DISK_ALARM)
        self.members = [*staying, new.start()]
        new.wait_for_voters(*sorted(node.number for node in self.members))
        old.process.kill()
        return new

    def converse(self, *arguments, on=None, **options):
        """Runs a command on a terminal, with the login or on the member `on`.

        It answers each question with `y` after 3 s. `terminal.converse` has the options.
        """
        if on:
            return converse(*arguments, "--dir", on.folder, **options)
        return converse(*arguments, env=self.login_variables, **options)

    def close(self):
        for node in self._nodes:
            node.process.send_kill()
        if self.app:
            self.app.stop()
        for node in self._nodes:
            node.process.kill()
            print(f"--- {node.folder.name}\n{node.process.tail(15)}")


@contextlib.contextmanager
def busy_ensemble(folder, prepare=lambda node: None):
    """For a fixture with another scope. `prepare` can change a member before its first start."""

    def prepare_member(node):
        # A debug build is slow to read the unused end of a large log.
        node.configure({"preAllocSize": 1024})
        prepare(node)

    with contextlib.closing(BusyEnsemble(folder)) as ensemble:
        ensemble.found(prepare_member)
        ensemble.start_application()
        yield ensemble
        ensemble.app.check()


@pytest.fixture
def busy(tmp_path):
    with busy_ensemble(tmp_path) as ensemble:
        yield ensemble
