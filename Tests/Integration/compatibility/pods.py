"""The volumes of three declared members, and their secret, as a release has left them."""

import contextlib

from harness import earlier
from harness.declared import Container, lose_data, wait_until_whole
from harness.lasting_authority import make_lasting_authority
from harness.waiting import eventually

from .managed import fixed_ports

_HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
_SETTINGS = {
    "cluster_declared": ",".join(f"{host}:9754:9755" for host in _HOSTS),
    "cluster_id": "prod",
    "http_port": 9753,
    "pre_alloc_size": 1,
    "disk_reserve": 0,
}


@contextlib.contextmanager
def opened(folder):
    """The nodes, which do not run yet."""
    shared = _SETTINGS | {"cluster_ca": folder / "ca"}
    nodes = [
        Container(folder / str(number), myid=number, http_address=host, **shared)
        for number, host in enumerate(_HOSTS, 1)
    ]
    with fixed_ports(nodes):
        yield nodes


def start(nodes):
    for node in nodes:
        node.process.start()
    wait_until_whole(nodes)


def found(nodes, folder):
    """Returns what `check` needs."""
    make_lasting_authority(folder / "ca")
    start(nodes)
    nodes[0].run("set", "/app/color", "blue")
    return {"token": nodes[0].run("access", "add", "web", "write:/app")}


def check(nodes, expected):
    wait_until_whole(nodes)
    for node in nodes:
        assert node.run("get", "/app/color", "--token", expected["token"]) == "blue"
        node.run("set", "/app/writer", node.process.name, "--token", expected["token"])


def record(release, folder):
    with opened(folder) as nodes:
        expected = found(nodes, folder)
        # So the third is no founder, and has a backup with the data.
        third = nodes[2]
        third.process.kill()
        for file in third.backups.iterdir():
            file.unlink()
        lose_data([third])
        check(nodes, expected)
        eventually(lambda: list(third.backups.glob("*.sha256")), "there is a backup")
    volumes = [f"{number}/{name}" for number in (1, 2, 3) for name in ("data", "backups")]
    earlier.pack(f"{release}.declared", folder, ["ca", *volumes], expected)
