"""Volume snapshots, a copied namespace, and a drain without a quorum."""

import json
import shutil
import subprocess

import pytest
from harness.waiting import eventually

pytestmark = pytest.mark.kubernetes


def copy_volume(pod, name, target):
    """As a volume snapshot of a running pod. The files keep their owners."""
    target.parent.mkdir(parents=True, exist_ok=True)
    pod.process.pause()
    subprocess.run(["cp", "-a", pod.volumes[name], target], check=True)
    pod.process.resume()


def scale(cluster, count):
    def has_only_these_pods():
        known = cluster.plane.call("GET", "pods")["items"]
        return len(known) == len(cluster.kubelet.pods) == count

    cluster.run(f"kubectl scale statefulset aviary --replicas={count}")
    eventually(has_only_these_pods, f"{count} pods run", 60, 0.2)


def test_a_held_pod_is_freed_without_options(installed):
    cluster = installed
    reset = [cluster.kubelet.pods[name] for name in ("aviary-1", "aviary-2")]
    for pod in reset:
        copy_volume(pod, "data", cluster.folder / "snapshots" / pod.name)
    orders = {f"order-{number}" for number in range(150)}
    for order in orders:
        status, _ = cluster.request("PUT", f"/v1/znodes/app/{order}", "aviary-3.aviary-members")
        assert status == 201
    # Pod 3 stops first and starts last, so the others have the higher epoch.
    scale(cluster, 2)
    scale(cluster, 0)
    for pod in reset:
        shutil.rmtree(pod.volumes["data"])
        (cluster.folder / "snapshots" / pod.name).rename(pod.volumes["data"])
    scale(cluster, 2)
    eventually(lambda: cluster.aviary("get /app"), "two pods serve", 60, 0.5)
    scale(cluster, 3)

    eventually(lambda: "held" in cluster.status(), "status names the held pod", 60, 0.5)
    assert cluster.kubelet.pods["aviary-3"].passes("livenessProbe")
    assert not cluster.kubelet.pods["aviary-3"].passes("readinessProbe")
    assert "Node 3 is held" in cluster.follow("A held pod")
    cluster.wait_for_members(3)
    assert set(cluster.aviary("ls /app", pod=3).split()) == orders


def copy_objects(cluster, objects, namespace):
    """As a backup tool that maps one namespace to another."""
    listing = json.loads(cluster.run(f"kubectl get {objects} -o json"))
    for item in listing["items"]:
        item["metadata"] = {key: item["metadata"][key] for key in ("name", "labels")}
        if item["kind"] == "Service" and item["spec"]["clusterIP"] != "None":
            del item["spec"]["clusterIP"]
            del item["spec"]["clusterIPs"]
    (cluster.folder / "copy.json").write_text(json.dumps(listing))
    cluster.run(f"kubectl -n {namespace} create -f copy.json")


def test_a_copied_namespace_leaves_the_original_alone(cluster, writer):
    def identities():
        pods = [cluster.kubelet.pods[f"aviary-{number}"] for number in (1, 2, 3)]
        return [(pod.volumes["data"] / "member.pem").read_text() for pod in pods]

    before = identities()
    release = "secret,service,statefulset -l app.kubernetes.io/instance=aviary"
    cluster.run("kubectl create namespace empty")
    copy_objects(cluster, release, "empty")
    cluster.run("kubectl -n empty rollout status statefulset aviary")
    assert "app" not in cluster.aviary("ls /", namespace="empty").split()
    cluster.run("kubectl -n empty delete statefulset aviary")

    cluster.run("kubectl create namespace drill")
    copy_objects(cluster, "pvc", "drill")
    # Pod 1 comes last, so its copy has the newest state.
    for name in ("aviary-3", "aviary-2", "aviary-1"):
        writer.check()
        for volume in ("data", "backups"):
            path = f"persistentvolumeclaims/{volume}-{name}"
            claim = cluster.plane.call("GET", path, namespace="drill")
            target = cluster.plane.volumes_of(claim) / volume
            copy_volume(cluster.kubelet.pods[name], volume, target)
    copy_objects(cluster, release, "drill")
    for pod in (1, 2, 3):
        cluster.wait_for_reason(pod, "run `aviary restore` on aviary-1", namespace="drill")
    cluster.follow("A drill in another namespace")
    assert cluster.aviary("get /app", pod=3, namespace="drill") == "kept"

    cluster.run("kubectl delete pod aviary-3")
    cluster.aviary("set /app drill", pod=3, namespace="drill")
    cluster.wait_for_members(3)
    assert cluster.aviary("get /app", pod=3) == "kept"
    assert identities() == before
    writer.check()


def test_a_pod_without_a_quorum_can_be_evicted(installed):
    cluster = installed
    cluster.follow("Restoring", lines=slice(1))
    eventually(lambda: "aviary" not in cluster.kubelet.hosts, "no pod is ready")
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "aviary-1"}}
    assert cluster.plane.call("POST", "pods/aviary-1/eviction", eviction)
