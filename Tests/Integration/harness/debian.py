"""Minimal Debian systems, which borrow this machine's Swift and its fetched packages."""

import json
import subprocess
from pathlib import Path

from .aviary import ROOT

# What Swift needs on any Debian, apart from its debugger's libraries and the files of GCC.
SWIFT_NEEDS = (
    "binutils git libcurl4-openssl-dev libedit-dev libicu-dev libncurses-dev libsqlite3-dev "
    "libxml2-dev pkg-config tzdata uuid-dev"
)
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_REPOSITORIES = ROOT / ".build/repositories"


def output(*command):
    return subprocess.check_output(command, text=True).strip()


def bootstrap(suite, root):
    mirrors = output("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").split()
    output("debootstrap", "--variant=minbase", suite, root, *mirrors[:1])


def borrowed_folders():
    """The folders of this machine, by their paths in the new system."""
    resources = json.loads(output("swiftc", "-print-target-info"))["paths"]["runtimeResourcePath"]
    return {"/swift/usr": Path(resources).resolve().parents[1], "/repositories": _REPOSITORIES}


def git_settings():
    """The commands after which Swift takes its packages from /repositories."""
    yield "git config --system safe.directory '*'"
    for each in sorted(_REPOSITORIES.iterdir()):
        url = output("git", "config", "--file", each / "config", "remote.origin.url")
        # Packages name each other with and without `.git`.
        for ending in ("", ".git"):
            name = url.removesuffix(".git") + ending
            yield f"git config --system --add url./repositories/{each.name}.insteadOf {name}"
