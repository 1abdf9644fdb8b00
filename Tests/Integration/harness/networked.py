"""An ensemble from `aviary init` and `aviary join`, on a network that can be broken."""

import socket

from harness.faults.networks import Network, NetworkedEnsemble
from harness.faults.regions import Regions

from . import tls
from .access import admin_token, bearer
from .aviary import AviaryMember
from .client import Client
from .ensemble import Seat
from .managed import Node
from .waiting import eventually


class ManagedEnsemble(NetworkedEnsemble):
    """It has TLS, needs a token, and has only the settings that these commands write."""

    def __init__(self, folder):
        self.folder = folder
        self.network = Network()
        self.members = {}
        self.regions = None
        self._dns = None

    def found(self, count):
        for number in range(1, count + 1):
            self._add(number)
        return self.wait_ready().wait_announced()

    def found_in_regions(self, layout, leader=1):
        """`layout` has the region of each member, as in "aab"."""
        self.found(len(layout))
        self.lead(self[leader])
        self.regions = Regions(self.network, layout)
        return self

    def lead(self, member):
        """Makes a member the leader, and waits until all follow it."""
        with self.network.at(member.id):
            member.node.run("members", "lead", member.id)
        for each in self.running:
            eventually(lambda each=each: each.view()["leader"] == member.id, "the leader is known")
        self.wait_ready()

    def close(self):
        super().close()
        if self.regions:
            self.regions.close()

    def connection_options(self):
        """What a command needs besides the endpoints, to use any member."""
        founder = self[1]
        with self.network.at(founder.id):
            token = founder.node.run("access", "add", "program", "write")
        return ["--cacert", founder.folder / "ca.pem", "--token", token]

    def _add(self, number):
        self.network.add(number)
        member = _Member(self.network, number, self.folder / str(number))
        self.members[number] = member
        founder = self[1]
        with self.network.at(founder.id):
            command = ["init"] if member is founder else ["join", founder.node.invitation()]
        with self.network.at(number):
            member.node.run(*command, "--address", self.network.address(number))
        member.start().wait_ready()
        eventually(lambda: member.role() in ("leader", "follower"), f"member {number} votes")


class _Member(AviaryMember):
    def __init__(self, network, number, folder):
        self.seat = Seat(number, 2888, 3888, 2181, 7181)
        self.node = Node(folder, (self.seat.http, self.seat.quorum, self.seat.election))
        self.folder = folder
        self.data = self.node.data
        self.config = folder / "aviary.cfg"
        self.process = self.node.process
        self._network = network
        self._client = None

    def start(self):
        with self._network.at(self.id):
            return super().start()

    def client(self, **options):
        client = Client(
            self.seat.http,
            self._network.address(self.id),
            headers=bearer(admin_token(self)),
            tls=tls.client_context(self.folder / "ca.pem"),
            **options,
        )
        client._connection._create_connection = self._connect_from_switch
        return client

    def _connect_from_switch(self, *arguments):
        with self._network.at():
            return socket.create_connection(*arguments)
