"""The recipe for Kubernetes in docs/reference/sign-in.md."""

import pytest
import yaml
from harness.documents import blocks
from harness.managed import refused

pytestmark = pytest.mark.kubernetes


def test_a_service_account_gets_the_rights_of_its_rule(installed):
    cluster = installed
    commands, pod = blocks("docs/reference/sign-in.md", "Kubernetes")
    assert "mountServiceAccountToken" in refused(cluster.attempt(commands.text.splitlines()[2]))
    cluster.run(commands.text)
    cluster.run("kubectl create namespace shop")
    for name in ("web", "other"):
        cluster.run(f"kubectl create serviceaccount {name} -n shop")
    manifest = {"metadata": {"name": "web"}, "spec": yaml.safe_load(pod.text)}
    assert cluster.plane.call(
        "POST", "/api/v1/namespaces/shop/pods?fieldValidation=Strict", manifest
    )

    def ask(target, options):
        return cluster.request(
            "GET", target, token=cluster.run(f"kubectl create token -n shop {options}")
        )

    bound = "web --audience aviary-prod --bound-object-kind Pod --bound-object-name web"
    assert ask("/v1/znodes/app", bound)[1]["text"] == "kept"
    assert ask("/v1/whoami", bound)[1]["name"] == "k8s:system:serviceaccount:shop:web"
    assert ask("/v1/znodes/app", "other --audience aviary-prod")[0] == 403
    assert ask("/v1/znodes/app", "web")[1]["check"] == "audience"
    assert ask("/v1/znodes/app", f"{bound} --duration 48h")[1]["check"] == "lifetime"
