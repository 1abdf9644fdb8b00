#!/usr/bin/env python3
"""Compares Aviary and etcd with TLS everywhere, and each of them with itself without TLS.

Four ensembles of three nodes run on loopback. They do the same work in turn, in several rounds.
Figures are medians. The ratios are more reliable than the figures. A run takes about five minutes.

    Benchmarks/tls.py [--seconds N] [--rounds N]

With TLS, members check each other's certificates. Clients have no certificate. Aviary's clients
send a bearer token, also without TLS. etcd's clients use its JSON gateway and send no credentials.

The load comes from one thread of wrk on the same machine, and goes to one follower. Each new
connection sends one GET. An answer that is not 2xx ends the run, and so does a connection error.
"""

import argparse
import hashlib
import json
import os
import secrets
import shutil
import signal
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import urllib.request
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path

from run import KEYS, Bench, machine, number
from systems import AVIARY, Aviary, Etcd

HOST = "127.0.0.1"
TOKEN = secrets.token_hex(32)

# Each work has a title and the arguments of `TLSBench.wrk`.
WORKS = {
    "GET, local, 64 connections": {"operation": "read", "connections": 64},
    "GET, local, 1 connection": {"operation": "read", "connections": 1},
    "PUT, 64 connections": {"operation": "write", "connections": 64},
    "PUT, 1 connection": {"operation": "write", "connections": 1},
    "new connections, 64 at a time, TLS 1.2, full handshakes": {
        "operation": "read", "connections": 64, "closes": True, "tls12": True
    },
    "new connections, 64 at a time, newest TLS, resumed if possible": {
        "operation": "read", "connections": 64, "closes": True
    },
}

# The script for wrk. It checks each status, because wrk's own check accepts redirects.
WRK_SCRIPT = """
local requests, position, closes, worker = {}, 0, false, nil

function setup(thread) worker = thread end

function init(arguments)
  local method, target, body, keys = unpack(arguments, 1, 4)
  closes = wrk.headers["Connection"] == "close"
  for key = 0, tonumber(keys) - 1 do
    local digits = string.format("%08d", key)
    local content = body ~= "" and body:gsub("{}", digits) or nil
    requests[key + 1] = wrk.format(method, target:gsub("{}", digits), nil, content)
  end
end

function request()
  position = position % #requests + 1
  return requests[position]
end

function response(status, headers, body)
  if status < 200 or status > 299 then
    problem = "status " .. status .. ": " .. body
  elseif closes and headers["Connection"] ~= "close" then
    problem = "the server keeps the connection open"
  end
end

function done(summary)
  local errors = summary.errors
  local failures = errors.connect + errors.read + errors.write + errors.timeout
  if worker:get("problem") or failures > 0 or summary.requests == 0 then
    print(worker:get("problem") or "connections have failed, or no request was answered")
    os.exit(1)
  end
  print(string.format("[%d, %d]", summary.requests, summary.duration))
end
"""

# wrk resumes TLS sessions if it can. etcd allows this and Aviary does not. OpenSSL's settings can
# turn off a client's tickets only for TLS 1.2. So only this version compares full handshakes.
TLS12_SETTINGS = """
openssl_conf = library
[library]
ssl_conf = ssl
[ssl]
system_default = defaults
[defaults]
MaxProtocol = TLSv1.2
Options = -SessionTicket
"""


