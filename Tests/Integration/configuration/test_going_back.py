"""Imports, rollbacks and undos mix nothing, and rewind nothing by accident."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import acl, document, tree, znode
from harness.trees import add_job, lines

from .support import as_user, undo


@pytest.mark.parametrize("prune", ["false", "true"])
def test_two_imports_do_not_mix(ensemble, http, top, prune):
    clients = [as_user(member, "olga") for member in ensemble.followers()]
    with ThreadPoolExecutor(2) as pool:
        for number in range(20):
            path = f"{top}/{number}"
            http.put(tree(path, parents=True), lines(a="0", b="0")).expect(200)
            target = tree(path, onConflict="replace", prune=prune)
            bodies = [lines(a="1", b="0"), lines(a="0", b="1")]
            for sent in [pool.submit(clients[n].put, target, bodies[n]) for n in range(2)]:
                sent.result().expect(200)
            assert http.get(document(path)).json in ({"a": 1, "b": 0}, {"a": 0, "b": 1})


@pytest.mark.parametrize("command", ["rollback", "import"])
def test_heartbeats_do_not_defeat_a_large_repair(cli, node, http, top, command):
    for part in range(2):
        http.patch(document(top), {f"k{part}-{n}": n for n in range(9_000)}).expect(200)
    (cli.folder / "old.ndjson").write_text(cli.run("export", top).stdout)
    good = http.put(znode(f"{top}/beat")).zxid
    words = {
        "rollback": ["--to", good, "--except", f"{top}/beat", "-y"],
        "import": ["old.ndjson", "--on-conflict", "replace"],
    }[command]
    http.put(znode(f"{top}/k0-0"), "-1").expect(200)
    session = http.post("/v1/sessions", {"timeout": "1m"}).expect(201).json["token"]
    is_done = threading.Event()

    def beat():
        with as_user(node, "olga") as own:
            while not is_done.is_set():
                own.put(znode(f"{top}/beat"), "x").expect(200)
                own.put(znode(f"{top}/me", mode="ephemeral"), Aviary_Session=session).expect(201)
                own.delete(znode(f"{top}/me")).expect(204)

    with ThreadPoolExecutor(1) as pool:
        beating = pool.submit(beat)
        try:
            cli.run(command, top, *words)
        finally:
            is_done.set()
        beating.result()
    assert http.get(znode(f"{top}/k0-0")).json["text"] == "0"


@pytest.mark.parametrize("way", ["undo", "rollback", "in steps"])
def test_a_restored_queue_uses_no_number_again(cli, http, top, way):
    queue = f"{top}/t/q"
    http.delete(znode(add_job(http, queue))).expect(204)
    moment = http.put(znode(f"{top}/t/note")).zxid
    for _ in range(2):
        http.delete(znode(add_job(http, queue))).expect(204)
    removal = http.delete(znode(f"{top}/t", recursive=True)).expect(204).zxid
    # A producer has created the queue again, and has used more numbers.
    for _ in range(5):
        add_job(http, queue)
    http.delete(znode(f"{top}/t", recursive=True)).expect(204)
    if way == "undo":
        assert "counter" not in cli.run("undo", removal, "-y").stdout
    else:
        steps = ["--in-steps"] * (way == "in steps")
        assert "Created 3," in cli.run("rollback", top, "--to", moment, "-y", *steps).stdout
    assert http.get(document(f"{top}/t")).json == {"note": "", "q": {}}
    assert add_job(http, queue) == f"{queue}/j-0000000005"


@pytest.mark.parametrize("mode", ["persistent", "container"])
def test_a_queue_that_exists_again_uses_no_number_again(cli, http, top, mode):
    queue = f"{top}/q"
    http.delete(znode(add_job(http, queue))).expect(204)
    moment = http.put(znode(f"{top}/note")).zxid
    http.delete(znode(top, recursive=True)).expect(204)
    http.put(znode(queue, parents=True, mode=mode)).expect(201)
    used = 3 * (mode == "container")
    for _ in range(used):
        add_job(http, queue)
    cli.run("rollback", queue if used else top, "--to", moment, "-y", "--force")
    assert add_job(http, queue) == f"{queue}/j-{max(1, used):010}"


def test_a_former_folder_returns_as_an_empty_text(http, top):
    for content in ({"k": {"x": 1}}, {"k": ""}):
        http.patch(document(top), content).expect(200)
    undo(http, http.delete(znode(top, recursive=True)).expect(204)).expect(200)
    assert http.get(document(top)).json == {"k": ""}


def test_the_undo_of_an_undo_keeps_the_counter(http, top):
    http.delete(znode(add_job(http, top))).expect(204)
    write = http.delete(znode(top)).expect(204)
    for _ in range(3):
        write = undo(http, write).expect(200)
    assert add_job(http, top) == f"{top}/j-0000000001"


@pytest.fixture
def used(cli, http, top):
    """The moment before a counter and a queue were used, and a setting was spoilt."""
    job = add_job(http, f"{top}/jobs")
    moment = http.patch(document(top), {"counter": 0, "color": "blue"}).expect(200).zxid
    (cli.folder / "old.ndjson").write_text(cli.run("export", top).stdout)
    (cli.folder / "old.json").write_text(http.get(document(top)).text)
    http.put(znode(f"{top}/counter", version=0), "1").expect(200)
    http.delete(znode(job)).expect(204)
    add_job(http, f"{top}/jobs")
    http.put(znode(f"{top}/color"), "red").expect(200)
    return moment


@pytest.mark.parametrize("command", ["rollback", "import"])
def test_a_script_rewinds_nothing_that_is_in_use(cli, http, top, used, command):
    words = {
        "rollback": ["rollback", top, "--to", used, "-y"],
        "import": ["import", top, "old.ndjson", "--on-conflict", "replace", "--prune"],
    }[command]
    before = http.get(document(top)).json
    refusal = cli.run(*words, status=65).stderr
    assert f"{top}/counter" in refusal and f"{top}/jobs" in refusal
    cli.run(*words, "--except", f"{top}/counter", status=65)
    spared = ["--except", f"{top}/counter", "--except", f"{top}/jobs"]
    cli.run(*words, *spared, "--except", f"{top}/colour", status=64)
    assert http.get(document(top)).json == before
    cli.run(*words, *spared)
    assert http.get(document(top)).json == before | {"color": "blue"}


def test_what_is_in_use_is_rewound_on_request(cli, http, top, used):
    assert f"{top}/jobs" in cli.run("apply", top, "old.json", "--prune", "-y", status=65).stderr
    assert f"{top}/counter" in cli.run("apply", top, "old.json", "-y", status=65).stderr
    cli.run("rollback", f"{top}/counter", "--to", used, "-y", status=65)
    cli.run("rollback", f"{top}/counter", "--to", used, "-y", "--force")
    assert http.get(znode(f"{top}/counter")).json["text"] == "0"
    target, body = tree(top, onConflict="replace", prune=True), cli.text("old.ndjson")
    assert f"{top}/jobs" in http.put(target, body).problem(409, "in-use")["paths"]
    http.put(target, body, If_Match="*").expect(200)
    assert list(http.get(document(top)).json["jobs"]) == ["j-0000000000"]


def test_repeated_deployments_do_not_look_like_a_counter(http, top):
    for number in range(15):
        body = lines(image=f"web:1.{number}", build=str(number))
        http.put(tree(top, onConflict="replace"), body).expect(200)


def test_every_write_obeys_the_fence(cli, http, root, top):
    moment = http.put(document(f"{top}/app"), {"a": 1}).expect(200).zxid
    (cli.folder / "old.ndjson").write_text(cli.run("export", f"{top}/app").stdout)
    http.put(znode(f"{top}/app/a"), "2").expect(200)
    commands = [
        ["import", f"{top}/app", "old.ndjson", "--on-conflict", "replace"],
        ["rollback", f"{top}/app", "--to", moment, "-y"],
    ]
    fence = cli.run("lock", f"{top}/lock", "--", "printenv", "AVIARY_FENCE").stdout.strip()
    cli.variables["AVIARY_FENCE"] = fence
    for words in commands:
        assert "fence-lost" in cli.run(*words, status=76).stderr
    entries = [{"scheme": "world", "id": "anyone", "perms": ["read", "admin"]}]
    http.put(acl(f"{top}/app"), entries, Aviary_Fence=fence).problem(412, "fence-lost")
    root.put(f"/v1/quotas{top}", {"maxZnodes": 1}, Aviary_Fence=fence).problem(412, "fence-lost")
    del cli.variables["AVIARY_FENCE"]
    for words in commands:
        http.put(znode(f"{top}/app/a"), "2").expect(200)
        cli.run("lock", f"{top}/lock", "--", "aviary", *words)
        assert http.get(znode(f"{top}/app/a")).json["text"] == "1"
    session = http.post("/v1/sessions").expect(201).json["token"]
    entry = http.post(f"/v1/locks{top}/lock", Aviary_Session=session).expect(201).json["token"]
    http.put(acl(f"{top}/app"), entries, Aviary_Fence=f"{top}/lock;{entry}").expect(200)
