"""Runs the manual's commands on machines with the Debian package."""

import re
import shutil

from harness.documents import blocks
from harness.managed import code_in
from harness.waiting import eventually

SUDO = 'sudo() { if [ "$1" = -u ]; then runuser -u "$2" -- "${@:3}"; else "$@"; fi; }'


def steps(page, heading):
    return [block.text for block in blocks(f"docs/{page}.md", heading)]


INIT, INVITE, JOIN, LOGIN = steps("operations/install", "Three machines")
(REPLACE,) = steps("operations/members", "Adding or replacing a member")


def run(machine, script):
    return machine.run(f"{SUDO}; cd /tmp\n{script}")


def copy(folder, source, target):
    shutil.copytree(
        source.path(f"/tmp/{folder}"), target.path(f"/tmp/{folder}"), dirs_exist_ok=True
    )


def wait_for_status(machine, text):
    eventually(lambda: text in run(machine, "sudo aviary status 2>&1 || true"), text, timeout=60)


def join(machine, name, member, replaced=None):
    line = JOIN if replaced is None else REPLACE.replace("replace 2", f"replace {replaced}")
    code = code_in(run(member, INVITE))
    line = re.sub(r"\b[bd]\.example", f"{name}.example", line).replace("INVITATION", code)
    assert "Joined" in run(machine, line)
    return code
