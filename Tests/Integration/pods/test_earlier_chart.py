"""An upgrade from the chart and the image of version 0.9."""

import subprocess

import pytest
import yaml
from harness.aviary import ROOT

from .control_plane import TOOLS

pytestmark = pytest.mark.kubernetes

RELEASE = "635a8de6"


@pytest.fixture
def earlier_chart(tmp_path):
    command = ["git", "archive", "--prefix=earlier-chart/", f"{RELEASE}:docker/chart"]
    archive = subprocess.check_output(command, cwd=ROOT)
    subprocess.run(["tar", "-x", "-C", tmp_path], input=archive, check=True)
    return tmp_path / "earlier-chart"


@pytest.fixture
def installed(cluster, earlier_chart, earlier_image):
    """Gives the writer an ensemble of version 0.9."""
    cluster.run(f"helm install aviary {earlier_chart} --set image={earlier_image}")
    cluster.wait_for_members(3)
    cluster.follow("Connecting a program")
    cluster.aviary("set /app kept")
    return cluster


def test_an_upgrade_keeps_the_members_and_their_data(cluster, writer):
    assert cluster.aviary("--version") == "0.9.0"
    cluster.follow("Upgrading")
    cluster.wait_for_members(3)
    assert cluster.aviary("--version") == cluster.run("aviary --version")
    for pod in cluster.kubelet.pods.values():
        assert not (pod.volumes["data"] / "set-aside").exists()
    writer.check()

    cluster.follow("A lost volume")
    cluster.wait_for_members(3)
    writer.check()


@pytest.mark.parametrize("id_length", [14, 64, 65])
def test_the_pods_keep_their_settings(earlier_chart, id_length):
    namespace = "n" * (id_length - len("aviary."))

    def settings(chart):
        command = [TOOLS / "helm", "template", "aviary", chart, "--namespace", namespace]
        command += ["--set", "image=x,caSecret=a", "--show-only", "templates/statefulset.yaml"]
        text = subprocess.check_output(command, text=True).replace("$(POD_NAMESPACE)", namespace)
        (container,) = yaml.safe_load(text)["spec"]["template"]["spec"]["containers"]
        return [each for each in container["env"] if each["name"].startswith("AVIARY_")]

    assert settings(ROOT / "docker/chart") == settings(earlier_chart)
