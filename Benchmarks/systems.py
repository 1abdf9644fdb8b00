"""Ensembles of Aviary, ZooKeeper and etcd on loopback, and the bare libmicrohttpd.

Each has `name`, `pids`, and the arguments of `Load` for reads and writes of a value of 100 bytes,
whose key has eight digits.
"""

import base64
import contextlib
import json
import os
import re
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
RELEASE = ROOT / ".build/release"
AVIARY = Path(os.environ.get("AVIARY_BINARY", RELEASE / "aviary"))
# See scripts/unpack-from-debian-13.
DEBIAN_13 = ROOT / ".build/debian-13"
JARS = DEBIAN_13 / "libzookeeper-java/usr/share/java"
VALUE = "x" * 100
JSON_TYPE = ("--header", "Content-Type: application/json")


def free_ports(count):
    """Ports that were free a moment ago, all different."""
    sockets = [socket.socket() for _ in range(count)]
    for each in sockets:
        each.bind(("127.0.0.1", 0))
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def wait_until(what, condition, seconds=60):
    """Waits until the condition is true, and returns its value."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        try:
            if found := condition():
                return found
        except OSError:
            pass
        time.sleep(0.01)
    sys.exit(f"timed out waiting for {what}")


def http(method, url, body=None, timeout=60, **headers):
    request = urllib.request.Request(url, data=body, method=method, headers=headers)
    with urllib.request.urlopen(request, timeout=timeout) as answer:
        return answer.read()


def load(servers, work, *options):
    """Runs `Load` with this work on these servers, and returns its results."""
    ended = subprocess.run(
        [RELEASE / "Load", *work, *options, *servers], capture_output=True, text=True
    )
    if ended.returncode:
        sys.exit(f"load failed: {ended.stderr}")
    return json.loads(ended.stdout)


class System:
    """Servers as processes, each in a folder of its own below `folder`.

    `voters` and `observers` are their numbers; etcd has no observers. With a `network`, each
    server has its own address there, instead of loopback.
    """

    name: str
    scheme = "http"

    def __init__(self, folder, prefix=(), voters=3, observers=0, network=None):
        self.folder = folder / self.name.lower().replace(" ", "-")
        self.folder.mkdir()
        self.voters, self.count = voters, voters + observers
        self.network = network
        self.hosts = [network.address(i + 1) if network else "127.0.0.1" for i in range(self.count)]
        self.commands = self.configure()
        self.prefix = list(prefix)
        self.processes = [None] * len(self.commands)
        try:
            for index in range(len(self.commands)):
                self.start(index)
            self.prepare()
        except BaseException:
            # The caller never gets this object, so it cannot end the servers.
            self.end()
            for log in sorted(self.folder.glob("log-*")):
                print(f"{self.name}, {log.name}:\n{log.read_text()[-2000:]}", file=sys.stderr)
            raise

    def start(self, index):
        prefix = [each.replace("{}", str(index)) for each in self.prefix]
        if self.network:
            prefix = ["ip", "netns", "exec", self.network.namespace(index + 1), *prefix]
        self.processes[index] = subprocess.Popen(
            [*prefix, *map(str, self.commands[index])],
            stdout=(self.folder / f"log-{index}").open("a"),
            stderr=subprocess.STDOUT,
            cwd=self.folder,
            start_new_session=True,
        )

    def kill(self, index):
        # Kills the whole group, because strace does not end the server that it has started.
        os.killpg(self.processes[index].pid, signal.SIGKILL)
        self.processes[index].wait()

    def kill_all(self) -> None:
        """Waits only after all signals, because survivors would have time to elect a leader."""
        for process in self.processes:
            os.killpg(process.pid, signal.SIGKILL)
        for process in self.processes:
            process.wait()

    def stop(self, index: int) -> None:
        self.processes[index].terminate()
        self.processes[index].wait(60)

    def alive(self):
        return [i for i, process in enumerate(self.processes) if process and process.poll() is None]

    def end(self):
        for index in self.alive():
            self.kill(index)

    def role(self, index):
        return "participant" if index < self.voters else "observer"

    def leader_last(self):
        """The addresses for clients, with the leader's at the end."""
        leader = self.leader()
        return [s for i, s in enumerate(self.servers) if i != leader] + [self.servers[leader]]

    @property
    def pids(self):
        return [process.pid for process in self.processes]

    def cpu(self, *indices):
        """The CPU seconds of these processes so far; of all if there are no `indices`."""
        pids = [self.pids[index] for index in indices] or self.pids
        # This is the number of a process's clock, as `clock_getcpuclockid` computes it.
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)

    def resident(self, index):
        """Bytes of memory of one process."""
        pages = int(Path(f"/proc/{self.pids[index]}/statm").read_text().split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE")


class Bare(System):
    """libmicrohttpd alone, which answers every request with 100 bytes."""

    name = "bare server"
    mode = "http"

    def configure(self):
        self.port = free_ports(1)[0]
        self.servers = [f"127.0.0.1:{self.port}"]
        return [[RELEASE / "Floor", self.mode, self.port]]

    def prepare(self):
        wait_until(self.name, lambda: http("GET", f"http://{self.servers[0]}/"))

    def read(self, **_):
        return ["http", "--target", "/v1/znodes/bench"]


class BareWithAnswers(Bare):
    """libmicrohttpd alone, with answers of the size and the header fields of Aviary's."""

    name = "libmicrohttpd with Aviary's answer"
    mode = "answers"


class BareWithWaits(Bare):
    """libmicrohttpd alone, with requests that wait for a PUT."""

    name = "libmicrohttpd with waits"
    mode = "waits"


class BareQuorum(System):
    """Three processes that only replicate and sync each write; see programs/Floor/quorum.c."""

    name = "bare quorum"
    protocol = "http"

    def configure(self):
        *self.ports, leader = free_ports(4)
        self.servers = [f"127.0.0.1:{port}" for port in self.ports]
        program = [RELEASE / "Floor", "quorum", self.protocol]
        return [[*program, index, port, leader] for index, port in enumerate(self.ports)]

    def prepare(self):
        for port in self.ports:
            wait_until(self.name, lambda: socket.create_connection(("127.0.0.1", port))).close()

    def write(self):
        return Aviary.write(self)


class Aviary(System):
    name = "Aviary"

    def __init__(self, folder, prefix=(), binary=AVIARY, settings=(), **sizes):
        self.binary, self.settings = binary, list(settings)
        super().__init__(folder, prefix, **sizes)

    def configure(self):
        count = self.count
        ports = free_ports(3 * count)
        self.servers = [f"{host}:{port}" for host, port in zip(self.hosts, ports)]
        self.urls = [f"{self.scheme}://{server}" for server in self.servers]
        members = [
            f"server.{i + 1}={host}:{ports[count + i]}:{ports[2 * count + i]}:{self.role(i)}"
            for i, host in enumerate(self.hosts)
        ]
        commands = []
        for i in range(count):
            data = self.folder / f"data-{i}"
            data.mkdir()
            (data / "myid").write_text(f"{i + 1}\n")
            config = self.folder / f"{i}.cfg"
            lines = [f"dataDir={data}", f"http.port={ports[i]}", *self.settings, *members]
            if self.network:
                lines += [f"http.address={self.hosts[i]}", "http.anonymous=write"]
                lines += ["http.insecure=true", "quorum.insecure=true"]
            config.write_text("\n".join(lines) + "\n")
            commands.append([self.binary, "serve", "--config", config])
        return commands

    def prepare(self):
        for index in range(self.count):
            self.wait_ready(index)
        http("PUT", f"{self.urls[0]}/v1/znodes/bench", VALUE.encode())

    def wait_ready(self, index):
        url = f"{self.urls[index]}/readyz"
        wait_until(url, lambda: http("GET", url) is not None)

    def leader(self):
        def found():
            for index, url in enumerate(self.urls):
                if self.processes[index].poll() is None:
                    if json.loads(http("GET", f"{url}/v1/node"))["role"] == "leader":
                        return index + 1
            return None

        return wait_until("a leader", found) - 1

    def read(self, linearizable=False):
        query = "" if linearizable else "?consistency=local"
        return ["http", "--target", f"/v1/znodes/bench/{{}}{query}"]

    def write(self, value=VALUE):
        target = ["--method", "PUT", "--target", "/v1/znodes/bench/{}"]
        return ["http", *target, "--body", value]

    preload = write

    def transaction(self, sets):
        operations = [
            {"op": "set", "path": "/bench/{}", "text": VALUE} for _ in range(sets)
        ]
        body = json.dumps({"operations": operations})
        target = ["--method", "POST", "--target", "/v1/transactions"]
        return ["http", *target, *JSON_TYPE, "--body", body]

    def snapshot(self, index=0):
        """Makes one node write a snapshot."""
        http("POST", f"{self.urls[index]}/v1/snapshots", b"")

    @contextlib.contextmanager
    def writing_snapshots(self, server):
        """Makes the node with this address write one snapshot after the other."""
        url, is_over = f"{self.scheme}://{server}", threading.Event()

        def write():
            while not is_over.is_set():
                # A node does not write the same state twice.
                http("PUT", f"{url}/v1/znodes/bench", VALUE.encode())
                try:
                    http("POST", f"{url}/v1/snapshots", b"")
                except urllib.error.HTTPError as error:
                    if json.load(error)["code"] != "snapshot-running":
                        raise
                    time.sleep(0.05)

        with ThreadPoolExecutor(1) as pool:
            writing = pool.submit(write)
            try:
                yield
            finally:
                is_over.set()
            writing.result()

    def create_keys(self, count):
        """The znodes for `read` and `write`; many in a transaction."""
        for first in range(0, count, 1000):
            numbers = range(first, min(count, first + 1000))
            self.transact([{"op": "create", "path": f"/bench/{n:08}", "text": VALUE} for n in numbers])

    def transact(self, operations):
        body = json.dumps({"operations": operations}).encode()
        http("POST", f"{self.urls[0]}/v1/transactions", body, **{"Content-Type": "application/json"})

    def create_many(self, count):
        """Znodes of 20 characters with 100 bytes, below 100 parents; many in a transaction."""
        for first in range(0, count, 1000):
            parent = f"/{'p' * 5}{first // 10_000:04}"
            operations = [
                {"op": "create", "path": f"{parent}/n{number:08}", "text": VALUE}
                for number in range(first, min(count, first + 1000))
            ]
            if first % 10_000 == 0:
                operations.insert(0, {"op": "create", "path": parent})
            self.transact(operations)

    def fill_windows(self):
        """Fills the memory of fixed size in which a node keeps its newest transactions."""
        for _ in range(300):
            self.transact([{"op": "set", "path": "/bench", "text": VALUE}] * 1000)

    def wait_served(self, index):
        self.wait_ready(index)


class ZooKeeper(System):
    name = "ZooKeeper"
    heap = "4g"

    def configure(self):
        count = self.count
        ports = free_ports(3 * count)
        self.servers = [f"{host}:{port}" for host, port in zip(self.hosts, ports)]
        members = [
            f"server.{i + 1}={host}:{ports[count + i]}:{ports[2 * count + i]}:{self.role(i)}"
            f";{self.servers[i]}"
            for i, host in enumerate(self.hosts)
        ]
        # Without a provider for slf4j, it writes no log.
        libraries = ["slf4j-api", "snappy-java", "metrics-core", "commons-cli", "commons-io"]
        # Jute comes first, because the manifest of zookeeper.jar names the system's older one.
        path = [JARS / "zookeeper-jute.jar", JARS / "zookeeper.jar"]
        path += [f"/usr/share/java/{name}.jar" for name in libraries]
        commands = []
        for i in range(count):
            data = self.folder / f"data-{i}"
            data.mkdir()
            (data / "myid").write_text(f"{i + 1}\n")
            config = self.folder / f"{i}.cfg"
            settings = [
                "tickTime=2000", "initLimit=10", "syncLimit=5", f"dataDir={data}",
                "standaloneEnabled=false", "admin.enableServer=false", "maxClientCnxns=0",
                "4lw.commands.whitelist=*",
            ]
            config.write_text("\n".join([*settings, *members]) + "\n")
            commands.append(
                [
                    "java", f"-Xmx{self.heap}", "-cp", ":".join(map(str, path)),
                    "org.apache.zookeeper.server.quorum.QuorumPeerMain", config,
                ]
            )
        return commands

    def prepare(self):
        for index in range(self.count):
            self.wait_served(index)
        create = ["zookeeper", "--operation", "create", "--path", "/bench", "--value", VALUE]
        load(self.servers[:1], create, "--connections", "1", "--sequential")

    def ask(self, index, word):
        """The answer to a four-letter command."""
        host, _, port = self.servers[index].partition(":")
        with socket.create_connection((host, int(port)), timeout=10) as connection:
            connection.sendall(word.encode())
            answer = b""
            while part := connection.recv(65_536):
                answer += part
        return answer.decode()

    def wait_served(self, index):
        wait_until(self.servers[index], lambda: "Mode:" in self.ask(index, "srvr"))

    def leader(self):
        def found():
            for index in range(self.count):
                if self.processes[index].poll() is None:
                    if "Mode: leader" in self.ask(index, "srvr"):
                        return index + 1
            return None

        return wait_until("a leader", found) - 1

    def read(self, **_):
        return ["zookeeper", "--operation", "get", "--path", "/bench/{}"]

    def write(self, value=VALUE):
        return ["zookeeper", "--operation", "set", "--path", "/bench/{}", "--value", value]

    def preload(self):
        return ["zookeeper", "--operation", "create", "--path", "/bench/{}", "--value", VALUE]

    def create_many(self, count):
        """The same znodes as for Aviary, in the same transactions."""

        def sized(content):
            return struct.pack(">i", len(content)) + content

        def create(path):
            acl = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
            head = struct.pack(">i?i", 1, False, -1)
            return head + sized(path.encode()) + sized(VALUE.encode()) + acl + bytes(4)

        def ask(request):
            connection.sendall(sized(request))
            return answers.read(int.from_bytes(answers.read(4), "big"))

        host, _, port = self.servers[0].partition(":")
        connection = socket.create_connection((host, int(port)), timeout=60)
        with connection, connection.makefile("rb") as answers:
            ask(struct.pack(">iqiqi16s?", 0, 0, 40_000, 0, 16, bytes(16), False))
            for first in range(0, count, 1000):
                parent = f"/{'p' * 5}{first // 10_000:04}"
                paths = [parent] * (first % 10_000 == 0)
                paths += [f"{parent}/n{n:08}" for n in range(first, min(count, first + 1000))]
                multi = struct.pack(">ii", first + 1, 14) + b"".join(map(create, paths))
                if paths[-1].encode() not in ask(multi + struct.pack(">i?i", -1, True, -1)):
                    sys.exit(f"ZooKeeper has not created {paths[-1]}")
        # It keeps its last 500 transactions in memory. Small ones replace the large ones.
        load(self.servers, self.write(), "--sequential", "--keys", "1000")

    def live_heap(self, index):
        """Bytes of the heap after a full collection, from the attach protocol's histogram."""
        pid = self.pids[index]
        trigger = Path(f"/proc/{pid}/cwd/.attach_pid{pid}")
        trigger.touch()
        os.kill(pid, 3)
        address = Path(f"/tmp/.java_pid{pid}")
        wait_until("the virtual machine", address.exists)
        trigger.unlink()
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(address))
            connection.sendall(b"1\0inspectheap\0-live\0\0\0")
            answer = b""
            while part := connection.recv(65_536):
                answer += part
        return int(re.search(rb"^Total\s+\d+\s+(\d+)", answer, re.MULTILINE).group(1))


