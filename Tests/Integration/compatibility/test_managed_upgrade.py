"""A managed ensemble of an earlier release goes on, with all that its users have saved."""

import json
import os
import re
import subprocess

import pytest
from harness import aviary, earlier

from . import managed

RELEASES = sorted(file.name.partition(".")[0] for file in earlier.FOLDER.glob("*.managed.tar.gz"))


@pytest.fixture
def site(tmp_path):
    with managed.opened(tmp_path) as site:
        yield site


@pytest.mark.parametrize("release", RELEASES)
def test_the_folders_the_login_and_the_cache_work(site, faults, release):
    expected = site.unpack(release)
    assert site.cached_version() == "1.10"
    *members, new = site.nodes
    for node in members:
        node.process.start()
    for node in members:
        managed.check(node, site.issuer, expected)
        assert "by SNAP" not in node.process.output()
    assert "alice" in site.as_user("whoami", "--context", "prod")
    assert "alice" in site.as_user("login", expected["login"])
    new.join(members[1]).wait_for_voters(1, 2, 3, 4)
    managed.check(new, site.issuer, expected, has_history=False)
    managed.check_changes(new, site.issuer, expected, faults)


@pytest.mark.parametrize("release", RELEASES)
def test_a_backup_is_restored(site, faults, release):
    expected = site.unpack(release)
    old, *_, new = site.nodes
    new.run("restore", old.folder / "backups", "--ca", old.data / "ca", *new.place, "-y")
    # The restored node opens no session for this long.
    new.configure({"minSessionTimeout": 1000, "maxSessionTimeout": 2000})
    managed.check(new.start(), site.issuer, expected, has_history=False)
    managed.check_changes(new, site.issuer, expected, faults)


@pytest.mark.old_binary
def test_running_members_are_replaced_one_by_one(site, faults):
    executable = os.environ["AVIARY_OLD_BINARY"]
    *members, new = site.nodes
    for node in members:
        earlier.runs(node, executable)
    managed.found(*members)
    expected = managed.fill(members[0], site.issuer)
    new.join(members[0]).wait_for_voters(1, 2, 3, 4)
    for node in members:
        node.process.terminate()
        earlier.runs(node, aviary.binary())
        node.start().run("set", "/upgraded", node.folder.name, "-m", "rolling")
        for each in members:
            managed.check(each, site.issuer, expected)
            assert each.run("get", "/upgraded") == node.folder.name
            assert "rolling" in each.run("history", "/upgraded", "-n", 1)
    managed.check_changes(members[0], site.issuer, expected, faults)


@pytest.mark.old_binary
def test_no_protected_znode_opens_at_an_older_member(site):
    executable = os.environ["AVIARY_OLD_BINARY"]
    new, other, old, _ = site.nodes
    earlier.runs(old, executable)
    managed.found(new, other, old)
    service = new.run("access", "add", "app", "read:/app", "read:/app/secrets")
    developer = new.run("access", "add", "ann", "owner:/app")
    new.run("members", "lead", old.number)
    assert "0.10 on all members" in new.attempt("protect", "/app/secrets", "-y").stderr
    new.run("set", "/app/host", "db1")
    new.run("members", "lead", other.number)
    new.run("protect", "/app/secrets", "-y")
    for node in (new, old):
        node.run("set", f"/app/secrets/{node.number}", "hunter2")

    def check(node, opens):
        node.wait_until_current()
        for target in ("znodes/app/secrets/1", "znodes/app/secrets/3", "documents/app"):
            node.get("/v1/" + target, developer).expect(403)
            node.get("/v1/" + target, service).expect(200 if opens else 403)
            assert "hunter2" in node.get("/v1/" + target).text
        events = "/v1/events?path=/app&scope=subtree&since=oldest&include=value"
        assert "hunter2" not in node.get(events, developer).expect(200).text

    check(new, opens=True)
    check(old, opens=False)
    for node in (new, other):
        node.process.terminate()
        earlier.runs(node, executable)
        check(node.start(), opens=False)


@pytest.mark.old_binary
def test_the_upgrade_step_for_a_pipeline_protects_the_next_fix(site, tmp_path):
    executable = os.environ["AVIARY_OLD_BINARY"]
    *members, _ = site.nodes
    for node in members:
        earlier.runs(node, executable)
    managed.found(*members)
    node, file = members[0], tmp_path / "app.yaml"
    file.write_text("host: primary\nport: 1\n")
    node.run("apply", "/app", file, "-y")
    node.run("set", "/app/host", "standby")
    variables = aviary.environment() | {
        "AVIARY_ENDPOINTS": f"https://127.0.0.1:{node.port}",
        "AVIARY_CACERT": str(node.folder / "ca.pem"),
        "AVIARY_TOKEN": node.run("access", "add", "pipeline", "write:/app"),
        "PATH": f"{aviary.binary().parent}:{os.environ['PATH']}",
    }
    for each in members:
        each.process.terminate()
        earlier.runs(each, aviary.binary())
        each.start().wait_until_current()
    changelog = (aviary.ROOT / "CHANGELOG.md").read_text()
    step = re.search(r"^  (aviary diff .*)$", changelog, re.MULTILINE)[1]

    def run_step():
        return subprocess.run(step, shell=True, cwd=tmp_path, env=variables, check=False).returncode

    assert (run_step(), node.run("get", "/app/host")) == (1, "standby")
    file.write_text("host: standby\nport: 1\n")
    assert run_step() == 0
    file.write_text("host: primary\nport: 1\n")
    node.run("apply", "/app", file, "-y")
    node.run("set", "/app/port", 2, "-m", "INC-1")
    assert "INC-1" in node.attempt("apply", "/app", file, "-y").stderr

    # The last release reads the history that this build has written.
    for each in members:
        each.process.terminate()
        earlier.runs(each, executable)
        each.start().wait_until_current()
    assert "INC-1" in node.run("history", "/app/port")
    node.run("undo", json.loads(node.run("history", "/app/port", "-n", 1, "--json"))["zxid"], "-y")
    assert node.run("get", "/app/port") == "1"
