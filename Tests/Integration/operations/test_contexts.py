"""Two ensembles from one machine."""

from harness import aviary
from harness.access import token_of, write_tokens
from harness.managed import NO_DISK_ALARM


def test_a_context_keeps_two_ensembles_apart(make_ensemble, tmp_path):
    def run(*arguments, status=0, **variables):
        ended = aviary.run(*arguments, env={"XDG_CONFIG_HOME": str(tmp_path / "own"), **variables})
        assert ended.returncode == status, ended.stderr
        return (ended.stdout + ended.stderr).strip()

    addresses = {}
    for name in ("prod", "stage"):
        tokens = write_tokens(tmp_path / f"{name}.tokens", **{name: "write /app"})
        settings = {"http.tokens": tokens, "cluster.id": name, **NO_DISK_ALARM}
        (node,) = make_ensemble(["aviary"], settings)
        addresses[name] = f"127.0.0.1:{node.seat.http}"
        run("context", "save", name, "-e", addresses[name], "--token", token_of(name))
        run("set", "/app", name, "--context", name)
    file = tmp_path / "own/aviary/contexts.json"
    assert file.stat().st_mode & 0o777 == 0o600
    assert "prod" in run("context") and token_of("prod") not in run("context")

    run("context", "use", "prod")
    assert "Ensemble: prod." in run("status")
    assert "prod at http://" in run("whoami") and "write:/app" in run("whoami")
    assert "did you mean" in run("get", "/app", AVIARY_ENDPOINT=addresses["stage"], status=64)
    assert "replaces" in run("get", "/app", status=77, AVIARY_TOKEN=token_of("stage"))
    exported = {"AVIARY_ENDPOINTS": addresses["stage"], "AVIARY_TOKEN": token_of("stage")}
    assert run("get", "/app", **exported) == "stage"
    child = ("--", aviary.binary(), "get", "/app")
    assert run("lock", "/app/lock", "--context", "prod", *child, **exported) == "prod"
    run("get", "/app", "--context", "prod", "-e", addresses["stage"], status=64)

    run("context", "remove", "stage")
    assert "no context" in run("status", "--context", "stage", status=64)
    file.write_text("{")
    assert str(file) in run("status", status=64)
    assert run("get", "/app", **exported) == "stage"
