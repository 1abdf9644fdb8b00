"""A right names one path, which is no pattern and does not move."""

from harness.managed import refused


def test_a_right_that_would_lock_its_service_out_is_named(nodes):
    node = nodes[0]
    node.run("init", *node.place)
    node.start()
    for right in ("read:/*/payments", "write:/app/*"):
        assert "no pattern" in refused(node.attempt("access", "add", "w", right))

    for path in ("/app/db/host", "/flags/beta", "/other/k"):
        node.run("set", path, "x")
    node.run("access", "add", "w", "read:/app/db", "write:/application")
    node.run("access", "public", "/flags")
    moved = node.attempt("mv", "/app", "/new")
    assert moved.returncode == 0
    assert "read:/app/db of w" in moved.stderr and "/application" not in moved.stderr
    assert "read:/flags of the public" in node.attempt("mv", "/flags", "/switches").stderr
    assert node.attempt("mv", "/other", "/elsewhere").stderr == ""
