"""Apache ZooKeeper 3.8 of Debian's package, without its service."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from .processes import Process
from .waiting import eventually
from .wire import ClientPort

# A client with these credentials may do everything.
SUPER_USER = "super:test"
SUPER_DIGEST = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="

_JARS = Path("/usr/share/java")
_NEEDED = [
    "zookeeper.jar",
    "zookeeper-jute.jar",
    "slf4j-api.jar",
    "slf4j-simple.jar",
    "netty-all.jar",
    "snappy-java.jar",
    "metrics-core.jar",
    "commons-cli.jar",
]


def missing():
    """What a machine lacks to run it; empty if nothing."""
    absent = [jar for jar in ("zookeeper.jar", "zookeeper-jute.jar") if not (_JARS / jar).exists()]
    return absent + ([] if shutil.which("java") else ["java"])


def _class_path():
    present = [str(_JARS / jar) for jar in _NEEDED if (_JARS / jar).exists()]
    # netty-all may be an empty shell that refers to its parts.
    return ":".join(present + sorted(str(jar) for jar in _JARS.glob("netty-*.jar")))


def class_path_with(folder):
    """The class path of the ZooKeeper in this folder, with the libraries of the installed one."""
    # Jute comes first, because the manifest of zookeeper.jar names the installed one.
    return f"{folder}/zookeeper-jute.jar:{folder}/zookeeper.jar:{_class_path()}"


def java_command(*arguments, properties=None, jars=(), class_path=None):
    """Runs a class with ZooKeeper's jars, and with the further `jars` of Debian's packages.

    `class_path` replaces ZooKeeper's jars.
    """
    logging = {"org.slf4j.simpleLogger.showDateTime": "true", "log4j2.level": "INFO"}
    settings = logging | (properties or {})
    return [
        "java",
        "-Xmx256m",
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        *(f"-D{key}={value}" for key, value in settings.items()),
        "-cp",
        ":".join([class_path or _class_path(), *(str(_JARS / jar) for jar in jars)]),
        *(str(argument) for argument in arguments),
    ]


class JavaServer(ClientPort):
    """One server of the original, as a member of an ensemble or alone."""

    kind = "java"

    def __init__(self, seat, folder, server_lines, settings, data=None):
        self.seat = seat
        self.folder = Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        self.data = Path(data) if data else self.folder / "data"
        self.data.mkdir(parents=True, exist_ok=True)
        self.config = self.folder / "zoo.cfg"
        self._settings = {key: v for key, v in settings.items() if not _is_ours(key)}
        self.write_config(server_lines)
        self.use_class_path(_class_path())

    def use_class_path(self, class_path):
        """Chooses the version of ZooKeeper. The server must not be running."""
        self.process = Process(
            f"java {self.id}",
            java_command(
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                self.config,
                properties={
                    "zookeeper.extendedTypesEnabled": "true",
                    "zookeeper.DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
                },
                class_path=class_path,
            ),
            self.folder / "log",
            cwd=self.folder,
        )

    def write_config(self, server_lines):
        self._server_lines = server_lines
        settings = {
            "tickTime": 2000,
            "initLimit": 10,
            "syncLimit": 5,
            "dataDir": self.data,
            "admin.enableServer": "false",
            "4lw.commands.whitelist": "*",
            "maxClientCnxns": 0,
            **self._settings,
        }
        if server_lines:
            settings["standaloneEnabled"] = "false"
            (self.data / "myid").write_text(f"{self.seat.id}\n")
        else:
            settings |= {"clientPort": self.seat.client, "clientPortAddress": "127.0.0.1"}
        lines = [f"{key}={value}" for key, value in settings.items()] + server_lines
        self.config.write_text("\n".join(lines) + "\n")

    def configure(self, settings):
        """Changes settings of this server only, for its next start."""
        self._settings |= {key: v for key, v in settings.items() if not _is_ours(key)}
        self.write_config(self._server_lines)

    @property
    def id(self):
        return self.seat.id

    def start(self):
        self.process.start()
        return self

    def stop(self):
        """SIGTERM; the original does not promise any exit status."""
        self.process.terminate()

    def kill(self):
        was_running = self.process.alive
        self.process.kill()
        # It may just have created a log, and does not start with an empty one (ZOOKEEPER-2332).
        for log in self.data.glob("version-2/log.*") if was_running else ():
            if log.stat().st_size == 0:
                log.unlink()

    def remove_unfinished_snapshot(self):
        """ZooKeeper writes a snapshot under its final name, so a kill can leave a part of one."""
        rest = self.process.output().rpartition("Snapshot taken")[2]
        for path in re.findall(r"\[Snapshot Thread\].* Snapshotting: \S+ to (.*)\n", rest):
            Path(path).unlink(missing_ok=True)

    def role(self):
        """`leader`, `follower`, `observer` or `standalone`; None while it serves nobody."""
        try:
            return self.monitor().get("zk_server_state")
        except OSError:
            return None

    def ready(self):
        assert self.process.alive, f"{self.process.name} is gone:\n{self.process.tail()}"
        return self.role() is not None

    def wait_ready(self, timeout=60):
        eventually(self.ready, f"{self.process.name} is ready", timeout)
        return self

    def digest_mismatches(self):
        """How often a transaction led elsewhere than its leader or its log had said."""
        return int(self.monitor()["zk_digest_mismatches_count"])


def log_records(file):
    """A transaction log as the original reads it: one line a record, as it prints them."""
    return _tool(
        "org.apache.zookeeper.server.persistence.TxnLogToolkit", "-v", "-d", file
    ).splitlines()


def snapshot_text(file, with_data=True):
    """A snapshot as the original reads it."""
    arguments = ["-d", file] if with_data else [file]
    return _tool("org.apache.zookeeper.server.SnapshotFormatter", *arguments)


def _tool(main, *arguments):
    ended = subprocess.run(
        java_command(main, *arguments),
        capture_output=True,
        check=False,
        text=True,
        timeout=60,
        env=dict(os.environ),
    )
    assert ended.returncode == 0, f"{main} {arguments}: {ended.stdout}{ended.stderr}"
    return ended.stdout


def _is_ours(key):
    return key.startswith(("http.", "history.", "recovery.", "cluster."))
