"""An address that acts as a row of the table says."""

import contextlib
import json
import select
import socket
import socketserver
import time
from http.client import HTTPConnection, parse_headers
from threading import Thread, Timer

from harness.ports import free_port
from harness.waiting import eventually

PROBLEMS = {"electing": (503, "electing"), "denied": (401, "unauthenticated")}
PROBLEMS["crowded"] = (429, "too-many-keys")
PROBLEMS["full"] = (429, "busy")
WRITES_ONLY = ("crowded", "lost", "dropped", "asleep")
EARLY_HAND_OVERS = ("prompt", "unheard", "emptied")
HAND_OVERS = (*EARLY_HAND_OVERS, "handing", "cut", "stale", "isolated")
SHORT_RETENTION = ("forgetful", "brief")
TOKEN_CHANGES = ("rotated", "lagging", "revoked")


class Address(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, script, node_port, stranger, clock, outage_seconds):
        super().__init__(("127.0.0.1", 0), _Exchange)
        self.steps, self.node_port, self.stranger = script.split(">"), node_port, stranger
        self.clock, self.outage_seconds = clock, outage_seconds
        self.requests, self.first_asked = 0, None
        self.renewals = 0
        self.lock_requests = 0
        self.entry_reads = 0
        self.confirmations = 0
        self.cut_connection = None
        self.holder = None
        self.releasing = None
        self.refused_waits = []
        self.token_file = clock.with_suffix(".token")
        port = free_port() if script == "down" else self.server_address[1]
        self.url = f"{'https' if script == 'stranger' else 'http'}://127.0.0.1:{port}"
        # A frozen process has a listening socket too.
        self.serves = script not in ("down", "frozen")
        if self.serves:
            Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def close(self):
        if self.serves:
            self.shutdown()
        self.server_close()

    def step(self, target):
        step, is_probe = self.steps[0], target.startswith((b"/readyz", b"/livez"))
        self.first_asked = self.first_asked or time.monotonic()
        if not is_probe:
            self.requests += 1
            self.steps = self.steps[1:] or self.steps
        if step == "outage":
            return (
                "node" if time.monotonic() > self.first_asked + self.outage_seconds else "electing"
            )
        if step == "forgetful":
            return "node" if time.monotonic() > self.first_asked + 10 else "lost"
        if step == "judging":
            return "node" if is_probe or target.startswith(b"/v1/outcomes/") else "electing"
        return "node" if is_probe and step in WRITES_ONLY else step


