"""Nodes of `aviary init --dir`, and what the tests of the package need too."""

import base64
import hashlib
import json
import re
import socket

from . import aviary, tls
from .access import bearer
from .client import Client
from .ports import free_port
from .processes import Process
from .waiting import eventually

# One slow sync would raise an alarm for a minute, and `aviary status` would end with 1.
NO_DISK_ALARM = {"fsync.warningthresholdms": 60_000}


def succeeded(ended):
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout.strip()


def refused(ended):
    assert ended.returncode > 0, ended.stdout + ended.stderr
    return ended.stderr


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def code_in(text):
    return re.search(r"avy(join|login)_\S+", text)[0]


def forged(code, part):
    """An invitation with a right checksum, and another `secret` or `fingerprint`."""
    body = bytearray(base64.urlsafe_b64decode(code.removeprefix("avyjoin_") + "==")[:-3])
    body[{"secret": -1, "fingerprint": -70}[part]] ^= 1
    body += hashlib.sha256(body).digest()[:3]
    return "avyjoin_" + base64.urlsafe_b64encode(body).decode().rstrip("=")


def shorten_certificate(data, days):
    """Signs a member's certificate again, so that it ends in `days`, or has ended."""
    file = data / "member.pem"
    authority = ("-CA", data / "ca/ca.pem", "-CAkey", data / "ca/ca.key")
    own, copying = data / "request.pem", ("-copy_extensions", "copy")
    tls.tool("openssl", "x509", "-x509toreq", *copying, "-in", file, "-key", file, "-out", own)
    new = tls.tool(
        "openssl", "x509", "-req", *copying, "-in", own, *authority, "-days", days, "-set_serial", 1
    )
    file.write_text(new + tls.tool("openssl", "pkey", "-in", file))


class Node:
    def __init__(self, folder, ports=None):
        self.folder, self.data = folder, folder / "data"
        self.port, self.quorum, self.election = ports or (free_port() for _ in range(3))
        self.place = ("--address", f"127.0.0.1:{self.quorum}:{self.election}")
        self.place += ("--http-port", str(self.port))
        command = [aviary.binary(), "serve", "--config", folder / "aviary.cfg"]
        self.process = Process(
            folder.name, command, f"{folder}.log", env=aviary.environment(), cwd=folder
        )

    @property
    def number(self):
        return int((self.data / "myid").read_text())

    def configure(self, settings):
        with (self.folder / "aviary.cfg").open("a") as file:
            file.writelines(f"{key}={value}\n" for key, value in settings.items())

    def attempt(self, *arguments):
        words = (*map(str, arguments), "--dir", self.folder)
        return aviary.run(*words, executable=self.process.command[0])

    def run(self, *arguments):
        return succeeded(self.attempt(*arguments))

    def client(self, token=None):
        token = token or (self.data / "admin-token").read_text().strip()
        context = tls.client_context(self.folder / "ca.pem")
        return Client(self.port, headers=bearer(token), tls=context)

    def get(self, target, token=None):
        with self.client(token) as client:
            return client.get(target)

    def cluster(self):
        return self.get("/v1/cluster").expect(200).json

    def start(self):
        self.process.start()
        eventually(lambda: self.get("/readyz").status == 200, "the node is ready")
        return self

    def invitation(self, *options):
        return code_in(self.run("invite", *options))

    def join(self, member, *options):
        self.run("join", member.invitation(), *self.place, *options)
        return self.start()

    def wait_for_voters(self, *numbers):
        def roles():
            return [
                (m["id"], m["role"]) for m in json.loads(self.run("members", "--json"))["members"]
            ]

        eventually(lambda: roles() == [(n, "participant") for n in numbers], f"voters {numbers}")

    def wait_until_current(self):
        """Unlike /readyz, this cannot be answered under a leader that has been replaced."""
        target = "/v1/znodes/?consistency=linearizable"
        eventually(lambda: self.get(target).expect(200), "it has the present leader")

    def wait_for_notice(self, text):
        def find():
            return next(each for each in self.cluster()["notices"] if text in each["problem"])

        return eventually(find, text, pause=0.2)

    def wait_for_log(self, text):
        eventually(lambda: text in self.process.output(), text)


def commands_in(message):
    return re.findall(r"`((?:sudo|aviary|rm) [^`]+)`", message)


def backups(node):
    """Their zxids, the oldest first."""
    return sorted(
        int(file.name.split(".")[1], 16) for file in node.folder.glob("backups/snapshot.*.sha256")
    )
