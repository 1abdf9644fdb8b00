"""Long programs with short tokens."""

import subprocess
from types import SimpleNamespace

import pytest
from harness import aviary
from harness.drivers import DRIVERS, command_line
from harness.issuer import issuer as issuer
from harness.issuer import node as node
from harness.waiting import eventually


@pytest.fixture
def programs():
    started = {}
    yield started
    for name, program in started.items():
        program.terminate()
        print(name, program.communicate(timeout=60)[0])


def test_locks_outlive_three_tokens_and_a_killed_leader(node, three, issuer, programs, tmp_path):
    members = three[:3]
    file = tmp_path / "token"

    def hand_out(token):
        (tmp_path / "next").write_text(token)
        (tmp_path / "next").replace(file)
        return token

    shared = aviary.environment() | {"PYTHONPATH": aviary.ROOT / "clients/python"}
    shared["AVIARY_ENDPOINTS"] = ",".join(f"127.0.0.1:{each.port}" for each in members)
    shared |= dict.fromkeys(["AVIARY_CACERT", "NODE_EXTRA_CA_CERTS"], node.folder / "ca.pem")

    def start(name, command):
        source = (
            {"TEST_TOKEN_FUNCTION": file} if "function" in name else {"AVIARY_TOKEN": f"@{file}"}
        )
        programs[name] = subprocess.Popen(
            command, env=shared | source, stdout=subprocess.PIPE, text=True
        )

    # The first token ends with its key, so a slow start cannot outlast it.
    hand_out(issuer.token())
    drivers = DRIVERS | {f"{name}-function": DRIVERS[name] for name in ("python", "javascript")}
    for name, driver in drivers.items():
        start(f"follower-{name}", [*driver, "follow", "/app/color"])
        start(name, [*driver, "hold", f"/app/{name}"])
    start("command", command_line(SimpleNamespace(call="hold", timeout=None), "/app/command"))
    holders = [*drivers, "command"]
    for name in holders:
        eventually(lambda name=name: node.get(f"/v1/znodes/app/{name}-held").expect(200), name, 60)
    entries = [node.run("ls", f"/app/{name}") for name in holders]

    issuer.add_key()
    del issuer.keys[0]
    # Together, the three tokens last longer than a client waits for a new one.
    current = hand_out(issuer.token(seconds=12))
    for turn, seconds in enumerate((12, 12, 3600)):
        if turn == 1:
            (leader,) = (each for each in members if each.get("/v1/node").json["role"] == "leader")
            leader.process.kill()
            members.remove(leader)
        eventually(
            lambda token=current: members[0].get("/v1/whoami", token).json["check"] == "expired",
            "it expires",
            pause=0.2,
        )
        current = hand_out(issuer.token(seconds))

    members[0].run("set", "/app/color", "new")
    assert [programs[f"follower-{name}"].stdout.readline() for name in drivers] == ["ok\n"] * 5
    assert [members[0].run("ls", f"/app/{name}") for name in holders] == entries
    assert [name for name in holders if programs[name].poll() is not None] == []


def test_an_expired_token_leaves_the_cache(node, issuer, tmp_path):
    cache = tmp_path / "cache"

    def status(token):
        options = ("--dir", node.folder, "--cache", cache, "--token", token)
        return aviary.run("exec", "/app", *options, "--once", "--", "true").returncode

    assert status(issuer.token()) == 0
    assert (status(issuer.token(seconds=-1)), cache.exists()) == (77, True)
    assert (status(issuer.token(aud="other")), cache.exists()) == (77, False)