class Ensemble:
    """What this benchmark adds to a `System`. `certificates` is the folder with the PEM files."""

    headers = {}

    def __init__(self, folder, certificates, scheme, **more):
        self.certificates, self.scheme = certificates, scheme
        self.title = self.name + (", TLS" if scheme == "https" else ", no TLS")
        try:
            super().__init__(folder, **more)
        except BaseException:
            # The caller never gets this object, so it cannot end the servers.
            for index, process in enumerate(getattr(self, "processes", ())):
                if process and process.poll() is None:
                    self.kill(index)
            for log in sorted(folder.glob("*/log-*")):
                print(f"{self.title}, {log.name}:\n{log.read_text()[-2000:]}", file=sys.stderr)
            raise

    def request(self, operation):
        """The method, target and body of "read" or "write". `{}` stands for the key."""
        arguments = getattr(self, operation)()[1:]
        named = dict(zip(arguments[::2], arguments[1::2]))
        return named.get("--method", "GET"), named["--target"], named.get("--body", "")

    def create_keys(self, context):
        if self.scheme == "https":
            connection = HTTPSConnection(self.servers[0], timeout=60, context=context)
        else:
            connection = HTTPConnection(self.servers[0], timeout=60)
        method, *templates = self.request("write")
        for key in range(KEYS):
            target, body = (each.replace("{}", f"{key:08}") for each in templates)
            connection.request(method, target, body.encode(), self.headers)
            answer = connection.getresponse()
            content = answer.read()
            if not 200 <= answer.status <= 299:
                sys.exit(f"{self.title}: status {answer.status}: {content.decode()}")
        connection.close()

    def handshake(self, tls12):
        """Describes a client's second handshake: version, cipher, and whether it is resumed."""
        context = ssl.create_default_context(cafile=self.certificates / "ca.pem")
        if tls12:
            context.maximum_version = ssl.TLSVersion.TLSv1_2
            context.options |= ssl.OP_NO_TICKET
        address = (HOST, int(self.servers[0].rpartition(":")[2]))
        session = None
        for _ in range(2):
            plain = socket.create_connection(address, timeout=60)
            with context.wrap_socket(plain, server_hostname=HOST, session=session) as connection:
                # With TLS 1.3, the ticket arrives only with the first answer.
                connection.sendall(f"GET /livez HTTP/1.1\r\nHost: {HOST}\r\n\r\n".encode())
                connection.recv(4096)
                session = connection.session
                kind = "resumed sessions" if connection.session_reused else "full handshakes"
                description = f"{connection.version()}, {connection.cipher()[0]}, {kind}"
        return f"- {self.name}: {description}"


class AviaryEnsemble(Ensemble, Aviary):
    headers = {"Authorization": f"Bearer {TOKEN}"}

    def __init__(self, folder, certificates, scheme):
        # Uses the settings that `aviary certificates` has written.
        wanted = ("http.anonymous", "http.tokens")
        if scheme == "https":
            wanted += ("http.tls.", "ssl")
        lines = (certificates / f"{HOST}.cfg").read_text().splitlines()
        settings = [line for line in lines if line.startswith(wanted)]
        super().__init__(folder, certificates, scheme, settings=settings)


class EtcdEnsemble(Ensemble, Etcd):
    def configure(self):
        commands = super().configure()
        if self.scheme == "http":
            return commands
        member = self.certificates / f"{HOST}.pem"
        # With --trusted-ca-file, etcd would require certificates from clients, and wrk has none.
        options = [
            "--cert-file", member,
            "--key-file", member,
            "--peer-cert-file", member,
            "--peer-key-file", member,
            "--peer-trusted-ca-file", self.certificates / "ca.pem",
            "--peer-client-cert-auth",
        ]
        return [
            [str(word).replace("http://", "https://") for word in command] + options
            for command in commands
        ]


class TokenHandler(urllib.request.BaseHandler):
    """Adds the token to the requests that systems.py sends to Aviary."""

    def http_request(self, request):
        if request.selector.startswith("/v1/"):
            request.headers.update(AviaryEnsemble.headers)
        return request

    https_request = http_request


