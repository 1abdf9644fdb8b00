"""Spark's standalone cluster. Curator elects its master, which exits if it loses its connection."""

import re

import pytest
from harness.ports import free_port

from .support import (
    PROGRAMS,
    addresses,
    get_json,
    installed,
    java_with,
    kill_leader,
    pause_leader,
    wait_for,
)

pytestmark = pytest.mark.applications

OPEN_MODULES = [f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in ("java.nio", "sun.nio.ch")]


@pytest.fixture
def spark(launch, tmp_path):
    """Starts one of Spark's processes."""
    home = installed("spark")
    env = {
        "SPARK_HOME": home,
        "SPARK_SCALA_VERSION": "2.13",
        "SPARK_LOCAL_DIRS": tmp_path,
        "SPARK_WORKER_DIR": tmp_path / "work",
        "SPARK_LOCAL_IP": "127.0.0.1",
        "SPARK_LOCAL_HOSTNAME": "127.0.0.1",
    }

    def start(name, arguments, settings=None):
        properties = {f"spark.{key}": value for key, value in (settings or {}).items()}
        # A driver refuses to start with less than 450 MiB.
        arguments = ["-Xmx512m", f"-Djava.io.tmpdir={tmp_path}", *OPEN_MODULES, *arguments]
        return launch(name, java_with(home / "jars", *arguments, properties=properties), env)

    return start


class Master:
    def __init__(self, spark, name, members):
        port, self.web = free_port(), free_port()
        self.url = f"spark://127.0.0.1:{port}"
        self.process = spark(
            name,
            ["org.apache.spark.deploy.master.Master", "--port", port, "--webui-port", self.web],
            {
                "deploy.recoveryMode": "ZOOKEEPER",
                "deploy.zookeeper.url": addresses(members),
                "master.rest.enabled": "false",
            },
        )

    def state(self):
        """Its status, the number of its workers, and the names of its applications."""
        state = get_json(self.web, "/json/")
        return state["status"], state["aliveworkers"], [app["name"] for app in state["activeapps"]]

    def wait_state(self, *wanted):
        wait_for(lambda: self.state() == wanted, f"the master has {wanted}", self.process)


def test_the_active_master_outlives_elections_and_the_standby_takes_over(make_served, spark):
    # The standby has to wait until the session of the active master expires.
    ensemble = make_served(settings={"maxSessionTimeout": 20_000})
    # Its node is paused first. That node then follows, so the kill hits another one.
    active = Master(spark, "active", [ensemble.leader()])
    active.wait_state("ALIVE", 0, [])
    standby = Master(spark, "standby", ensemble)
    options = ["--port", free_port(), "--webui-port", free_port(), "--cores", 1, "--memory", "1g"]
    spark("worker", ["org.apache.spark.deploy.worker.Worker", *options, active.url])
    active.wait_state("ALIVE", 1, [])
    standby.wait_state("STANDBY", 0, [])

    def check_masters():
        assert active.process.alive, active.process.tail()
        assert "State change: SUSPENDED" not in active.process.output()
        assert (active.state()[0], standby.state()[0]) == ("ALIVE", "STANDBY")

    pause_leader(ensemble, check_masters)
    settings = {
        "master": active.url,
        "app.name": "sums",
        "ui.enabled": "false",
        "executor.extraJavaOptions": "-XX:+UseSerialGC -XX:TieredStopAtLevel=1",
    }
    driver = spark("driver", [PROGRAMS / "Sums.java"], settings)

    def sums():
        return re.findall(r"^sum (.*)\n", driver.output(), re.MULTILINE)

    def run_jobs(master):
        wanted = len(sums()) + 3
        wait_for(lambda: len(sums()) >= wanted, "jobs finish", driver, master.process)
        assert set(sums()) == {"100.0"}

    def work():
        run_jobs(active)
        check_masters()

    work()
    kill_leader(ensemble, work)
    pause_leader(ensemble, work)

    active.process.kill()
    standby.wait_state("ALIVE", 1, ["sums"])
    run_jobs(standby)
