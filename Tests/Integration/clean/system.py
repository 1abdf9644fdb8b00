"""A minimal Debian with what the README asks for, and a user who may use sudo."""

import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

from harness import debian

# Swift needs GCC's libraries. It works without `cc`, which its list for Ubuntu does not have.
SUITES = {"bookworm": "libstdc++-12-dev", "trixie": "libstdc++-14-dev binutils-gold"}
_SOURCE_VARIABLES = re.compile("(?i)(https?|no)_proxy|PIP_(INDEX_URL|DEFAULT_TIMEOUT)")


class System:
    """It shares this machine's network, because it installs packages."""

    def __init__(self, root):
        self.root = root
        self.mounts = debian.borrowed_folders()

    def install(self, suite):
        debian.bootstrap(suite, self.root)
        self._copy_package_sources()
        packages = f"{debian.SWIFT_NEEDS} {SUITES[suite]} git make curl ca-certificates sudo"
        steps = [
            'echo "127.0.0.1 localhost $(uname -n)" >/etc/hosts',
            "export DEBIAN_FRONTEND=noninteractive",
            "apt-get update -qq",
            f"apt-get install -y -qq --no-install-recommends {packages} >/dev/null",
            "rm -r /var/lib/apt/lists/*",
            "useradd --create-home user",
            "echo 'user ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/user",
            *debian.git_settings(),
        ]
        self.run("\n".join(steps), user="root")

    def _copy_package_sources(self):
        for path in [Path("/etc/pip.conf"), *Path("/usr/local/share/ca-certificates").glob("*")]:
            if path.is_file():
                copy = self.root / path.relative_to("/")
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(path, copy)
        settings = debian.output("apt-config", "dump")
        lines = re.findall(r"(?m)^Acquire::(?:https?::Proxy|Check-).*\n", settings)
        (self.root / "etc/apt/apt.conf.d/99sources").write_text("".join(lines))

    def command(self, script, user="user"):
        """Runs a script in the user's home. Its mounts and its processes end with it."""
        mounts = ["mount --bind . .", 'cd "$PWD"', "mount -t proc proc proc"]
        mounts += ["mount --rbind /dev dev", "mount --rbind /sys sys"]
        for path, source in self.mounts.items():
            mounts += [f"mkdir -p .{path}", f"mount --bind -r {shlex.quote(str(source))} .{path}"]
        variables = {
            name: os.environ[name] for name in filter(_SOURCE_VARIABLES.fullmatch, os.environ)
        }
        variables |= {"HOME": "/root", "PATH": debian.PATH}
        if user != "root":
            variables |= {"HOME": f"/home/{user}", "PATH": "/usr/bin:/bin:/swift/usr/bin"}
        return [
            *("unshare", "--mount", "--pid", "--kill-child", f"--wd={self.root}"),
            # The shell stays root, because a change of the user would undo --kill-child.
            *("bash", "-ec", "\n".join([*mounts, 'chroot . "$@"', "exit"]), "bash"),
            *("setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups"),
            *("env", "-i", *(f"{name}={value}" for name, value in variables.items())),
            *("bash", "-ec", f"cd\n{script}"),
        ]

    def run(self, script, user="user"):
        subprocess.run(self.command(script, user), stdin=subprocess.DEVNULL, check=True)
