"""A managed ensemble as a release has left it, with a backup, a login and a cache file."""

import contextlib
import socket

from harness import aviary, earlier
from harness.managed import Node, code_in, succeeded
from harness.waiting import eventually

from . import fifth_release, seventh_release, sixth_release
from .issuer import Issuer

DOCUMENT = {"version": "1.10", "debug": False, "hosts": ["a"], "a/b": {"empty": {}, "port": 80}}
EXACT = "/v1/documents/app?values=exact"
SETTINGS = ("--pre-alloc-size=1", "--disk-reserve=0", "--history-retention-time=9000d")
# The archive has this text in the place of its folder's path.
_FOLDER = "<folder>"


class Site:
    """Four nodes, an issuer and a user's home. Their ports are below those of other tests."""

    def __init__(self, folder):
        self.folder = folder
        self.issuer = Issuer(folder / "issuer")
        self.nodes = [
            Node(folder / name, ports=range(9740 + 3 * index, 9743 + 3 * index))
            for index, name in enumerate("abcd")
        ]

    def as_user(self, *arguments):
        home = {"HOME": str(self.folder / "home"), "XDG_CONFIG_HOME": ""}
        return succeeded(aviary.run(*arguments, env=home))

    def cached_version(self):
        cache = ("--cache", self.folder / "home/cache")
        return self.as_user("exec", "/app", "--once", *cache, "--", "printenv", "VERSION")

    def unpack(self, release):
        """Returns what `fill` has returned."""
        expected = earlier.unpack(f"{release}.managed", self.folder)
        self._replace_path(_FOLDER, str(self.folder))
        return expected

    def pack(self, release, expected):
        self._replace_path(str(self.folder), _FOLDER)
        earlier.pack(f"{release}.managed", self.folder, [*"abc", "home", "issuer"], expected)

    def _replace_path(self, old, new):
        for file in [*self.folder.glob("?/aviary.cfg"), *self.folder.glob("home/**/*.json")]:
            file.write_text(file.read_text().replace("\\/", "/").replace(old, new))


@contextlib.contextmanager
def fixed_ports(nodes):
    """Only one recorded ensemble runs at a time on this machine. Kills the nodes at the end."""
    with socket.socket(socket.AF_UNIX) as lock:
        eventually(lambda: lock.bind("\0aviary-fixed-ports") is None, "the ports are free", 280)
        try:
            yield
        finally:
            for node in nodes:
                node.process.kill()
                print(node.process.tail(15))


@contextlib.contextmanager
def opened(folder):
    site = Site(folder)
    with fixed_ports(site.nodes):
        yield site


def found(a, b, c):
    a.run("init", *a.place, "--name=prod", "--backup-keep=1", *SETTINGS)
    a.start()
    b.join(a, *SETTINGS)
    c.join(a, *SETTINGS).wait_for_voters(1, 2, 3)
    eventually(lambda: a.run("forget", "/password", "--dry-run"), "all members are announced")


def fill(node, issuer):
    """Writes one of everything that the node's release has added since 0.3, for `check`."""
    tokens = {name: node.run("access", "add", name, "read:/app") for name in ("web", "gone")}
    node.run("access", "revoke", "gone")
    login = code_in(node.run("access", "add", "alice", "admin", "--login"))
    with node.client() as http:
        http.put(EXACT, DOCUMENT).expect(200)
        secret = http.put("/v1/znodes/password", "secret").expect(201).zxid
        http.put("/v1/znodes/password", "replaced").expect(200)
    node.run("forget", "/password", "-y")
    expected = {"tokens": tokens, "login": login, "secret": secret}
    version = earlier.version_of(node.process.command[0])
    if version >= (0, 5):
        expected["0.5"] = fifth_release.fill(node, issuer)
    if version >= (0, 6):
        expected["0.6"] = sixth_release.fill(node, issuer)
    if version >= (0, 7):
        expected["0.7"] = seventh_release.fill(node)
    expected["entries"] = node.get("/v1/access").expect(200).json["entries"]
    return expected


def check(node, issuer, expected, has_history=True):
    node.wait_until_current()
    assert node.get(EXACT, expected["tokens"]["web"]).expect(200).json == DOCUMENT
    node.get("/v1/znodes/password", expected["tokens"]["web"]).expect(403)
    node.get(EXACT, expected["tokens"]["gone"]).expect(401)
    entries = node.get("/v1/access").expect(200).json["entries"]
    for entry, recorded in zip(entries, expected["entries"], strict=True):
        assert entry.items() >= recorded.items()
    if has_history:
        node.get(f"/v1/znodes/password?at={expected['secret']}").problem(410, "forgotten")
    if "0.5" in expected:
        fifth_release.check(node, issuer, expected["0.5"], has_history)
    if "0.6" in expected:
        sixth_release.check(node, issuer, expected["0.6"])
    if "0.7" in expected:
        seventh_release.check(node, expected["0.7"], has_history)


def check_changes(node, issuer, expected, faults):
    """Comes last, because `check` fails afterwards."""
    if "0.7" in expected:
        seventh_release.check_changes(node, expected["0.7"])
    if "0.6" in expected:
        sixth_release.check_changes(node, issuer)
    if "0.5" in expected:
        fifth_release.check_mark(node, expected["0.5"], faults)
        fifth_release.check_changes(node, issuer)


def record(release, folder):
    with opened(folder) as site:
        a, b, c, _ = site.nodes
        found(a, b, c)
        expected = fill(a, site.issuer)
        (folder / "home").mkdir()
        site.as_user("login", expected["login"])
        site.cached_version()
        # A node without a backup makes one at its start.
        a.process.terminate()
        for file in a.folder.glob("backups/*"):
            file.unlink()
        a.start()
        eventually(lambda: list(a.folder.glob("backups/*.sha256")), "there is a backup")
        for node in (a, b, c):
            check(node, site.issuer, expected)
    site.pack(release, expected)