def etcd_binary():
    return DEBIAN_13 / "etcd-server/usr/bin/etcd"


class Etcd(System):
    name = "etcd"

    def configure(self):
        ports = free_ports(2 * self.voters)
        self.servers = [f"{host}:{port}" for host, port in zip(self.hosts, ports)]
        peers = [f"http://{host}:{port}" for host, port in zip(self.hosts, ports[self.voters :])]
        cluster = ",".join(f"n{i}={peer}" for i, peer in enumerate(peers))
        binary = etcd_binary()
        return [
            [
                binary,
                "--name", f"n{i}",
                "--data-dir", self.folder / f"data-{i}",
                "--listen-client-urls", f"http://{self.servers[i]}",
                "--advertise-client-urls", f"http://{self.servers[i]}",
                "--listen-peer-urls", peers[i],
                "--initial-advertise-peer-urls", peers[i],
                "--initial-cluster", cluster,
                "--initial-cluster-state", "new",
                "--log-level", "error",
            ]
            for i in range(self.voters)
        ]

    def prepare(self):
        put = f"{self.scheme}://{self.servers[0]}/v3/kv/put"
        body = self.body(value=base64.b64encode(VALUE.encode()).decode()).replace("{}", "0" * 8)
        wait_until("etcd", lambda: http("POST", put, body.encode()) is not None)

    def wait_served(self, index):
        url = f"{self.scheme}://{self.servers[index]}/health"
        wait_until(url, lambda: json.loads(http("GET", url))["health"] == "true")

    @staticmethod
    def body(**more):
        # etcd expects keys in Base64. Eight digits are valid Base64 for a key of six bytes.
        return json.dumps({"key": "{}", **more})

    def read(self, linearizable=False):
        body = self.body(**({} if linearizable else {"serializable": True}))
        return ["http", "--method", "POST", "--target", "/v3/kv/range", "--body", body]

    def write(self, value=VALUE):
        body = self.body(value=base64.b64encode(value.encode()).decode())
        return ["http", "--method", "POST", "--target", "/v3/kv/put", "--body", body]

    preload = write

    def leader(self):
        url = f"{self.scheme}://{self.servers[0]}"
        status = json.loads(http("POST", f"{url}/v3/maintenance/status", b"{}"))
        members = json.loads(http("POST", f"{url}/v3/cluster/member/list", b"{}"))
        names = {each["ID"]: each["name"] for each in members["members"]}
        return int(names[status["leader"]][1:])
