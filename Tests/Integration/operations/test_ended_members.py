"""What ends with a member: its vote as a clone, its place after a restore, and the CA's key."""

import shutil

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
