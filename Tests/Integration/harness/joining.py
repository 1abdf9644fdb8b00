"""Members that come to a running ensemble, and clients that notice any harm."""

import http.client
import itertools
import random
import threading
import time

from . import aviary
from .aviary import AviaryMember
from .client import znode
from .ensemble import Seat
from .waiting import eventually

CHANGEABLE = {"reconfigEnabled": "true"}
MEMBERS = "/v1/cluster/members"


def newcomer(ensemble, number, settings=None):
    """A node without lines `server.N`. It does not run, and the others do not know it."""
    folder = ensemble.folder / f"{number}-joined-{len(list(ensemble.folder.iterdir()))}"
    ensemble.members[number] = AviaryMember(Seat.take(number), folder, [], settings or {})
    return ensemble[number]


def join_arguments(member, through, host="127.0.0.1"):
    scheme = "https" if getattr(through, "tls", None) else "http"
    return [
        *("join", f"{scheme}://127.0.0.1:{through.seat.http}", "--config", str(member.config)),
        *("--address", f"{host}:{member.seat.quorum}:{member.seat.election}"),
    ]


def join(member, through, *options, host="127.0.0.1"):
    """Runs `aviary join`, and waits until it is done. Later starts run `aviary serve`."""
    serve = member.process.command
    member.process.command = [serve[0], *join_arguments(member, through, host), *map(str, options)]
    member.start()
    member.process.command = serve
    member.wait_ready()
    if "--observer" not in options:
        eventually(lambda: "has joined as voter" in member.process.output(), "it is a voter")
    return member


def roles(member):
    """The role of each member, as a quorum knows it."""
    with member.client() as client:
        listed = client.get(f"{MEMBERS}?consistency=linearizable").expect(200).json["members"]
    return {server["id"]: server["role"] for server in listed}


def voters(member):
    return {number for number, role in roles(member).items() if role == "participant"}


def members_command(through, *arguments):
    """Runs `aviary members`, and returns its output."""
    ended = aviary.run("members", *map(str, arguments), "-e", f"127.0.0.1:{through.seat.http}")
    assert ended.returncode == 0, ended.stderr
    return ended.stdout


class StrictLoad:
    """Clients with a session and an ephemeral each. They write, read and renew their sessions.

    A context. Each request goes to a random one of `members`, which the test may change. It must
    succeed within `attempts` attempts, each at another node.
    """

    def __init__(self, members, attempts, count=4):
        self.members = list(members)
        self.written = [0] * count
        self.repeated = 0
        self._attempts, self._failures = attempts, []
        self._stop = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(n,)) for n in range(count)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        self.progress()
        return self

    def __exit__(self, *_):
        self._stop.set()
        for thread in self._threads:
            thread.join()
        assert not self._failures, self._failures

    def progress(self):
        """Waits until every client has written some more."""
        wanted = [count + 10 for count in self.written]
        eventually(
            lambda: self._failures or all(a >= b for a, b in zip(self.written, wanted)),
            "all clients write",
        )
        assert not self._failures, self._failures

    def leave(self, member):
        """Sends nothing more to a member, as a load balancer does before the member stops."""
        self.members = [other for other in self.members if other is not member]
        self.progress()

    def check(self, member):
        """Each write was applied exactly once."""
        for number, count in enumerate(self.written):
            target = znode(f"/strict/{number}", consistency="linearizable")
            assert member.http.get(target).expect(200).json["stat"]["numChildren"] == count

    def _run(self, number):
        try:
            self._work(number)
        except (AssertionError, OSError, http.client.HTTPException) as failure:
            self._failures.append(failure)

    def _work(self, number):
        self._ask("PUT", znode(f"/strict/{number}", parents=True))
        session = self._ask("POST", "/v1/sessions", '{"timeout":"8s"}').json
        own = {"Aviary-Session": session["token"]}
        self._ask("PUT", znode(f"/strict/alive-{number}", mode="ephemeral"), headers=own)
        for turn in itertools.count():
            if self._stop.is_set():
                return
            key = {"Idempotency-Key": f"{number}-{turn}"}
            self._ask("POST", znode(f"/strict/{number}", name="n-", sequential=True), headers=key)
            self.written[number] += 1
            self._ask("POST", f"/v1/sessions/{session['id']}/keepalive", headers=own)
            self._ask("GET", znode(f"/strict/alive-{number}", consistency="linearizable"))
            time.sleep(0.002)

    def _ask(self, method, target, body=None, headers=None):
        members = self.members
        members = random.sample(members, len(members))
        for member in members[: self._attempts - 1]:
            try:
                with member.client(timeout=15) as client:
                    answer = client.request(method, target, body, headers or {})
                if answer.status < 500:
                    return answer.expect(200, 201, 204)
            except (OSError, http.client.HTTPException):
                pass
            self.repeated += 1
        with members[-1].client(timeout=15) as client:
            return client.request(method, target, body, headers or {}).expect(200, 201, 204)
