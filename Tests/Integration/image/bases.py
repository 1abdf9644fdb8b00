"""Local stand-ins for the Dockerfile's base images, so that a build needs no registry."""

import json
import subprocess
from pathlib import Path

from harness.aviary import ROOT

# What the official Swift image adds to Debian, apart from the libraries of its debugger.
SWIFT_NEEDS = (
    "binutils gcc git libcurl4-openssl-dev libedit-dev libicu-dev libncurses-dev libsqlite3-dev "
    "libstdc++-12-dev libxml2-dev pkg-config tzdata uuid-dev"
)
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def output(*command):
    return subprocess.check_output(command, text=True).strip()


class Buildah:
    """Keeps all its images and containers in one folder."""

    def __init__(self, folder):
        self.folder = folder
        self.command = ["buildah", "--root", folder / "store", "--runroot", folder / "run"]
        self.command += ["--storage-driver", "vfs"]

    def __call__(self, *words):
        return output(*self.command, *words)

    def build(self, name, *words):
        options = ["--isolation", "chroot", "--pull-never", "--format", "docker", "--tag", name]
        subprocess.run([*self.command, "bud", *options, *words], check=True)

    def build_lines(self, name, *lines):
        context = self.folder / "context"
        (context / "Dockerfile").write_text("\n".join(lines))
        self.build(name, context)


def make_debian(buildah):
    root = buildah.folder / "context/root"
    root.mkdir(parents=True)
    mirrors = output("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").split()
    output("debootstrap", "--variant=minbase", "bookworm", root, *mirrors[:1])
    buildah.build_lines("debian:bookworm-slim", "FROM scratch", "COPY root /", f"ENV PATH={PATH}")


def make_swift(buildah):
    """Returns the options that lend a build this machine's Swift, and the fetched packages."""
    resources = json.loads(output("swiftc", "-print-target-info"))["paths"]["runtimeResourcePath"]
    repositories = ROOT / ".build/repositories"
    buildah.build_lines(
        "swift:6.3-bookworm",
        "FROM debian:bookworm-slim",
        f"RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends {SWIFT_NEEDS}",
        "RUN git config --system safe.directory '*'",
        *(
            f"RUN git config --system --add url./repositories/{each.name}.insteadOf {url}"
            for each in sorted(repositories.iterdir())
            for url in _urls(each)
        ),
        f"ENV PATH={PATH}:/swift/usr/bin",
    )
    toolchain = Path(resources).resolve().parents[1]
    return [f"--volume={toolchain}:/swift/usr:ro", f"--volume={repositories}:/repositories:ro"]


def _urls(repository):
    """Packages name each other with and without `.git`."""
    url = output("git", "config", "--file", repository / "config", "remote.origin.url")
    return [url.removesuffix(".git") + ending for ending in ("", ".git")]
