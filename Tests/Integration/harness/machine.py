"""A throwaway copy of this machine, in which a test can install packages and run services.

It has its own processes, network and control group. Changes to its files stay in memory.
"""

import contextlib
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

from . import CANNOT
from .processes import Process
from .waiting import eventually

SYSTEMD = ["/lib/systemd/systemd", "--unit=multi-user.target"]

_NAMESPACES = ["--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup"]
_ENVIRONMENT = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "DEBIAN_FRONTEND": "noninteractive",
    "container": "test",
}


class Machine:
    def __init__(self, pid):
        self._pid = pid

    def path(self, path):
        """The path by which the test reaches a file of the machine."""
        return Path(f"/proc/{self._pid}/root{path}")

    def entering(self, *command):
        """A command that runs `command` in the machine, as root and with a clean environment."""
        variables = [f"{name}={value}" for name, value in _ENVIRONMENT.items()]
        return ["nsenter", f"--target={self._pid}", *_NAMESPACES, "env", "-i", *variables, *command]

    def connect(self, switch, number):
        """Connects it to the device `bridge` of the machine `switch`, as 10.7.0.`number`."""
        ends = f"port{number} netns {switch._pid} type veth peer name eth0 netns {self._pid}"
        subprocess.run(["ip", "link", "add", *ends.split()], check=True)
        switch.run(f"ip link set port{number} master bridge up")
        self.run(f"ip address add 10.7.0.{number}/24 dev eth0; ip link set eth0 up")

    def run(self, script):
        """Runs a shell script, which must succeed. Returns its output."""
        ended = subprocess.run(
            self.entering("bash", "-euo", "pipefail", "-c", script),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            check=False,
            text=True,
            timeout=120,
        )
        assert ended.returncode == 0, f"{script}\n{ended.stdout}{ended.stderr}"
        return ended.stdout.strip()


@contextlib.contextmanager
def booted(folder, shared, init=("sleep", "infinity")):
    """A machine whose first process is `init`. It can read the folder `shared` as /shared.

    Skips the test if the system does not allow that.
    """
    if os.geteuid() != 0 or not shutil.which("dpkg"):
        pytest.skip(f"{CANNOT} install Debian packages: that needs dpkg, and root")
    scratch = tempfile.mkdtemp(dir=folder)
    unshare = ["unshare", *_NAMESPACES, "--kill-child"]
    probe = (
        "mount -t tmpfs tmpfs $0 && cd $0 && mkdir u w r && mount -t proc proc r"
        " && mount -t overlay overlay -o lowerdir=/,upperdir=u,workdir=w r"
    )
    tried = subprocess.run(
        [*unshare, "sh", "-c", probe, scratch], capture_output=True, check=False, text=True
    )
    if tried.returncode != 0:
        pytest.skip(f"{CANNOT} mount an overlay in new namespaces: {tried.stderr}")

    with _control_group() as group:
        join = ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', group]
        command = [*join, *unshare, Path(__file__).with_suffix(".sh"), scratch, shared, *init]
        process = Process("machine", command, f"{scratch}.log", env=_ENVIRONMENT).start()

        def started():
            children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
            machine = Machine(int(children))
            # Until this file exists, the root can still be that of the real machine.
            return machine.path("/run/test-machine").exists() and machine

        try:
            yield eventually(started, "the machine has started")
        finally:
            process.kill()
            print(process.tail())


@contextlib.contextmanager
def _control_group():
    """A new group below that of this process. systemd makes its own groups in it."""
    mounts = [line.split() for line in Path("/proc/self/mounts").read_text().splitlines()]
    roots = [fields[1] for fields in mounts if fields[2] == "cgroup2"]
    if not roots:
        pytest.skip(f"{CANNOT} make a control group: version 2 is not mounted")
    own = Path("/proc/self/cgroup").read_text().rpartition("0::")[2].strip()
    try:
        group = tempfile.mkdtemp(prefix="aviary-test-", dir=roots[0] + own)
    except OSError as error:
        pytest.skip(f"{CANNOT} make a control group: {error}")
    os.chmod(group, 0o755)

    def remove():
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)
        return True

    try:
        yield group
    finally:
        eventually(remove, "all processes of the machine have ended")
