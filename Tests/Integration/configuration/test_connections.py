"""The connections and bytes that the commands need."""

import contextlib
import json
import select
import socket
import socketserver
from threading import Thread

import pytest
from harness.waiting import eventually


class Relay(socketserver.ThreadingTCPServer):
    """Counts what passes between commands and a node."""

    daemon_threads = True

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), _Connection)
        self.port, self.connections = port, []
        self.sent, self.received = bytearray(), bytearray()
        # The next request with these bytes loses its answer and its connection.
        self.doomed = None


class _Connection(socketserver.BaseRequestHandler):
    def handle(self):
        relay, client, request = self.server, self.request, b""
        relay.connections.append(client)
        node = socket.create_connection(("127.0.0.1", relay.port))
        # A command may leave at any moment.
        with node, contextlib.suppress(OSError):
            while piece := (source := select.select([client, node], [], [])[0][0]).recv(1 << 16):
                if source is client:
                    request += piece
                    relay.sent.extend(piece)
                    node.sendall(piece)
                elif relay.doomed and relay.doomed in request:
                    relay.doomed = None
                    return
                else:
                    request = b""
                    relay.received.extend(piece)
                    client.sendall(piece)


@pytest.fixture
def relays(cli, node):
    relays = [Relay(node.seat.http) for _ in range(2)]
    for relay in relays:
        Thread(target=relay.serve_forever, args=(0.05,), daemon=True).start()
    cli.variables["AVIARY_ENDPOINTS"] = ",".join(
        f"127.0.0.1:{relay.server_address[1]}" for relay in relays
    )
    yield relays
    for process in cli.processes:
        if process.alive:
            process.terminate()
    for relay in relays:
        relay.shutdown()
        relay.server_close()


def connections(relays):
    return [len(relay.connections) for relay in relays]


@pytest.mark.timing
def test_a_write_shares_the_connection_of_its_probe(cli, relays, top):
    cli.run("set", top, "x")
    assert connections(relays) == [1, 0]


def test_a_write_whose_connection_dies_is_applied_once(cli, relays, top):
    for relay in relays:
        relay.doomed = b"POST /v1/znodes"
    cli.run("create", f"{top}/job", "x", "--sequential")
    assert not all(relay.doomed for relay in relays)
    assert cli.run("ls", top).stdout.split() == ["job0000000000"]


@pytest.mark.timing
def test_a_change_costs_its_own_size(cli, relays, http, top):
    values = {f"v{n}": str(n**12) for n in range(1000)}
    http.put(f"/v1/documents{top}", json.dumps(values)).expect(200)
    cli.start("aviary", "exec", top, "--", "sh", "-c", "echo $V1 $V2 >seen; exec sleep 600")
    eventually(lambda: cli.text("seen") == "1 4096\n", "the program runs")
    before = connections(relays)
    assert any(b"Content-Encoding: gzip" in relay.received for relay in relays)
    for relay in relays:
        relay.received.clear()
    http.put(f"/v1/znodes{top}/v1", "new").expect(200)
    eventually(lambda: cli.text("seen") == "new 4096\n", "the program runs again")
    assert sum(len(relay.received) for relay in relays) <= 1500
    assert connections(relays) == before


@pytest.mark.parametrize("values", ["text", "exact"])
def test_patched_and_whole_documents_agree(cli, http, top, values):
    options = (top, "-r", "--json", "--values", values)
    http.put(f"/v1/znodes{top}/filler?parents=true", "x" * 500).expect(201)
    cli.start("sh", "-c", 'exec aviary watch "$@" >states', "sh", *options)
    for name, value in [("a", "1.10"), ("a/b", b"\xff"), ("-", '[1, "\\u0041"]'), ("a/b", "x")]:
        assert http.put(f"/v1/znodes{top}/{name}", value).status in (200, 201)
        whole = cli.run("get", *options).stdout
        eventually(lambda whole=whole: cli.text("states").endswith(whole), "the state is printed")


@pytest.mark.timing
def test_a_registration_keeps_its_connections(cli, relays, top):
    def wait_for_renewals(count):
        eventually(
            lambda: sum(relay.sent.count(b"/keepalive") for relay in relays) >= count, "renewals"
        )

    cli.start("aviary", "register", top, "x", "--", "sleep", "600")
    wait_for_renewals(1)
    before = connections(relays)
    wait_for_renewals(2)
    assert connections(relays) == before


def test_a_program_inherits_no_connection(cli, top):
    listing = cli.run("lock", top, "--", "sh", "-c", "ls -l /proc/self/fd </dev/null").stdout
    assert "/dev/null" in listing
    assert "socket" not in listing


@pytest.mark.parametrize("command", ["exec", "register"])
def test_lasting_commands_spread_unless_told_otherwise(cli, relays, http, top, command):
    if command == "exec":
        http.put(f"/v1/znodes{top}").expect(201)

    def reaches_first(*options):
        relays[0].connections.clear()
        cli.run(command, top, *options, "--", "true")
        return bool(relays[0].connections)

    del cli.variables["AVIARY_KEEP_ORDER"]
    assert any(not reaches_first() for _ in range(64))
    assert all(reaches_first("--keep-order") for _ in range(5))


@pytest.mark.timing
def test_one_silent_node_does_not_make_a_start_stale(cli, http, top):
    http.put(f"/v1/documents{top}", {"a": "1"}).expect(200)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        nodes = f"127.0.0.1:{silent.getsockname()[1]},{cli.variables['AVIARY_ENDPOINTS']}"
        cli.variables["AVIARY_ENDPOINTS"] = nodes
        ended = cli.run("exec", top, "--once", "--stale", "--", "printenv", "A")
    assert (ended.stdout, ended.stderr) == ("1\n", "")
