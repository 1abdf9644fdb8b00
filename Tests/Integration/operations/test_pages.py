"""The manual's examples of backups, quotas and the ensemble's secret."""

import os
import subprocess

import pytest
from harness import aviary, documents
from harness.managed import succeeded

from .machines import steps


@pytest.fixture(autouse=True)
def command_on_path(monkeypatch):
    monkeypatch.setenv("PATH", f"{aviary.binary().parent}:{os.environ['PATH']}")


def follow(node, page, heading):
    """Runs the commands under a heading, as an administrator of this node."""
    (script,) = steps(f"operations/{page}", heading)
    address, authority = f"https://127.0.0.1:{node.port}", str(node.folder / "ca.pem")
    script = script.replace("https://a.example.org:7181", address)
    script = script.replace("/etc/aviary/ca.pem", authority).replace("curl ", "curl --fail ")
    token = (node.data / "admin-token").read_text().strip()
    login = {"AVIARY_ENDPOINTS": address, "AVIARY_CACERT": authority, "AVIARY_TOKEN": token}
    ended = subprocess.run(
        ["bash", "-ec", script],
        cwd=node.folder.parent,
        env=aviary.environment() | login | {"token": token},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    succeeded(ended)


def test_a_backup_restores_only_the_named_subtree(founded):
    node = founded[0]
    node.run("set", "/app", "")
    node.run("set", "/app/config/color", "blue")
    follow(node, "backup", "Taking a snapshot")
    for path in ("/app/config/color", "/app/config/mistake", "/app/kept"):
        node.run("set", path, "later")
    follow(node, "backup", "Restoring a running ensemble")
    assert node.run("get", "/app/config/color") == "blue"
    assert node.run("get", "/app/kept") == "later"
    node.get("/v1/znodes/app/config/mistake").expect(404)
    follow(node, "backup", "Exporting a subtree as text")
    assert node.run("get", "/copy/config/color") == "blue"


def test_a_quota_and_a_new_secret(founded):
    node = founded[0]
    follow(node, "security", "Quotas")
    assert node.get("/v1/quotas/teams/web").expect(200).json["maxZnodes"] == 10_000
    follow(node, "security", "Replacing the ensemble's secret")


def test_the_references_of_backups_and_the_data_directory(make_ensemble, tmp_path):
    ensemble = make_ensemble().wait_sessions()
    local = tmp_path / "aviary-data" / "local"
    local.mkdir(parents=True)
    for member in ensemble:
        (local / str(member.id)).symlink_to(member.data)
    shown = documents.blocks("docs/reference/backups.md", language="console")
    shown += documents.blocks("docs/reference/data-directory.md", language="console")
    documents.run(ensemble, shown, tmp_path)
