"""The values `fullnameOverride` and `podTemplate`, with the manual's examples."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from harness.aviary import ROOT
from harness.documents import blocks
from harness.managed import refused

from .cluster import Cluster
from .control_plane import TOOLS

pytestmark = pytest.mark.kubernetes

FIXED_IDS = {"runAsUser", "runAsGroup", "fsGroup"}
WEB_HOST = "aviary.example.org"


def example(heading: str) -> Any:
    (block,) = blocks("docs/reference/chart.md", heading, "yaml")
    return yaml.safe_load(block.text)


def render(release: str = "aviary", **values: object) -> subprocess.CompletedProcess[str]:
    command = [TOOLS / "helm", "template", release, ROOT / "docker/chart", "-f", "-"]
    command += ["--kube-version", "1.31.0", "--set", "image=x"]
    values = {"caSecret": "my-ca"} | values
    return subprocess.run(command, input=json.dumps(values), capture_output=True, text=True)


def pod_with(**spec: object) -> Any:
    ended = render(podTemplate={"spec": spec} if spec else {})
    assert ended.returncode == 0, ended.stderr
    objects = {each["kind"]: each for each in yaml.safe_load_all(ended.stdout)}
    return objects["StatefulSet"]["spec"]["template"]["spec"]


def test_no_ca_is_made_without_a_view_of_the_cluster() -> None:
    assert "caSecret" in refused(render(caSecret=""))
    assert "kind: Secret" not in render().stdout


def test_a_merge_changes_only_what_it_names() -> None:
    mount = {"name": "data", "mountPath": "/again"}
    sidecar = {"name": "sidecar", "image": "y"}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "zone"}]}
    expected = pod_with()
    expected["containers"][0]["volumeMounts"].append(mount)
    expected["containers"][0]["args"] = ["other"]
    expected["containers"].append(sidecar)
    expected["affinity"]["podAntiAffinity"] |= required
    expected["securityContext"] |= {"runAsGroup": 0, "runAsNonRoot": False}
    del expected["securityContext"]["fsGroup"]
    assert expected == pod_with(
        containers=[sidecar, {"name": "aviary", "args": ["other"], "volumeMounts": [mount]}],
        affinity={"podAntiAffinity": required},
        securityContext={"runAsGroup": 0, "runAsNonRoot": False, "fsGroup": None},
        volumes=[],
    )


def test_the_name_replaces_that_of_the_release_everywhere() -> None:
    ended = render("shop", fullnameOverride="config", mountServiceAccountToken=True)
    assert "config-1.config-members" in ended.stdout
    assert "shop" not in ended.stdout


@pytest.mark.parametrize(
    ("values", "reason"),
    [
        ({"fullnameOverride": "a.b"}, "fullnameOverride"),
        ({"fullnameOverride": "a" * 53}, "52 characters"),
        ({"podTemplate": {"labels": {}}}, "labels"),
        ({"podTemplate": {"spec": {"$patch": "replace"}}}, "a whole field"),
    ],
)
def test_wrong_values_are_refused(values: dict[str, Any], reason: str) -> None:
    assert reason in refused(render(**values))


def test_upgrades_keep_the_name_and_a_removal(cluster: Cluster) -> None:
    # Nothing here would choose a user for the pods.
    cluster.kubelet.stopping.set()
    (cluster.folder / "pod.json").write_text(json.dumps(example("OpenShift")))
    upgrade = "helm upgrade --install shop docker/chart --set image=x -f pod.json"
    for options in ("--set fullnameOverride=config", "--reset-then-reuse-values"):
        cluster.run(f"{upgrade} {options}")
        stored = json.loads(cluster.run("kubectl get statefulset config -o json"))
        assert FIXED_IDS.isdisjoint(stored["spec"]["template"]["spec"]["securityContext"])
    assert "fullnameOverride=config" in refused(cluster.attempt(upgrade))


def test_a_subchart_with_zones_another_user_and_a_web_certificate(cluster: Cluster) -> None:
    user = {"podTemplate": {"spec": {"securityContext": dict.fromkeys(FIXED_IDS, 1000680000)}}}
    files = {"zones": example("Zones"), "web": example("A web certificate"), "user": user}
    for name, values in files.items():
        (cluster.folder / name).write_text(json.dumps({"aviary": values}))
    (cluster.folder / "name").write_text(yaml.safe_dump(example("As a subchart")))
    cluster.run(f"""
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=web \\
            -addext subjectAltName=DNS:{WEB_HOST} -keyout web.key -out web.pem
        kubectl create secret tls web --cert web.pem --key web.key
        helm create shop
        cp -r docker/chart shop/charts/aviary
        cat name >>shop/values.yaml
        helm install shop ./shop --set aviary.image=x -f zones -f web -f user
        kubectl get service shop aviary
    """)
    cluster.wait_for_members(3)

    pod = cluster.plane.call("GET", "pods/aviary-1")
    (spread,) = pod["spec"]["topologySpreadConstraints"]
    labels = spread["labelSelector"]["matchLabels"] | {"team": "shop"}
    assert labels.items() <= pod["metadata"]["labels"].items()
    assert cluster.run("kubectl exec aviary-1 -- id -u") == "1000680000"
    route = f"{WEB_HOST}:7181:{cluster.kubelet.hosts['aviary']}"
    cluster.run(f"curl -fsS --cacert web.pem --resolve {route} https://{WEB_HOST}:7181/readyz")


def test_the_values_of_a_parent_chart_remove_the_user(tmp_path: Path) -> None:
    shop = tmp_path / "shop"
    subprocess.run([TOOLS / "helm", "create", shop], check=True)
    shutil.copytree(ROOT / "docker/chart", shop / "charts/aviary")
    with (shop / "values.yaml").open("a") as values:
        yaml.safe_dump({"aviary": example("OpenShift") | {"image": "x", "caSecret": "a"}}, values)
    command = [TOOLS / "helm", "template", shop, "--kube-version", "1.31.0"]
    text = subprocess.check_output(command, text=True)
    assert "runAsNonRoot: true" in text
    assert not [field for field in FIXED_IDS if f"{field}:" in text]
