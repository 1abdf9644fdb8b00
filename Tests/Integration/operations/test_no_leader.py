"""Without a leader, a command says so, and names `--local` exactly if that helps."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.waiting import eventually


@pytest.mark.long
def test_commands_name_the_missing_leader(three, tmp_path):
    a, b, c, _ = three
    b.process.kill()
    c.process.kill()
    eventually(lambda: a.get("/readyz").status == 503, "the node has lost its leader")
    local = [
        ("snapshot", tmp_path / "backup"),
        ("export",),
        ("du",),
        ("find", "/"),
        ("get", "/kept"),
    ]
    others = [("invite",), ("events", "/"), ("watch", "/kept"), ("quota", "/kept")]
    others += [("quota", "/kept", "--max-znodes", "5")]
    commands = local + others
    with ThreadPoolExecutor(len(commands)) as pool:
        results = list(pool.map(lambda words: a.attempt(*words, "--timeout", "2s"), commands))
    for words, ended in zip(commands, results, strict=True):
        assert ended.returncode == 69, ended
        assert ended.stderr.startswith("aviary: no leader"), ended
        assert ("--local" in ended.stderr) == (words in local), ended
    for words in local:
        a.run(*words, "--local")


def test_a_client_without_a_leader_is_told_so(make_ensemble):
    ensemble = make_ensemble()
    ensemble[2].kill()
    ensemble[3].kill()
    eventually(lambda: ensemble[1].role() == "looking", "the leader is gone")
    options = ("-e", f"127.0.0.1:{ensemble[1].seat.http}", "--timeout", "500ms")
    write, read = aviary.run("set", "/a", "x", *options), aviary.run("get", "/a", *options)
    for ended in (write, read):
        assert ended.returncode == 69 and "no leader, nothing was changed" in ended.stderr
    assert "--local" in read.stderr
