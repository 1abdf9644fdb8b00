"""Tokens stay out of the environment of children, and out of the list of processes."""

from pathlib import Path

import pytest
from harness import aviary
from harness.managed import succeeded
from harness.proxy import RunningProxy

SHOW = ("--", "sh", "-c", 'echo "token=$AVIARY_TOKEN"')


def test_children_get_no_saved_token(recommended):
    recommended.run("set", "/app/port", "80")
    assert recommended.run("exec", "/app", "--once", *SHOW) == "token="
    for command in (("lock", "/job"), ("elect", "/boss"), ("register", "/services")):
        assert recommended.run(*command, *SHOW).startswith("token=@/")
    inner = f'"{aviary.binary()}" get /app/port'
    assert recommended.run("lock", "/job", "--", "sh", "-c", f"cd /; {inner}") == "80"
    assert recommended.run("context", "run", *SHOW).startswith("token=avy_")


def test_a_token_in_the_environment_stays(founded):
    node = founded[0]
    token = (node.data / "admin-token").read_text().strip()
    variables = {
        "AVIARY_ENDPOINTS": f"https://127.0.0.1:{node.port}",
        "AVIARY_CACERT": str(node.folder / "ca.pem"),
        "AVIARY_TOKEN": token,
    }
    node.run("set", "/app/port", "80")
    for command in (("exec", "/app", "--once"), ("lock", "/job")):
        assert succeeded(aviary.run(*command, *SHOW, env=variables)) == f"token={token}"


@pytest.mark.parametrize("form", [("--token", "{}"), ("--token={}",), ("--user", "ann:{}")])
def test_secret_arguments_are_overwritten(make_ensemble, tmp_path, form):
    secret = "s3cret" * 6
    node = make_ensemble(["aviary"], start=False)[1]
    node.configure({"http.anonymous": "write"})
    node.process.command += ["--http-token", secret]
    node.start().wait_ready()
    options = ("-e", f"127.0.0.1:{node.seat.http}", *(word.format(secret) for word in form))
    with RunningProxy(tmp_path, {}, *options) as proxy:
        for process in (proxy.process, node.process):
            assert "s3cret" not in Path(f"/proc/{process.pid}/cmdline").read_text()
        me = proxy.http.get("/v1/whoami").expect(200)
        assert me.json["role"] == ("write" if "--user" in form else "admin")
