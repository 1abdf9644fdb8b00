"""The commands of docs/operations/kubernetes.md, beside a writer."""

import re
import subprocess

import pytest
from harness.aviary import ROOT
from harness.managed import refused
from harness.waiting import eventually

from .control_plane import TOOLS

pytestmark = pytest.mark.kubernetes

UPGRADE = "helm upgrade aviary docker/chart --reset-then-reuse-values"
ROLLOUT = "kubectl rollout status statefulset aviary"


def test_the_workflows_and_the_chart_pass_their_linters():
    subprocess.run([TOOLS / "actionlint", *ROOT.glob(".github/workflows/*")], cwd=ROOT, check=True)
    subprocess.run(
        [TOOLS / "helm", "lint", "--strict", "--set", "image=x", ROOT / "docker/chart"], check=True
    )


def test_logging_in_upgrading_growing_and_shrinking(cluster, writer):
    for host in set(cluster.kubelet.hosts) - {"localhost"}:
        assert cluster.request("GET", "/v1/whoami", host)[1]["name"] == "web"
    # In a pod's network, localhost is what a forwarded port would be.
    login = re.search(r"kubectl.*aviary login.*", cluster.run("helm get notes aviary"))[0]
    assert cluster.run(f"{login}; aviary get /app", place=2).endswith("kept")

    before = {pod.address for pod in cluster.kubelet.pods.values()}
    cluster.follow("Upgrading", image="aviary:second")
    assert before.isdisjoint(pod.address for pod in cluster.kubelet.pods.values())
    writer.check()

    assert "members=5" in refused(cluster.attempt(f"{UPGRADE} --set replicas=5"))
    cluster.run("kubectl scale statefulset aviary --replicas=5")
    cluster.wait_for_reason(5, "--set members=5")
    assert cluster.kubelet.pods["aviary-5"].passes("livenessProbe")
    cluster.wait_for_members(3)
    cluster.follow("Growing to five members")
    cluster.wait_for_members(5)
    writer.check()

    assert "Shrinking" in refused(cluster.attempt("helm upgrade aviary docker/chart --set image=x"))
    cluster.follow("Shrinking")
    cluster.wait_for_members(3)
    writer.check()


def lose_one_volume(cluster, writer):
    cluster.follow("A lost volume")
    cluster.wait_for_members(3)
    assert cluster.aviary("get /app", pod=2) == "kept"
    writer.check()


def restore(cluster, writer):
    cluster.wait_for_reason(2, "run `aviary restore` on")
    eventually(lambda: "aviary" not in cluster.kubelet.hosts, "no pod is ready")
    count = len(writer.acknowledged)
    cluster.wait_for_reason(3, "run `aviary restore` on")
    cluster.follow("Restoring", lines=slice(1, 2))
    rehearsal = cluster.attempt("kubectl exec -it aviary-1 -- aviary restore --dry-run")
    if better := re.search(r"because (aviary-\d)\S* has a newer", rehearsal.stdout):
        shown = cluster.run(f"kubectl exec -it {better[1]} -- aviary restore; {ROLLOUT}")
    else:
        shown = cluster.follow("Restoring", lines=slice(1, None))
    writer.excuse(after=re.search(r"at the zxid (\w+)", shown)[1], before=count)
    cluster.wait_for_members(3)
    writer.check()
    return shown


def wait_for_backup(cluster):
    _, answer = cluster.request("PUT", "/v1/znodes/app/marker")

    def newest():
        names = cluster.run("kubectl exec aviary-1 -- ls /var/backups/aviary")
        return max(int(zxid, 16) for zxid in re.findall(r"^snapshot\.(\w+)$", names, re.MULTILINE))

    eventually(lambda: newest() >= int(answer["zxid"], 16), "a backup has the write", 60, 0.5)


def test_lost_volumes_and_both_restores(cluster, writer):
    cluster.run(f"{UPGRADE} --set env.AVIARY_BACKUP_INTERVAL=5s; {ROLLOUT}")
    lose_one_volume(cluster, writer)

    cluster.follow("Restoring", lines=slice(1))
    assert "this node's own data" in restore(cluster, writer)
    assert "has a leader" in refused(cluster.attempt("kubectl exec aviary-1 -- aviary restore -y"))
    cluster.run("kubectl delete pod aviary-1")
    cluster.wait_for_members(3)
    lose_one_volume(cluster, writer)

    wait_for_backup(cluster)
    cluster.run("kubectl delete pvc/data-aviary-{1,2,3} pod/aviary-{1,2,3}")
    assert "/var/backups/aviary/snapshot." in restore(cluster, writer)
    lose_one_volume(cluster, writer)


def test_the_ca_outlasts_an_uninstall_and_another_secret(cluster, writer):
    secret = cluster.plane.call("GET", "secrets/aviary-ca")["data"]
    cluster.run("helm uninstall aviary")
    eventually(lambda: not cluster.kubelet.pods, "the pods have ended", 60)
    cluster.follow("Installing", lines=slice(2))
    assert cluster.plane.call("GET", "secrets/aviary-ca")["data"] == secret
    writer.check()

    cluster.run(f"kubectl delete secret aviary-ca; {UPGRADE} --set image=other; {ROLLOUT}")
    writer.check()
    notice = "does not find the ensemble's CA"
    eventually(lambda: notice in cluster.status(), notice, pause=0.5)
    cluster.follow("A lost volume")
    cluster.wait_for_reason(2, "If the secret has changed")
    cluster.follow("Repairing the secret")
    cluster.wait_for_members(3)
    eventually(lambda: notice not in cluster.status(), "the notice ends", pause=0.5)
    cluster.run(UPGRADE)
    assert cluster.plane.call("GET", "secrets/aviary-ca")["data"] == secret
    writer.check()


def test_moving_to_an_installation_with_an_own_ca(installed):
    cluster = installed
    cluster.run(f"{UPGRADE} --set env.AVIARY_BACKUP_INTERVAL=5s; {ROLLOUT}")
    cluster.wait_for_members(3)
    wait_for_backup(cluster)
    cluster.run("kubectl cp aviary-1:/var/backups/aviary backups")
    cluster.run("helm uninstall aviary; kubectl delete pvc --all")
    cluster.follow("The CA")
    cluster.follow("Installing", image="aviary:first,caSecret=my-ca", lines=slice(2))
    assert "caSecret" in refused(cluster.attempt("helm upgrade aviary docker/chart --set image=x"))
    cluster.follow("Moving from another ensemble")
    cluster.wait_for_members(3)
    assert cluster.request("GET", "/v1/znodes/app")[1]["text"] == "kept"

    cluster.follow("Renewing the CA certificate")
    renewed = (cluster.folder / "renewed.pem").read_text().strip()
    show = "kubectl exec aviary-1 -- cat ca/ca.pem"
    eventually(lambda: cluster.run(show) == renewed, "the pod takes the renewal", pause=0.5)
    assert cluster.request("GET", "/v1/znodes/app")[1]["text"] == "kept"
