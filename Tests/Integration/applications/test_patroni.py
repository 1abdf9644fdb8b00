"""Two PostgreSQL servers, whose primary Patroni elects."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest
from harness.ports import free_port

from .support import addresses, get_json, installed, kill_leader, pause_leader, wait_for

pytestmark = pytest.mark.applications

# PostgreSQL refuses to run as root. A change of the user clears the signal for the parent's death.
AS_POSTGRES = [
    "setpriv",
    "--reuid=postgres",
    "--regid=postgres",
    "--init-groups",
    "--pdeathsig=TERM",
]


@pytest.fixture
def home():
    """A folder with Patroni. The user `postgres` cannot enter those of pytest."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
        folder = Path(name)
        shutil.copytree(installed("patroni"), folder / "packages")
        if os.geteuid() == 0:
            shutil.chown(folder, "postgres")
        yield folder
        # PostgreSQL keeps running if Patroni has not stopped in order.
        for file in folder.glob("*/postmaster.pid"):
            with contextlib.suppress(ProcessLookupError, FileNotFoundError):
                os.kill(abs(int(file.read_text().split()[0])), signal.SIGQUIT)


class Database:
    def __init__(self, name, home, ensemble, launch):
        self.port, self.api = free_port(), free_port()
        self.programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
        settings = {
            "name": name,
            "scope": "test",
            "zookeeper": {"hosts": addresses(ensemble).split(",")},
            "restapi": _listen(self.api),
            "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": {"loop_wait": 1}, "initdb": ["no-sync", {"auth": "trust"}]},
            "postgresql": {
                **_listen(self.port),
                "bin_dir": self.programs,
                "data_dir": home / name,
                "pgpass": home / f"{name}.pgpass",
                "authentication": {
                    "superuser": {"username": "postgres"},
                    "replication": {"username": "replicator"},
                },
                "basebackup": [{"checkpoint": "fast"}, "no-sync"],
                "parameters": {"fsync": "off", "unix_socket_directories": home},
            },
        }
        config = home / f"{name}.yml"
        config.write_text(json.dumps(settings, default=str))
        user = AS_POSTGRES if os.geteuid() == 0 else []
        env = {"PYTHONPATH": home / "packages", "HOME": home, "LC_ALL": "C.UTF-8"}
        self.process = launch(name, [*user, "/usr/bin/python3", "-m", "patroni", config], env, home)

    def status(self):
        return get_json(self.api, "/patroni")

    def wait_status(self, **wanted):
        wait_for(lambda: wanted.items() <= self.status().items(), f"it has {wanted}", self.process)

    def query(self, statement):
        address = f"postgresql://postgres@127.0.0.1:{self.port}"
        command = [self.programs / "psql", "--no-psqlrc", "--tuples-only", "-c", statement, address]
        return subprocess.check_output(command, text=True, timeout=60).split()

    def numbers(self):
        return [int(row) for row in self.query("SELECT n FROM numbers ORDER BY n")]


def _listen(port):
    return dict.fromkeys(["listen", "connect_address"], f"127.0.0.1:{port}")


def test_the_primary_outlives_elections_and_the_replica_takes_over(
    home, make_served, launch, connect
):
    ensemble = make_served()
    client = connect(addresses(ensemble))
    first = Database("first", home, ensemble, launch)
    first.wait_status(role="primary", state="running")
    second = Database("second", home, ensemble, launch)
    second.wait_status(role="replica", replication_state="streaming")
    first.query("CREATE TABLE numbers (n integer)")
    lock = client.get("/service/test/leader")
    started = first.status()["postmaster_start_time"]
    numbers = []

    def published_position():
        return json.loads(client.get("/service/test/status")[0])["optime"]

    def work():
        numbers.append(len(numbers))
        first.query(f"INSERT INTO numbers VALUES ({numbers[-1]})")
        position = first.status()["xlog"]["location"]
        wait_for(lambda: published_position() >= position, "the primary publishes its position")
        wait_for(lambda: second.numbers() == numbers, "the replica has all rows")
        assert client.get("/service/test/leader") == lock
        # A demotion restarts PostgreSQL.
        assert first.status()["postmaster_start_time"] == started

    work()
    kill_leader(ensemble, work)
    pause_leader(ensemble, work)

    first.process.terminate(timeout=90)
    second.wait_status(role="primary", timeline=2)
    assert client.get("/service/test/leader")[0] == b"second"
    second.query("INSERT INTO numbers VALUES (100)")
    assert second.numbers() == [*numbers, 100]
