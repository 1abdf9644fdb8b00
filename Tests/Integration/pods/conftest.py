import contextlib
import os
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.faults.networks import Network

from .cluster import Cluster, Writer
from .control_plane import ControlPlane
from .kubelet import Kubelet
from .pod import EARLIER_IMAGE


@contextlib.contextmanager
def running(worker):
    with ThreadPoolExecutor(1) as pool:
        work = pool.submit(worker.run)
        try:
            yield worker
        finally:
            worker.stopping.set()
            work.result()


def install(executable, folder):
    command = [aviary.ROOT / "scripts/portable", "--fast", executable, folder]
    archive = subprocess.check_output(command, text=True).strip()
    subprocess.run(["tar", "-xf", archive, "-C", folder], check=True)


@pytest.fixture(scope="session")
def root(tmp_path_factory):
    """The pods' files: the portable folder and BusyBox."""
    root = tmp_path_factory.mktemp("root")
    root.chmod(0o755)
    for name in ("bin", "dev", "etc", "proc"):
        (root / name).mkdir()
    install(aviary.binary(), root / "opt")
    shutil.copy(shutil.which("busybox"), root / "bin")
    subprocess.run([root / "bin/busybox", "--install", root / "bin"], check=True)
    return root


@pytest.fixture(scope="session")
def earlier_image(root):
    """The image of the last release, whose executable `make test-kubernetes` builds."""
    install(os.environ["AVIARY_OLD_BINARY"], root / "earlier")
    return EARLIER_IMAGE


@pytest.fixture
def cluster(root, tmp_path):
    with contextlib.ExitStack() as stack:
        network = Network()
        stack.callback(network.remove)
        network.add(1)
        plane = ControlPlane(network, tmp_path)
        stack.callback(plane.stop)
        plane.start()
        yield Cluster(plane, stack.enter_context(running(Kubelet(plane, root))))


@pytest.fixture
def installed(cluster):
    cluster.follow("Installing", lines=slice(2))
    cluster.wait_for_members(3)
    cluster.follow("Connecting a program")
    cluster.aviary("set /app kept")
    return cluster


@pytest.fixture
def writer(installed):
    with running(Writer(installed)) as writer:
        writer.check()
        yield writer
