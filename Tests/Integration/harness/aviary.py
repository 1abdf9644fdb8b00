"""Aviary's executable, and one member of an ensemble that runs it."""

import functools
import os
import re
import subprocess
import time
from pathlib import Path

from .client import Client
from .processes import Process
from .waiting import eventually
from .wire import ClientPort

ROOT = Path(__file__).resolve().parents[3]


@functools.cache
def chosen_binary():
    """`AVIARY_BINARY`, or the newer of the debug and the optimized executable."""
    built = [ROOT / ".build" / kind / "aviary" for kind in ("debug", "release")]
    newer = max(built, key=lambda path: path.stat().st_mtime if path.exists() else 0)
    return Path(os.environ.get("AVIARY_BINARY", newer))


def binary():
    path = chosen_binary()
    assert os.access(path, os.X_OK), f"{path} is not there: build it, or set AVIARY_BINARY"
    return path


def environment():
    """The environment without settings of ours, which would win over the files of the tests.

    It only asks for messages as text, because people read them when a test fails.
    """
    others = {name: value for name, value in os.environ.items() if not name.startswith("AVIARY_")}
    return {**others, "AVIARY_LOG_FORMAT": "text"}


def run(*arguments, cwd=None, timeout=30, env=None, wrapper=(), executable=None):
    """Runs the executable to its end. `wrapper` is a command that starts it."""
    return subprocess.run(
        [*wrapper, executable or binary(), *arguments],
        cwd=cwd,
        env={**environment(), **(env or {})},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        check=False,
        text=True,
        timeout=timeout,
    )


class AviaryMember(ClientPort):
    """One member: `aviary serve --config FILE`, with everything it owns in one folder."""

    kind = "aviary"
    # The `ssl.SSLContext` of its clients; None for plain HTTP.
    tls = None

    def __init__(self, seat, folder, server_lines, settings):
        self.seat = seat
        self.folder = Path(folder)
        self.data = self.folder / "data"
        self.data.mkdir(parents=True)
        self.config = self.folder / "aviary.cfg"
        self._settings = settings
        self.write_config(server_lines)
        self.process = Process(
            f"aviary {seat.id}",
            [binary(), "serve", "--config", self.config],
            self.folder / "log",
            env=environment(),
            cwd=self.folder,
        )
        self._client = None

    def write_config(self, server_lines):
        """The files that make it member number `seat.id`."""
        self._server_lines = server_lines
        settings = {
            "tickTime": 2000,
            "initLimit": 10,
            "syncLimit": 5,
            # Many tests pause a leader to make requests wait, and need it to stay the leader.
            "cluster.silenceLimit": "10s",
            "dataDir": self.data,
            "http.port": self.seat.http,
            **self._settings,
        }
        lines = [f"{key}={value}" for key, value in settings.items() if value is not None]
        lines += server_lines
        self.config.write_text("\n".join(lines) + "\n")
        if server_lines:
            (self.data / "myid").write_text(f"{self.seat.id}\n")

    def configure(self, settings):
        """Changes settings of this member only, for its next start. None removes a setting."""
        merged = {**self._settings, **settings}
        self._settings = {key: value for key, value in merged.items() if value is not None}
        self.write_config(self._server_lines)

    @property
    def id(self):
        return self.seat.id

    @property
    def http(self):
        """A connection that is kept. Not for several threads: they take `client()`."""
        if self._client is None:
            self._client = self.client()
        return self._client

    def client(self, **options):
        """A connection of its own."""
        return Client(self.seat.http, **{"tls": self.tls, **options})

    def start(self):
        # What was connected to an earlier process is not connected to this one.
        self._client = None
        self.process.start()
        return self

    def stop(self):
        """A clean stop, which must be one."""
        status = self.process.terminate()
        assert status == 0, f"{self.process.name} ended with {status}:\n{self.process.tail()}"

    def kill(self):
        self.process.kill()

    def ready(self):
        """In the quorum and synced."""
        assert self.process.alive, f"{self.process.name} is gone:\n{self.process.tail()}"
        with self.client(timeout=2) as client:
            return client.get("/readyz").status == 200

    def wait_ready(self, timeout=30):
        eventually(self.ready, f"{self.process.name} is ready", timeout)
        return self

    def role(self):
        """`leader`, `follower`, `observer` or `looking`, as it sees itself."""
        with self.client(timeout=2) as client:
            return client.get("/v1/cluster").headers["Aviary-Role"]

    def metric(self, name):
        """The sum of a metric over its labels; None if there is no such metric."""
        with self.client() as client:
            text = client.get("/metrics").expect(200).text
        found = re.findall(rf"^{name}(?:{{[^}}]*}})? (\S+)", text, re.MULTILINE)
        return sum(map(float, found)) if found else None

    def take_snapshot(self):
        """Returns the answer. Waits if the node has begun a snapshot by itself."""
        # `eventually` would also hide a broken connection.
        deadline = time.monotonic() + 30
        while (answer := self.http.post("/v1/snapshots")).status == 409:
            answer.problem(409, "snapshot-running")
            assert time.monotonic() < deadline, "the other snapshot does not end"
            time.sleep(0.02)
        return answer.expect(201)

    def digest_mismatches(self):
        """How often a transaction led elsewhere than its leader or its log had said."""
        count = self.metric("aviary_digest_mismatches_total")
        assert count is not None, "there is no metric aviary_digest_mismatches_total"
        return count

    def cluster(self):
        return self.http.get("/v1/cluster").expect(200).json

    def digest(self):
        """The last transaction that it has applied, and what its tree sums up to."""
        node = self.view()
        return node["zxid"], node["digests"][node["zxid"]]

    def view(self, timeout=30):
        """What the node tells an administrator of itself."""
        with self.client(timeout=timeout) as client:
            return client.get("/v1/node", **self._authorization()).expect(200).json

    def announced_members(self):
        """The numbers of the members whose records it has."""
        with self.client(timeout=5) as client:
            answer = client.get("/v1/children/aviary/members", **self._authorization(or_file=True))
        return set(map(int, answer.expect(200).json["children"]))

    def _authorization(self, or_file=False):
        tokens = re.findall(r"^http\.token=(.*)$", self.config.read_text(), re.MULTILINE)
        if or_file and not tokens:
            tokens = (self.data / "admin-token").read_text().split()
        return {"Authorization": f"Bearer {tokens[0]}"} if tokens else {}

    def log_files(self):
        """Its transaction logs, oldest first."""
        return _by_zxid(self.data / "version-2", "log.")

    def snapshot_files(self):
        return _by_zxid(self.data / "version-2", "snapshot.")

    def synchronizations(self):
        """How it was brought up to date, oldest first: `DIFF`, `TRUNC` or `SNAP`.

        Read from its log: an operator needs to find it there too.
        """
        return re.findall(r"\bsynchroni\w+\b.*\b(DIFF|TRUNC|SNAP)\b", self.process.output())


def _by_zxid(folder, prefix):
    files = [
        f for f in folder.glob(prefix + "*") if re.fullmatch(r"[0-9a-f]+", f.name[len(prefix) :])
    ]
    return sorted(files, key=lambda file: int(file.name[len(prefix) :], 16))
