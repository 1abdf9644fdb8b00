"""Local stand-ins for the Dockerfile's base images, so that a build needs no registry."""

import subprocess

from harness.debian import PATH, SWIFT_NEEDS, bootstrap, borrowed_folders, git_settings, output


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
    bootstrap("bookworm", root)
    buildah.build_lines("debian:bookworm-slim", "FROM scratch", "COPY root /", f"ENV PATH={PATH}")


def make_swift(buildah):
    """Returns the options that lend a build this machine's Swift, and the fetched packages."""
    packages = f"{SWIFT_NEEDS} gcc libstdc++-12-dev"
    buildah.build_lines(
        "swift:6.3-bookworm",
        "FROM debian:bookworm-slim",
        f"RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends {packages}",
        *(f"RUN {command}" for command in git_settings()),
        f"ENV PATH={PATH}:/swift/usr/bin",
    )
    return [f"--volume={source}:{path}:ro" for path, source in borrowed_folders().items()]
