"""Builds docker/Dockerfile, and runs the services of docker/compose.yaml from the image."""

import json
import shutil
import subprocess

import pytest
import yaml
from harness.aviary import ROOT
from harness.faults.networks import Network
from harness.processes import Process
from harness.waiting import eventually

from .bases import Buildah, make_debian, make_swift

pytestmark = pytest.mark.image

SERVICES = yaml.safe_load((ROOT / "docker/compose.yaml").read_text())["services"]


@pytest.fixture(scope="module")
def buildah(tmp_path_factory):
    buildah = Buildah(tmp_path_factory.mktemp("buildah"))
    try:
        make_debian(buildah)
        build = SERVICES["node1"]["build"]
        context = (ROOT / "docker" / build["context"]).resolve()
        buildah.build("aviary", *make_swift(buildah), "-f", context / build["dockerfile"], context)
        yield buildah
    finally:
        shutil.rmtree(buildah.folder)


class Container:
    """A service, with its own network namespace, volume and copy of the image."""

    def __init__(self, buildah, name, namespace, folder):
        service = SERVICES[name]
        config = json.loads(buildah("inspect", service["image"]))["Docker"]["config"]
        container = buildah("from", "--pull-never", service["image"])
        volume, target = service["volumes"][0].split(":")
        # As in Docker, a new volume begins with the image's files and their owner.
        source = buildah("mount", container) + target
        subprocess.run(["cp", "-a", source, folder / volume], check=True)
        # Otherwise buildah chooses at random between this volume and an empty one of its own.
        buildah("config", f"--volume={target}-", container)
        self._run = [
            *("nsenter", f"--net=/run/netns/{namespace}"),
            # All processes of a command end with it.
            *("unshare", "--pid", "--mount-proc", "--kill-child"),
            *(*buildah.command, "run", "--isolation", "chroot", "--no-hosts"),
            *(f"--volume={folder / volume}:{target}", f"--volume={folder}/hosts:/etc/hosts"),
            *(f"--env={key}={value}" for key, value in service["environment"].items()),
            *(container, "--"),
        ]
        self._check = config["Healthcheck"]["Test"][1:]
        command = self._run + config["Entrypoint"] + config["Cmd"]
        self.process = Process(name, command, folder / f"{name}.log")

    def run(self, *command):
        return subprocess.check_output([*self._run, *command], text=True, timeout=60).strip()

    def is_healthy(self):
        return subprocess.run(self._run + self._check, timeout=60).returncode == 0


@pytest.fixture
def containers(buildah, tmp_path):
    network, made, hosts = Network(), [], "127.0.0.1 localhost\n"
    try:
        for number, name in enumerate(SERVICES, 1):
            network.add(number)
            hosts += f"{network.address(number)} {name}\n"
            made.append(Container(buildah, name, network.namespace(number), tmp_path))
        (tmp_path / "hosts").write_text(hosts)
        for container in made:
            container.process.start()
        yield made
    finally:
        for container in made:
            container.process.kill()
            print(container.process.tail())
        network.remove()


def test_three_containers_form_an_ensemble(containers):
    first, *others = containers
    for container in containers:
        eventually(container.is_healthy, f"{container.process.name} is healthy")
    assert first.run("stat", "-c", "%u", "admin-token") == "7181"
    first.run("curl", "-fsS", "-X", "PUT", "-d", "hello", "http://node2:7181/v1/znodes/greeting")
    assert [each.run("aviary", "get", "/greeting") for each in containers] == ["hello"] * 3

    for container in others:
        container.process.kill()
    eventually(lambda: not first.is_healthy(), "a node without a quorum is unhealthy")
    for container in others:
        container.process.start()
        eventually(container.is_healthy, f"{container.process.name} is back")
        assert container.run("aviary", "get", "/greeting") == "hello"
