"""The fixture `busy`: three members from `init` and `join`, while an application writes to /app.

The test fails if the application is harmed, unless it calls `busy.app.expect` before. At the end,
the application must be able to write; a test that leaves no quorum calls `busy.app.stop()`.
"""

import contextlib

import pytest

from . import tls
from .application import CONFIG, SETTINGS, Application
from .client import document, znode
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


@pytest.fixture(scope="module")
def _ensemble_of_module(tmp_path_factory):
    with busy_ensemble(tmp_path_factory.mktemp("busy")) as ensemble:
        yield ensemble


@pytest.fixture
def shared(_ensemble_of_module):
    """As `busy`, for tests that keep the members and expect no harm. /app/config is reset."""
    with _ensemble_of_module.client() as http:
        http.delete(znode(CONFIG, recursive=True)).expect(200, 204, 404)
        http.put(document(CONFIG), SETTINGS).expect(200)
    yield _ensemble_of_module
    _ensemble_of_module.app.check()


@pytest.fixture(params=["yes", "answer"])
def agree(request):
    """Runs a command with `--yes`, or answers its one question after 3 s. It must succeed."""

    def run(ensemble, *arguments, **options):
        if request.param == "yes":
            return ensemble.converse(*arguments, "--yes", answers="", **options).succeeded()
        conversation = ensemble.converse(*arguments, answers="y", **options).succeeded()
        assert conversation.questions, f"it has not asked:\n{conversation.text}"
        return conversation

    return run