class TLSBench(Bench):
    def begin(self):
        """Starts the ensembles and warms them up. Returns a description of their handshakes."""
        (self.folder / "wrk.lua").write_text(WRK_SCRIPT)
        (self.folder / "openssl.cnf").write_text(TLS12_SETTINGS)
        certificates = self.make_certificates()
        context = ssl.create_default_context(cafile=certificates / "ca.pem")
        https = urllib.request.HTTPSHandler(context=context)
        urllib.request.install_opener(urllib.request.build_opener(https, TokenHandler))
        for scheme in ("https", "http"):
            for kind in (AviaryEnsemble, EtcdEnsemble):
                system = self.start(kind, certificates, scheme)
                system.create_keys(context)
                for operation in ("write", "read"):
                    self.wrk(system, min(2, self.options.seconds), operation, connections=64)
        secure = [each for each in self.running if each.scheme == "https"]
        return "\n".join(each.handshake(tls12) for tls12 in (False, True) for each in secure)

    def make_certificates(self):
        """All members have the same address, so they share one certificate."""
        folder = self.folder / "certificates"
        command = [AVIARY, "certificates", folder, "--nodes", HOST]
        subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
        with (folder / "tokens").open("a") as tokens:
            tokens.write(f"bench write {hashlib.sha256(TOKEN.encode()).hexdigest()}\n")
        return folder

    def wrk(self, system, seconds, operation, connections, closes=False, tls12=False):
        """Returns the requests per second, and the CPU time of all nodes per request in µs."""
        headers = system.headers | ({"Connection": "close"} if closes else {})
        command = [
            "wrk", "--threads", 1, "--connections", connections, "--duration", seconds,
            "--timeout", 60, "--script", self.folder / "wrk.lua",
            *(f"--header={name}: {value}" for name, value in headers.items()),
            f"{system.scheme}://{system.leader_last()[0]}",
            "--", *system.request(operation), KEYS,
        ]
        environment = dict(os.environ)
        if tls12:
            environment["OPENSSL_CONF"] = str(self.folder / "openssl.cnf")
        before = system.cpu()
        ended = subprocess.run(
            list(map(str, command)), capture_output=True, text=True, env=environment
        )
        cpu = system.cpu() - before
        # wrk only prints a message if the script has an error.
        if ended.returncode or ended.stderr:
            sys.exit(f"{system.title}: {operation} failed:\n{ended.stdout}{ended.stderr}")
        requests, microseconds = json.loads(ended.stdout.splitlines()[-1])
        return {"rate": 1e6 * requests / microseconds, "cpu": 1e6 * cpu / requests}

    def compare(self, work, how):
        """Measures one work on all ensembles, and prints its two rows."""
        found = self.alternate(
            {
                system.title: lambda system=system: self.wrk(system, self.options.seconds, **how)
                for system in self.running
            }
        )
        for title, unit, key in ((work, "/s", "rate"), ("CPU per request", "µs", "cpu")):
            figures = {name: [each[key] for each in runs] for name, runs in found.items()}
            print(row(title, unit, figures), flush=True)


COLUMNS = ("Aviary, TLS", "etcd, TLS", "Aviary, no TLS", "etcd, no TLS")
RATIOS = {
    "TLS: Aviary ÷ etcd": ("Aviary, TLS", "etcd, TLS"),
    "Aviary: TLS ÷ no TLS": ("Aviary, TLS", "Aviary, no TLS"),
    "etcd: TLS ÷ no TLS": ("etcd, TLS", "etcd, no TLS"),
}
HEAD = "| work | | " + " | ".join([*COLUMNS, *RATIOS]) + " |\n|" + "---|" * 9


def row(title, unit, figures):
    """A line of the table: each ensemble's median and range, then the ratios of the medians."""
    medians = {name: statistics.median(values) for name, values in figures.items()}
    cells = [title, unit]
    for name in COLUMNS:
        least, most = min(figures[name]), max(figures[name])
        spread = f" ({number(least)}–{number(most)})" if least < most else ""
        cells.append(number(medians[name]) + spread)
    cells += [number(medians[above] / medians[below]) for above, below in RATIOS.values()]
    return "| " + " | ".join(cells) + " |"


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--seconds", type=int, default=3, help="the length of each measurement")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if options.seconds < 1 or options.rounds < 1:
        parser.error("--seconds and --rounds must be at least 1")
    if not shutil.which("wrk"):
        sys.exit("wrk is not installed")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    about = machine()
    folder = Path(tempfile.mkdtemp(prefix="aviary-bench-"))
    bench = TLSBench(options, folder)
    try:
        handshakes = bench.begin()
        print(
            f"{about['cores']} cores of {about['processor']}, {about['memoryGiB']} GiB, Linux "
            f"{about['kernel']}; {about['etcd']}; {about['date']}; {options.rounds} rounds of "
            f"{options.seconds} s. CPU time is that of all three nodes.\n\n{handshakes}\n\n{HEAD}",
            flush=True,
        )
        for work, how in WORKS.items():
            bench.compare(work, how)
    finally:
        bench.end()
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
