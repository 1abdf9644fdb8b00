"""A slip is refused before it does harm, and lists and waits tell the whole truth."""

import shutil
import stat
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import children, document, znode
from harness.waiting import eventually

from .support import as_user


def test_no_write_takes_a_trailing_slash(cli, http, top):
    moment = http.put(document(top), {"a": 1}).expect(200).zxid
    (cli.folder / "a.json").write_text("{}")
    for command, *words in [
        ["rm", "-r"],
        ["set", "x"],
        ["create", "-s"],
        ["rollback", "--to", moment, "-y"],
        ["import", "a.json", "--prune"],
        ["apply", "a.json", "-y"],
        ["lock", "--", "true"],
    ]:
        assert "slash" in cli.run(command, f"{top}/", *words, status=64).stderr
    for method, resource in [("PUT", "znodes"), ("DELETE", "znodes"), ("PATCH", "documents")]:
        for slash in ("/", "%2F"):
            http.request(method, f"/v1/{resource}{top}{slash}", b"{}").problem(400, "bad-path")
    operations = [{"op": "set", "path": f"{top}/a/", "text": "2"}]
    http.post("/v1/transactions", {"operations": operations}).problem(400, "bad-path")
    rollback = {"path": f"{top}/", "to": moment, "dryRun": True}
    http.post("/v1/rollbacks", rollback).problem(400, "bad-path")
    assert http.get(document(top) + "/").json == {"a": 1}
    assert cli.run("ls", f"{top}/").stdout == "a\n"


def test_a_lifetime_needs_a_unit(cli, http, top):
    for timeout in (3000, "3000"):
        http.post("/v1/sessions", {"timeout": timeout}).problem(400, "bad-request")
    http.put(znode(top, ttl=5000)).problem(400, "bad-parameter")
    refusal = cli.run("lock", top, "--session-timeout", "3000", "--", "true", status=64)
    assert "unit" in refusal.stderr
    assert cli.run("lock", top, "--wait", "5", "--timeout", "5", "--", "true").stderr == ""
    assert "Aviary-Warning" not in http.get(znode(top, timeout=5000)).expect(200).headers
    (cli.folder / "a.cfg").write_text("dataDir=data\nhistory.retention.time=7\n")
    assert "needs a unit" in cli.run("config", "check", "a.cfg", status=1).stderr


@pytest.mark.parametrize("part", ["value=bar", "file=@/dev/null"])
def test_a_form_is_no_value(node, http, top, part):
    url = f"http://127.0.0.1:{node.seat.http}{znode(top)}"
    answer = subprocess.check_output(["curl", "-sX", "PUT", "-F", part, url], text=True)
    assert '"status":415' in answer and "--data-binary" in answer
    http.get(znode(top)).expect(404)


def test_render_publishes_no_hole_and_no_secret(cli, http, top):
    http.put(document(top), {"password": "a"}).expect(200)
    template, output = cli.folder / "a.mustache", cli.folder / "a.conf"

    def render(text, *words, status=0):
        template.write_text(text)
        cli.run("render", top, template.name, output.name, "--once", *words, status=status)
        return output.read_text(), stat.S_IMODE(output.stat().st_mode)

    assert render("p={{password}}{{#x}}{{.}}{{/x}}") == ("p=a", 0o600)
    assert render("p={{pasword}}", status=66) == ("p=a", 0o600)
    assert render("p={{password}}", "--mode", "644") == ("p=a", 0o644)
    assert render("p={{pasword}}", "--no-strict") == ("p=", 0o644)


def test_a_list_is_whole_or_refused(http, top):
    def count_of_read():
        body = {"operations": [{"op": "children", "path": top}]}
        (result,) = http.post("/v1/reads", body).expect(200).json["results"]
        return len(result["children"]) if result["status"] == 200 else result["code"]

    moment = http.put(document(top), {f"{n:04}": n for n in range(1_500)}).expect(200).zxid
    listed = http.get(children(top, include="data")).expect(200)
    assert (len(listed.json["children"]), listed.json["next"]) == (1_500, None)
    assert count_of_read() == 1_500
    http.put(znode(f"{top}/1499"), "-1").expect(200)
    http.get(children(top, include="data"), If_None_Match=listed.etag).expect(200)
    for part in range(4):
        operations = [{"op": "create", "path": f"{top}/{part}-{n}"} for n in range(4_700)]
        last = http.post("/v1/transactions", {"operations": operations}).expect(200).zxid
    assert len(http.get(children(top, at=moment)).json["children"]) == 1_500
    http.get(children(top)).problem(413, "too-large")
    http.get(children(top, at=last)).problem(413, "too-large")
    assert count_of_read() == "too-large"
    assert http.get(children(top, limit=10)).expect(200).json["next"]


@pytest.mark.parametrize("resource", ["children", "locks", "elections", "acl"])
def test_a_poll_waits_for_a_missing_folder(node, http, root, top, resource):
    target = f"/v1/{resource}{top}"
    assert http.get(target).expect(404).etag == '"0"'
    with ThreadPoolExecutor(1) as pool, as_user(node, "olga") as poller:
        poll = pool.submit(poller.get, f"{target}?wait=15s", If_None_Match='"0"')
        eventually(lambda: top in root.get("/v1/watchers").text, "it waits")
        http.put(znode(top)).expect(201)
        poll.result().expect(200)


def test_a_new_ensemble_has_other_tags(make_ensemble, shell):
    ensemble = make_ensemble(["aviary"])
    member = ensemble[1]
    written = member.http.put(znode("/a"), "old").expect(201)
    targets = [znode("/a"), znode("/a", raw=True), children("/"), "/v1/acl/a"]
    tags = [member.http.get(target).etag for target in targets]
    shell.variables["AVIARY_ENDPOINTS"] = f"127.0.0.1:{member.seat.http}"
    watch = shell.start("aviary", "watch", "/a")
    eventually(lambda: "old" in watch.tail(), "it shows the value")
    watch.pause()
    member.stop()
    shutil.rmtree(member.data)
    member.data.mkdir()
    ensemble.start().wait_ready().wait_announced()
    assert member.http.put(znode("/a"), "new").expect(201).zxid == written.zxid
    watch.resume()
    for target, tag in zip(targets, tags, strict=True):
        current = member.http.get(target, If_None_Match=tag).expect(200).etag
        member.http.get(target, If_None_Match=current).expect(304)
    member.http.put(znode("/a"), "stale", If_Match=written.etag).expect(412)
    eventually(lambda: "new" in watch.tail(), "it shows the new value")
    member.http.put(znode("/a"), "bare", If_Match=f'"{written.zxid}"').expect(200)


def test_a_queue_is_not_mixed(http, top):
    first, second = (http.post("/v1/sessions").expect(201).json["token"] for _ in range(2))
    http.post(f"/v1/locks{top}", Aviary_Session=first).expect(201)
    curator = {"names": "curator"}
    http.post(f"/v1/locks{top}", curator, Aviary_Session=second).problem(409, "mixed-queue")
    assert len(http.get(children(top)).json["children"]) == 1
