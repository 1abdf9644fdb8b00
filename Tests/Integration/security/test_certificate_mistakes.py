"""Slips with certificates and backups."""

from harness import aviary
from harness.tls import Authority
from harness.waiting import eventually


def test_a_client_in_the_wrong_folder(tmp_path):
    made = aviary.run("certificates", "tls", "--clients", "web", cwd=tmp_path)
    assert made.returncode == 0 and "NEW" in made.stderr


def test_the_name_of_a_revoked_client(tmp_path):
    authority = Authority(tmp_path / "tls")
    before = authority.tokens.read_text()
    command = ["certificates", authority.folder, "--clients", "web", "--rights", "read:/app"]
    assert aviary.run(*command).stderr == ""
    assert authority.tokens.read_text() == before + "web none CN=web read:/app\n"
    assert "keeps its rights" in aviary.run(*command).stderr
    authority.tokens.write_text(before)
    authority.pem("web").unlink()
    assert "had a certificate before" in aviary.run(*command).stderr


def test_a_renewal_of_the_wrong_kind_changes_nothing(tmp_path):
    authority = Authority(tmp_path / "tls")
    before = {file: file.read_bytes() for file in authority.folder.iterdir()}
    ended = aviary.run("certificates", authority.folder, "--clients", "admin,node1", "--renew")
    assert ended.returncode == 1 and "--nodes" in ended.stderr
    assert before == {file: file.read_bytes() for file in authority.folder.iterdir()}


def test_the_backup_of_an_empty_successor_is_not_restored(make_ensemble, tmp_path):
    folder = tmp_path / "backups"
    folder.mkdir()
    for _ in range(2):
        settings = {"backup.directory": folder, "backup.interval": "1s"}
        (node,) = make_ensemble(["aviary"], settings, start=False)
        node.data.mkdir(exist_ok=True)
        (node.data / "initialize").touch()
        node.start().wait_ready()
        # A manifest is there before its snapshot, so only the log tells that a backup is complete.
        eventually(
            lambda n=node: (
                "backed up the state" in n.process.output()
                and (folder / "ensemble").read_text() == n.cluster()["name"]
            ),
            "it has made a backup",
        )
        node.stop()
    (earlier,) = folder.glob("ensemble-*")
    refused = aviary.run("data", "restore", folder, "--output", tmp_path / "restored")
    assert refused.returncode == 1 and earlier.name in refused.stderr
    done = aviary.run("data", "restore", earlier, "--output", tmp_path / "restored")
    assert done.returncode == 0 and "using the newest backup" in done.stderr
