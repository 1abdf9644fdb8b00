"""A managed ensemble grows old, and its clocks go wrong."""

import json
import ssl
import time

import pytest
from harness import aviary
from harness.access import bearer
from harness.client import Client, znode
from harness.clock import Clock
from harness.managed import commands_in, refused, succeeded
from harness.recommended import RecommendedEnsemble
from harness.waiting import eventually

HOUR = 3_600_000
DAY = 24 * HOUR


class AgingEnsemble(RecommendedEnsemble):
    def __init__(self, members, folder, library):
        super().__init__(members, folder / "alice")
        self.clocks = {node: Clock(node.folder.with_suffix(".clock"), library) for node in members}
        self.clocks["alice"] = Clock(folder / "alice.clock", library)
        self.login_variables |= self.clocks["alice"].variables
        self.ahead = 0
        self.found(lambda node: node.process._env.update(self.clocks[node].variables))

    def go_to(self, day):
        self.ahead = day * DAY
        for clock in self.clocks.values():
            clock.set_ahead(self.ahead)

    def now(self):
        return int(time.time() * 1000) + self.ahead

    def ask(self, node, method, target, body=None, token=None):
        """This process keeps the real date, so it cannot check renewed certificates."""
        context = ssl.create_default_context()
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        with Client(node.port, headers=bearer(token or self.token), tls=context) as client:
            return client.request(method, target, body)

    def leader(self):
        number = self.ask(self.members[0], "GET", "/v1/cluster").json["leader"]
        return next(node for node in self.members if node.number == number)

    def add_token(self, name):
        made = self.run("access", "add", name, "read", "--expires", "90d", "--json")
        return json.loads(made)["token"]

    def wait_for_status(self, text):
        def look():
            output = self.attempt("status").stdout
            return text in output and output

        return eventually(look, text, pause=0.3)


@pytest.fixture
def aging(nodes, tmp_path, faults):
    return AgingEnsemble(nodes[:3], tmp_path, faults)


def write_around_a_fast_clock(aging):
    """Returns a time at which /shop has the colour `good`."""
    aging.run("set", "/shop/color", "old")
    clock = aging.clocks[aging.leader()]
    clock.set_ahead(aging.ahead + 2 * HOUR)
    aging.run("set", "/elsewhere", "x")
    clock.set_ahead(aging.ahead)
    aging.run("set", "/shop/color", "good")
    aging.run("set", "/shop/db", "kept")
    moment = aging.now()
    aging.run("set", "/shop/color", "bad")
    return moment


def test_a_rollback_after_a_fast_clock_is_right_or_names_the_zxids(aging):
    moment = write_around_a_fast_clock(aging)
    aging.run("rollback", "/shop", "--to", moment, "-y")
    assert [aging.run("get", f"/shop/{key}") for key in ("color", "db")] == ["good", "kept"]
    aging.go_to(1)
    assert "any state from" in refused(aging.attempt("rollback", "/shop", "--to", moment, "-y"))
    problem = aging.ask(aging.leader(), "GET", znode("/shop/color", at=moment)).expect(409).json
    ends = [aging.run("get", "/shop/color", "--at", problem[end]) for end in ("earliest", "latest")]
    assert ends == ["old", "good"]


def test_a_fast_member_ends_no_token_for_good(aging):
    token = aging.add_token("web")
    node = next(each for each in aging.members if each is not aging.leader())
    aging.clocks[node].set_ahead(730 * DAY)
    eventually(lambda: aging.ask(node, "GET", znode("/"), token=token).status == 401, "it ends")
    aging.ask(node, "POST", "/v1/access", '{"name":"new","rights":["read"]}').expect(201)
    aging.clocks[node].set_ahead(0)
    eventually(lambda: aging.ask(node, "GET", znode("/"), token=token).status == 200, "it is back")
    node.wait_until_current()


def test_only_administrators_learn_which_token_ends(aging):
    token = aging.add_token("shop-front")
    aging.add_token("unused")
    assert "expires" in aging.run("whoami", "--token", token)
    assert aging.run("access", "list").count("alice") == 3
    aging.go_to(85)
    node = aging.members[2]
    aging.ask(node, "GET", znode("/"), token=token).expect(200)
    assert "unused" not in aging.wait_for_status("shop-front is in use, and expires within 5 days")
    for target in ("/v1/cluster", "/v1/node", "/v1/cluster/timeline", "/metrics"):
        assert "shop-front" not in aging.ask(node, "GET", target, token=token).expect(200).text
    metric = 'aviary_findings{kind="token-expires"} 1'
    eventually(lambda: metric in aging.ask(node, "GET", "/metrics").text, "the alert can fire")
    aging.go_to(91)
    eventually(lambda: aging.ask(node, "GET", znode("/"), token=token).status == 401, "it ends")
    status = aging.wait_for_status("shop-front has expired")
    aging.run(*next(each for each in commands_in(status) if "--replace" in each).split()[1:])
    eventually(lambda: "shop-front" not in aging.attempt("status").stdout, "the notice ends")


def test_init_survives_a_fast_clock_and_refuses_an_unset_one(nodes, tmp_path, faults):
    node = nodes[0]
    clock = Clock(tmp_path / "clock", faults)
    words = ("init", *node.place, "--dir", node.folder)
    clock.set_ahead(DAY - int(time.time() * 1000))
    assert "Set the clock" in refused(aviary.run(*words, env=clock.variables))
    clock.set_ahead(9 * HOUR)
    succeeded(aviary.run(*words, env=clock.variables))
    node.start().run("set", "/a", "1")
    clock.set_ahead(-DAY)
    ended = aviary.run("get", "/a", "--dir", node.folder, env=clock.variables)
    assert "Check the clocks" in refused(ended)


def test_a_login_learns_a_new_member_in_silence(recommended, nodes):
    assert recommended.attempt("status").stderr == ""
    assert recommended.attempt("history").stderr == ""
    nodes[3].join(nodes[0])
    eventually(lambda: f":{nodes[3].port}" in recommended.run("whoami"), "the member is known")
    assert recommended.attempt("status").stderr == ""
    assert "alice" in recommended.run("whoami")


@pytest.mark.long
def test_400_days(aging):
    aging.run("set", "/app/db/pool", "4")
    first = json.loads(aging.run("set", "/app/db/pool", "5", "-m", "more load", "--json"))["zxid"]
    token = aging.add_token("web")
    for day in (*range(21, 400, 21), 400):
        aging.go_to(day)
        aging.run("set", "/app/day", day)
        for number in range(20):
            node = aging.members[number % 3]
            aging.ask(node, "PUT", znode("/neighbour"), b"x" * (256 << 10)).expect(200, 201)
        # A node removes old files after a snapshot.
        for node in aging.members:
            eventually(lambda n=node: aging.ask(n, "POST", "/v1/snapshots").expect(201), "it saves")
        read = aging.attempt("get", "/app/day", "--token", token)
        assert read.returncode == (0 if day < 90 else 77)
        if day < 81:
            assert "The token" not in aging.attempt("status").stdout
        else:
            aging.wait_for_status("expires within 6 days" if day < 90 else "web has expired")
        if day == 210:
            aging.run("rollback", "/shop", "--to", write_around_a_fast_clock(aging), "-y")
            assert aging.run("get", "/shop/color") == "good"
    assert "more load" in aging.run("history", "/app")
    aging.run("undo", first, "-y")
    assert aging.run("get", "/app/db/pool") == "4"
