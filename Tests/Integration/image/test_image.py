"""Builds docker/Dockerfile, and runs the services of docker/compose.yaml from the image."""

import json
import re
import shutil
import subprocess

import pytest
import yaml
from harness.aviary import ROOT
from harness.debian import output
from harness.documents import blocks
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

    def __init__(self, buildah, name, service, namespace, folder):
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
        self.namespace = namespace
        self._check = config["Healthcheck"]["Test"][1:]
        command = self._run + config["Entrypoint"] + config["Cmd"]
        self.process = Process(name, command, folder / f"{name}.log")

    def run(self, *command):
        return subprocess.check_output([*self._run, *command], text=True, timeout=60).strip()

    def is_healthy(self):
        return subprocess.run(self._run + self._check, timeout=60).returncode == 0


@pytest.fixture
def containers(buildah, tmp_path, request):
    """Not started. A test's parameter replaces entries of each service."""
    network, made, hosts = Network(), [], "127.0.0.1 localhost\n"
    try:
        for number, name in enumerate(SERVICES, 1):
            network.add(number)
            hosts += f"{network.address(number)} {name}\n"
            service = SERVICES[name] | getattr(request, "param", {})
            made.append(Container(buildah, name, service, network.namespace(number), tmp_path))
        (tmp_path / "hosts").write_text(hosts)
        yield made
    finally:
        for container in made:
            container.process.kill()
            print(container.process.tail())
        network.remove()


def test_three_containers_form_an_ensemble(containers):
    first, *others = containers
    for container in containers:
        container.process.start()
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


@pytest.mark.parametrize("containers", [{"environment": {}}], indirect=True)
def test_managed_members_and_an_application_without_glibc(buildah, containers, tmp_path):
    first, *others = containers
    first.run("aviary", "init", "--address", "node1")
    first.process.start()
    eventually(first.is_healthy, "the founder is healthy")
    first.run("aviary", "set", "/app/COLOR", "blue")
    token = first.run("aviary", "access", "add", "web", "read:/app")
    for container in others:
        code = re.search(r"avyjoin_\S+", first.run("aviary", "invite"))[0]
        container.run("aviary", "join", code, "--address", container.process.name)
        container.process.start()
    eventually(lambda: "1 node may fail" in others[0].run("aviary", "status"), "all vote", 120)

    for container in containers:
        container.process.kill()
    first.run("aviary", "restore", "--yes")
    first.process.start()
    eventually(first.is_healthy, "the restored node is healthy")

    for file in (shutil.which("busybox"), tmp_path / "node1/ca.pem"):
        shutil.copy(file, buildah.folder / "context")
    (recipe,) = blocks("docs/operations/install.md", "The portable folder", "dockerfile")
    buildah.build_lines(
        "application", "FROM scratch", "COPY busybox ca.pem /", "USER 1000", recipe.text
    )
    entrypoint = json.loads(buildah("inspect", "application"))["Docker"]["config"]["Entrypoint"]
    application = buildah("from", "--pull-never", "application")
    variables = output(
        *("nsenter", f"--net=/run/netns/{others[0].namespace}", *buildah.command, "run"),
        *("--isolation", "chroot", "--no-hosts", f"--volume={tmp_path}/hosts:/etc/hosts"),
        *("--env=AVIARY_ENDPOINTS=node1", "--env=AVIARY_CACERT=/ca.pem"),
        *(f"--env=AVIARY_TOKEN={token}", application, "--", *entrypoint, "/busybox", "env"),
    )
    assert "COLOR=blue" in variables.splitlines()
    assert "/opt/aviary" not in variables
    assert first.run("ls", "/opt/aviary/licenses/libgnutls30.copyright")
