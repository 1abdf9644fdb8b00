"""A small network of its own for the members of one test: each in a network namespace, on one
switch, with routes that can be broken."""

import contextlib
import ctypes
import http.client
import itertools
import os
import socket
import subprocess
from pathlib import Path

from ..aviary import AviaryMember
from ..client import Client
from ..ensemble import Ensemble, Seat

_CLONE_NEWNET = 0x40000000
_numbers = itertools.count()


def _ip(*arguments):
    return subprocess.run(["ip", *map(str, arguments)], check=True, capture_output=True, text=True)


def why_no_networks():
    """Why no network can be made here; None if one can."""
    network = Network()
    try:
        network.add(1)
    except (OSError, subprocess.CalledProcessError) as error:
        return getattr(error, "stderr", None) or str(error)
    finally:
        network.remove()
    return None


class Network:
    """Namespaces that nobody else sees."""

    def __init__(self):
        self._prefix = f"av{os.getpid()}x{next(_numbers)}"
        self._made = []

    def add(self, number):
        """A place on the network; everything that listens there is reached by its address."""
        if not self._made:
            self._make("switch")
            # Otherwise it takes the lowest address of its ports, and loses it with that port.
            self._switch("link", "add", "bridge", "address", "02:00:00:00:00:fe", "type", "bridge")
            self._switch("link", "set", "bridge", "up")
            self._switch("link", "set", "lo", "up")
            # Whoever asks the members stands at the switch.
            self._switch("addr", "add", "10.77.0.254/24", "dev", "bridge")
        name = self._make(number)
        self._switch(
            "link", "add", f"to{number}", "type", "veth", "peer", "name", "eth0", "netns", name
        )
        self._switch("link", "set", f"to{number}", "master", "bridge", "up")
        self._at(number, "addr", "add", f"{self.address(number)}/24", "dev", "eth0")
        self._at(number, "link", "set", "lo", "up")
        self._at(number, "link", "set", "eth0", "up")

    def address(self, number):
        return f"10.77.0.{number}"

    def namespace(self, number):
        return f"{self._prefix}-{number}"

    def drop(self, sender, receiver, port=None):
        """Nothing that one sends reaches the other any more, or nothing for one port."""
        self._rule("add", sender, receiver, port)

    def heal(self, sender, receiver, port=None):
        self._rule("del", sender, receiver, port)

    def unplug(self, number):
        """The switch passes nothing to or from this place any more."""
        self._switch("link", "set", f"to{number}", "nomaster")

    def plug(self, number):
        self._switch("link", "set", f"to{number}", "master", "bridge")

    def lose_route(self, sender, receiver):
        """As `drop`, by a blackhole route like those that routing programs leave behind."""
        self._at(sender, "route", "add", "blackhole", f"{self.address(receiver)}/32")

    def route(self, sender, receiver, device):
        """The packets for `receiver` leave `sender` through this device, not to the switch."""
        way = ["dev", device, "src", self.address(sender)]
        self._at(sender, "route", "add", f"{self.address(receiver)}/32", *way)

    @contextlib.contextmanager
    def at(self, place="switch"):
        """Sockets made by this thread meanwhile are there."""
        libc = ctypes.CDLL(None, use_errno=True)
        with open("/proc/thread-self/ns/net") as home:
            with open(f"/var/run/netns/{self.namespace(place)}") as there:
                _enter(libc, there)
            try:
                yield
            finally:
                _enter(libc, home)

    def remove(self):
        for name in self._made:
            subprocess.run(["ip", "netns", "del", name], check=False, capture_output=True)
        self._made = []

    def _make(self, number):
        name = self.namespace(number)
        _ip("netns", "add", name)
        self._made.append(name)
        return name

    def _switch(self, *arguments):
        self._at("switch", *arguments)

    def _at(self, number, *arguments):
        _ip("-n", self.namespace(number), *arguments)

    def _rule(self, verb, sender, receiver, port):
        only = ["ipproto", "tcp", "dport", port] if port else []
        rule = ["to", f"{self.address(receiver)}/32", *only, "blackhole"]
        # In front of every other rule but that for the machine's own addresses.
        self._at(sender, "rule", verb, "pref", 10, *rule)


class NetworkedEnsemble(Ensemble):
    """Members of Aviary on machines of their own, as far as they know.

    With `named`, the configuration has names instead of addresses. The file `hosts` has the
    addresses, and the DNS server never answers.
    """

    def __init__(self, folder, count=3, settings=None, named=False):
        self.folder = Path(folder)
        self.network = Network()
        self.members = {}
        numbers = range(1, count + 1)
        address = self.network.address
        host = (lambda n: f"member{n}.example") if named else address
        lines = [f"server.{n}={host(n)}:2888:3888" for n in numbers]
        for number in numbers:
            self.network.add(number)
            own = {
                "http.address": address(number), "http.insecure": "true",
                "http.token": "of-the-administrator", "http.anonymous": "write",
                "quorum.insecure": "true", "http.connections.perAddress": 10_000,
                "http.waits.perAddress": 10_000,
            }
            self.members[number] = _MemberOnNetwork(
                self.network, number, self.folder / str(number), lines, {**(settings or {}), **own}
            )
        self._dns = None
        if named:
            hosts = "".join(f"{address(n)} {host(n)}\n" for n in numbers)
            (self.folder / "hosts").write_text(hosts)
            (self.folder / "resolv.conf").write_text("nameserver 10.77.0.254\n")
            for member in self:
                member.use_names_in(self.folder)
            with self.network.at():
                self._dns = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
                self._dns.bind(("10.77.0.254", 53))

    def forget_names(self):
        """From now on the names have no address."""
        (self.folder / "hosts").write_text("")

    def cut(self, one, other):
        """Neither hears the other any more."""
        self.network.drop(one.id, other.id)
        self.network.drop(other.id, one.id)

    def join(self, one, other):
        self.network.heal(one.id, other.id)
        self.network.heal(other.id, one.id)

    def close(self):
        super().close()
        if self._dns:
            self._dns.close()
        self.network.remove()


class _MemberOnNetwork(AviaryMember):
    def __init__(self, network, number, folder, server_lines, settings):
        seat = Seat(number, 2888, 3888, 2181, 7181)
        super().__init__(seat, folder, server_lines, settings)
        self._network = network
        space = network.namespace(number)
        self._place = ["ip", "netns", "exec", space]
        self.process.command = [*self._place, *self.process.command]

    def use_names_in(self, folder):
        """Puts the files `hosts` and `resolv.conf` of a folder in the place of the machine's."""
        command = self.process.command[len(self._place) :]
        script = (
            'mount --bind "$0/hosts" /etc/hosts && '
            'mount --bind "$0/resolv.conf" /etc/resolv.conf && exec "$@"'
        )
        self.process.command = [*self._place, "sh", "-c", script, str(folder), *command]

    def client(self, **options):
        return _ClientAtSwitch(self._network, self.id, **options)


class _ClientAtSwitch(Client):
    def __init__(self, network, number, **options):
        super().__init__(7181, network.address(number), **options)
        self._connection = _ConnectionFromSwitch(network, self.host, self.port, options)


class _ConnectionFromSwitch(http.client.HTTPConnection):
    def __init__(self, network, host, port, options):
        super().__init__(host, port, timeout=options.get("timeout", 20))
        self._network = network

    def connect(self):
        with self._network.at():
            super().connect()


def _enter(libc, namespace):
    if libc.setns(namespace.fileno(), _CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns")
