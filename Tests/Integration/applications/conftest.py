"""Ensembles with the default timeouts, and applications that end with their test."""

import contextlib
import os

import pytest
from harness.processes import Process
from kazoo.client import KazooClient

SETTINGS = {"cluster.silenceLimit": None, "4lw.commands.whitelist": "*"}


@pytest.fixture
def make_served(make_ensemble):
    def make(kinds=("aviary",) * 3, settings=None, start=True):
        return make_ensemble(kinds, SETTINGS | (settings or {}), start=start, client_ports=True)

    return make


@pytest.fixture
def launch(make_ensemble, tmp_path):
    """Starts a process. It is stopped before the ensemble, and has time to end its children."""

    def stop(process):
        print(f"----- {process.name} ({process.log})\n{process.tail()}")
        process.terminate(timeout=90)

    with contextlib.ExitStack() as stack:

        def start(name, command, env=None, cwd=tmp_path):
            process = Process(
                name, command, tmp_path / f"{name}.log", os.environ | (env or {}), cwd
            )
            stack.callback(stop, process)
            return process.start()

        yield start


@pytest.fixture
def connect(make_ensemble):
    """Starts a kazoo client that keeps trying to reach its servers."""
    with contextlib.ExitStack() as stack:

        def start(hosts):
            retry = {"max_tries": -1, "max_delay": 0.5}
            client = KazooClient(
                hosts, 40, connection_retry=retry, command_retry=retry | {"deadline": 120}
            )
            stack.callback(client.stop)
            client.start(timeout=60)
            return client

        yield start
