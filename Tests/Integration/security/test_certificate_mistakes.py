"""`aviary certificates` in the wrong folder, or with the wrong name."""

from harness import aviary
from harness.tls import Authority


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
