"""What ends with a member: its vote as a clone, its place after a restore, and the CA's key."""

import http.server
import shutil
import ssl
import threading

import pytest
from harness.managed import is_open, refused
from harness.waiting import eventually


def test_a_removed_member_deletes_the_key_of_the_ca(three):
    a, b, c, _ = three
    for name in ("1", "2"):
        shutil.copytree(c.data / "ca", c.data / f"set-aside/{name}/ca")
    earlier = c.data / "set-aside/2/ca/ca.key"
    earlier.write_text("the key of an earlier CA")
    c.run("members", "remove", c.number, "--force")
    c.process.terminate()
    assert list(c.data.rglob("ca.key")) == [earlier]

    # It learns of its removal at its next start, and the folder is the operator's own.
    c.join(a).wait_for_voters(a.number, b.number, c.number)
    c.process.terminate()
    shutil.move(c.data / "ca", c.folder / "mounted")
    (c.data / "ca").symlink_to(c.folder / "mounted")
    a.run("members", "remove", c.number, "--force")
    c.process.log.write_text("")
    c.process.start()
    c.wait_for_log("was removed")
    c.process.terminate()
    assert (c.folder / "mounted/ca.key").exists()


@pytest.mark.parametrize("options", [(), ("--new-ca",)])
def test_only_an_old_member_blocks_a_restore(founded, tmp_path, options):
    a, b, c, _ = founded
    b.join(a).wait_for_voters(1, 2)
    a.process.terminate()
    assert "old member 2 answers" in refused(a.attempt("restore", "--dry-run", *options))
    b.process.pause()
    assert "old member 2 answers" in refused(a.attempt("restore", "--dry-run", *options))
    b.process.kill()

    # Its address now belongs to another ensemble.
    c.run("init", *b.place)
    c.port = b.port
    c.start()
    eventually(lambda: is_open(b.election), "the stranger listens")
    a.run("restore", "--dry-run", *options)
    c.process.terminate()

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(c.data / "member.pem")
    address = ("127.0.0.1", b.election)
    with http.server.HTTPServer(address, http.server.BaseHTTPRequestHandler) as web:
        web.socket = context.wrap_socket(web.socket, server_side=True)
        threading.Thread(target=web.serve_forever, args=(0.05,), daemon=True).start()
        a.run("restore", "--yes", *options)
        web.shutdown()
    assert a.start().run("get", "/kept") == "one"


@pytest.mark.parametrize("is_restarted", [False, True])
def test_a_node_that_was_restored_elsewhere_ends_the_old_members(three, tmp_path, is_restarted):
    a, b, c, d = three
    a.run("snapshot", tmp_path / "backup")
    for node in (a, b, c):
        node.process.kill()
    d.run("restore", tmp_path / "backup", "--ca", a.data / "ca", *d.place, "--yes")
    d.start()
    if is_restarted:
        d.process.terminate()
        d.start()
    for node in (b, c):
        node.process.start()
    for node in (b, c):
        node.wait_for_log("replaced that of this node, so this node serves no clients")
        assert not is_open(node.port) and (node.data / "ca/ca.key").exists()
    assert d.run("get", "/kept") == "one"
