"""`exec` with locks and elections inside the subtree that it reads."""

from harness.client import document, znode
from harness.waiting import eventually

SERVER = "echo $MODE >>starts; env >variables; exec sleep 600"


def wait_for_starts(cli, *modes):
    eventually(lambda: cli.text("starts").split() == list(modes), f"the starts {modes}")


def test_taking_and_releasing_a_lock_restarts_nothing(cli, http, top):
    http.put(document(top), {"mode": "a", "migrate": "", "shop": "open"}).expect(200)
    server = cli.start("aviary", "exec", top, "--settle=0", "--", "sh", "-c", SERVER)
    wait_for_starts(cli, "a")
    session = http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json
    for queue in (f"locks{top}", f"locks{top}/migrate", f"elections{top}/shop"):
        http.post(f"/v1/{queue}", {"value": "me"}, Aviary_Session=session["token"]).expect(201)
    assert "__lock__" not in http.get(document(top)).text
    printed = cli.run("get", top, "--format", "env").stdout
    assert "__LOCK__" not in printed and "MIGRATE=" in printed

    http.put(znode(f"{top}/mode"), "b").expect(200)
    wait_for_starts(cli, "a", "b")
    http.delete(f"/v1/sessions/{session['id']}", Aviary_Session=session["token"]).expect(204)
    cli.run("lock", f"{top}/migrate", "--", "true")
    http.put(znode(f"{top}/mode"), "c").expect(200)
    wait_for_starts(cli, "a", "b", "c")
    restarts = [line for line in server.output().splitlines() if "restarting" in line]
    assert [line.endswith("(changed: mode)") for line in restarts] == [True, True]


def test_a_program_under_an_election_in_its_subtree_comes_to_rest(cli, http, top):
    http.put(document(top), {"mode": "a"}).expect(200)
    elect = ("aviary", "elect", f"{top}/leader", "me", "--", "sh", "-c", SERVER)
    server = cli.start("aviary", "exec", top, "--", *elect)
    eventually(lambda: "LEADER=\n" in cli.text("variables"), "it has seen the election's znode")
    http.put(znode(f"{top}/mode"), "b").expect(200)
    eventually(lambda: "MODE=b" in cli.text("variables"), "it has the new value")
    restarts = [line for line in server.output().splitlines() if "restarting" in line]
    assert [line.rpartition("changed: ")[2] for line in restarts] == ["leader)", "mode)"]
