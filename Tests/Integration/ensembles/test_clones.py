"""A clone of a running member stands by, and its original goes on."""

import shutil

import pytest
from harness import aviary
from harness.client import znode
from harness.managed import is_open
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually


@pytest.mark.parametrize("meets_them", ["at its start", "later"])
def test_a_clone_does_not_vote(make_ensemble, tmp_path, meets_them):
    ensemble = make_ensemble()
    original = next(member for member in ensemble if member is not ensemble.leader())
    others = [member for member in ensemble if member is not original]
    for _ in range(2):
        original.http.put(znode("/before"))
    for member in others:
        eventually(lambda m=member: all("instance" in p for p in m.view()["peers"]), "polls")
    original.process.pause()
    shutil.copytree(original.data, tmp_path / "data")
    original.process.resume()
    # Another address of loopback stands for the other machine.
    config, port = original.config.read_text(), free_port()
    own = f"server.{original.id}=127.0.0."
    config = config.replace(own + "1", own + "2").replace(str(original.data), "data")
    (tmp_path / "clone.cfg").write_text(config)
    command = [aviary.binary(), "serve", "--config", "clone.cfg", "--http-port", port]
    clone = Process("clone", command, tmp_path / "log", aviary.environment(), tmp_path)
    try:
        if meets_them == "later":
            for member in others:
                member.process.pause()
            clone.start()
            eventually(lambda: is_open(port), "nobody has objected")
            for member in others:
                member.process.resume()
        else:
            clone.start()
        eventually(lambda: "has a copy of a member's data" in clone.output(), "it stands by")
        assert clone.alive and not is_open(port)
        assert ("serving HTTP" in clone.output()) == (meets_them == "later")
        ensemble.wait_ready()
        original.http.put(znode("/after")).expect(201)
    finally:
        clone.kill()


def test_a_clone_of_a_managed_member_stands_by(three):
    """It listens on all addresses, as after `join` on Debian, so no address gives it away."""
    a, b, _, clone = three
    for _ in range(2):
        b.run("set", "/before", "x")
    eventually(lambda: all("instance" in p for p in a.get("/v1/node").json["peers"]), "polls")
    b.process.pause()
    shutil.copytree(b.folder, clone.folder)
    b.process.resume()
    file = clone.folder / "aviary.cfg"
    file.write_text(file.read_text().replace(str(b.folder), str(clone.folder)))
    clone.configure({"quorumListenOnAllIPs": "true"})
    clone.process.start()
    clone.wait_for_log("has a copy of a member's data")
    assert "serving" not in clone.process.output()
    b.run("set", "/after", "x")