class _Exchange(socketserver.StreamRequestHandler):
    def handle(self):
        # A client may leave at any moment.
        with contextlib.suppress(OSError):
            if self.server.steps == ["stranger"]:
                self.server.stranger.wrap_socket(self.connection.dup(), server_side=True).close()
            elif line := self.rfile.readline():
                self.act(self.server.step(line.split()[1]), line, parse_headers(self.rfile))

    def act(self, step, line, headers):
        body = self.rfile.read(int(headers.get("Content-Length", 0)))
        self.server.lock_requests += line.startswith(b"POST /v1/locks/")
        self.server.entry_reads += line.startswith(b"GET /v1/locks/")
        if step in TOKEN_CHANGES:
            step = self.judge_token(step, headers["Authorization"])
        if step == "full":
            step = self.judge_wait(line.decode() + headers.get("Prefer", ""))
        if step in HAND_OVERS:
            step = self.judge_hand_over(step, *line.decode().split()[:2])
        # The real node has no tokens, and is alone, although it stands for one of several members.
        del headers["Authorization"], headers["Aviary-Ensemble"]
        if b"/keepalive" in line:
            self.server.renewals += 1
            delay = {"slow": 3, "deaf": None}.get(step, 0)
            has_left = select.select([self.connection], [], [], delay)[0]
            if has_left:
                return
        if step.isdigit():
            self.answer(step, "Content-Type: text/html\r\nLocation: /login", "<h1>Back soon</h1>")
        elif step == "first":
            token = line.decode().split()[1].partition("?")[0].rpartition("/")[2]
            place = json.dumps({"token": token, "zxid": "0000000100000001"})
            self.answer(200, "Content-Type: application/json\r\nAviary-Node: 1", place)
        elif step in PROBLEMS:
            status, code = PROBLEMS[step]
            problem = {"code": code, "status": status, "detail": code, "outcome": "not-applied"}
            fields = "Content-Type: application/problem+json\r\nAviary-Node: 1"
            if self.server.steps[-1] in SHORT_RETENTION:
                fields += "\r\nAviary-Key-Retention-Ms: 4000"
            self.answer(status, fields, json.dumps(problem | {"retryable": status != 401}))
        elif step != "dropped":
            del headers["Connection"]
            head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
            self.relay(line + head.encode() + b"Connection: close\r\n\r\n" + body, step)

    def judge_hand_over(self, step, method, target):
        address = self.server
        is_lock = target.startswith("/v1/locks/")
        is_first = is_lock and method == "POST" and address.lock_requests == 1
        if step in EARLY_HAND_OVERS:
            if is_first:
                address.releasing = Thread(target=self.release_early, args=(step,), daemon=True)
                address.releasing.start()
            elif is_lock and step == "emptied":
                # Between the two deletions, the client would get into the queue again.
                address.releasing.join()
            return "lost" if is_first and step == "unheard" else "node"
        if is_first and step == "cut":
            return "cut"
        if not is_lock or method != "GET":
            return "node"
        if address.cut_connection:
            address.cut_connection.close()
        is_honest = step in ("handing", "cut")
        if address.holder:
            if not is_honest:
                self.delete(target.partition("?")[0].replace("/locks/", "/znodes/"))
            self.release()
        if "linearizable" in target:
            address.confirmations += 1
            return "electing" if step == "isolated" and address.confirmations <= 2 else "node"
        return "node" if is_honest else "first"

    def release(self):
        holder, self.server.holder = self.server.holder, None
        self.delete(holder)

    def release_early(self, step):
        entry = self.queued_entry()
        if step == "emptied":
            self.delete(entry)
        self.release()

    def queued_entry(self):
        """Waits until the client is in the queue, and returns the address of its entry."""
        lock = self.server.holder.rpartition("/")[0]

        def queue():
            with contextlib.closing(HTTPConnection("127.0.0.1", self.server.node_port)) as node:
                node.request("GET", lock.replace("/znodes/", "/locks/"))
                return json.load(node.getresponse())["queue"]

        (entry,) = eventually(queue, "the client is in the queue")
        return f"{lock}/{entry['token']}"

    def delete(self, target):
        with contextlib.closing(HTTPConnection("127.0.0.1", self.server.node_port)) as node:
            node.request("DELETE", target)
            assert node.getresponse().status == 204

    def judge_wait(self, text):
        if "wait=1" not in text:
            return "node"
        self.server.refused_waits.append(time.monotonic())
        return "full"

    def judge_token(self, step, authorization):
        if authorization == "Bearer new":
            return "node"
        if step == "rotated":
            self.server.token_file.write_text("new")
        if step == "lagging":
            Timer(2, self.server.token_file.write_text, ["new"]).start()
        return "denied"

    def relay(self, request, step):
        with socket.create_connection(("127.0.0.1", self.server.node_port)) as node:
            node.sendall(request)
            if step == "cut":
                self.server.cut_connection = node.dup()
                self.queued_entry()
                return
            while node in select.select([node, self.connection], [], [])[0] and (
                piece := node.recv(1 << 16)
            ):
                if step in ("node", "slow", "deaf", "brief"):
                    self.wfile.write(piece)
        if step == "asleep":
            self.server.clock.touch()

    def answer(self, status, fields, body):
        head = (
            f"HTTP/1.1 {status} X\r\n{fields}\r\nConnection: close\r\nContent-Length: {len(body)}"
        )
        self.wfile.write(f"{head}\r\n\r\n{body}".encode())
