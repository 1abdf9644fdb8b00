import itertools
import os
import subprocess

import pytest
from harness import aviary
from harness.access import token_of
from harness.processes import Process

from .support import as_user, settings_in

_numbers = itertools.count()


def endpoints(ensemble):
    return ",".join(f"127.0.0.1:{member.seat.http}" for member in ensemble)


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble, tmp_path_factory):
    ensemble = make_shared_ensemble(settings=settings_in(tmp_path_factory.mktemp("tokens")))
    for path in ("teams", "shared"):
        ensemble[1].http.put(f"/v1/znodes/{path}").expect(201)
    return ensemble.wait_announced()


@pytest.fixture
def node(ensemble):
    return ensemble.followers()[0]


@pytest.fixture
def http(node):
    """An owner of /teams."""
    with as_user(node, "olga") as client:
        yield client


@pytest.fixture
def root(node):
    with as_user(node, "root") as client:
        yield client


@pytest.fixture
def top():
    """A path that no other test uses."""
    return f"/teams/t{next(_numbers)}"


@pytest.fixture
def container():
    """Runs a command as PID 1, with its own mounts."""
    command = ["unshare", "--map-root-user", "--pid", "--kill-child", "--mount-proc"]
    if subprocess.run([*command, "true"], check=False).returncode:
        pytest.skip("namespaces are not allowed")
    return command


class Shell:
    """Runs `aviary` and other programs in one folder."""

    def __init__(self, folder):
        self.folder, self.processes = folder, []
        self.variables = {"PATH": f"{aviary.binary().parent}:{os.environ['PATH']}:/usr/sbin"}

    def use(self, members, name):
        self.variables |= {"AVIARY_ENDPOINTS": endpoints(members), "AVIARY_TOKEN": token_of(name)}
        self.variables["AVIARY_KEEP_ORDER"] = "1"
        return self

    def run(self, *arguments, status=0):
        ended = aviary.run(*arguments, cwd=self.folder, env=self.variables)
        assert ended.returncode == status, ended.stdout + ended.stderr
        return ended

    def start(self, *command, **variables):
        name = f"process{len(self.processes)}"
        env = aviary.environment() | self.variables | variables
        self.processes.append(Process(name, list(command), self.folder / name, env, self.folder))
        return self.processes[-1].start()

    def text(self, name):
        file = self.folder / name
        return file.read_text() if file.exists() else ""


@pytest.fixture
def shell(tmp_path):
    shell = Shell(tmp_path)
    yield shell
    for process in shell.processes:
        if process.alive:
            process.terminate()
        print(process.tail())


@pytest.fixture
def cli(shell, node):
    return shell.use([node], "olga")
