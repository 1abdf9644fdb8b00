"""`aviary proxy` as a process, and an ensemble behind it."""

import contextlib
import subprocess

import pytest

from . import aviary
from .busy import BusyEnsemble
from .client import Client
from .ports import free_port
from .processes import Process
from .waiting import eventually


class RunningProxy:
    def __init__(self, folder, variables, *options, wrapper=()):
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        command = [*wrapper, aviary.binary(), "proxy", "--port", self.port, *options]
        log = folder / f"proxy-{self.port}.log"
        self.process = Process("proxy", command, log, env=aviary.environment() | variables)
        self.http = self.client()

    def __enter__(self):
        self.process.start()
        eventually(lambda: self.url in self.process.output(), "the proxy listens")
        return self

    def __exit__(self, *_):
        self.http.close()
        print(self.process.tail())
        assert self.process.terminate() == 0

    def client(self, **options):
        return Client(self.port, **options)

    def curl(self, target, *options, **how):
        """`how` has the arguments of Popen, such as `user`."""
        command = ["curl", "-sSN", *options, self.url + target]
        return subprocess.Popen(command, stdout=subprocess.PIPE, text=True, **how)

    def node_in(self, ensemble):
        """The member that the proxy uses now."""
        number = int(self.http.get("/v1/cluster").headers["Aviary-Node"])
        return next(node for node in ensemble.members if node.number == number)


@pytest.fixture(scope="module")
def ensemble(tmp_path_factory):
    """Three members from `init` and `join`, and the login of alice."""
    with contextlib.closing(BusyEnsemble(tmp_path_factory.mktemp("ensemble"))) as made:
        yield made.found(lambda node: node.configure({"preAllocSize": 1024}))


@pytest.fixture
def proxy(ensemble, tmp_path):
    with RunningProxy(tmp_path, ensemble.login_variables) as running:
        yield running


def name_at(http, **headers):
    return http.get("/v1/whoami", **headers).expect(200).json["name"]
