"""The node keeps the types of a document's keys, for every write over HTTP."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.client import document, znode
from harness.managed import refused, succeeded
from harness.single import running as running

CONTENT = {"beta": True, "pin": "abcd", "version": 1.9, "db": {"port": 1}}


@pytest.fixture
def top(running, request):
    path = f"/{abs(hash(request.node.name))}"
    running.http.put(document(path), CONTENT).expect(200)
    return path


@pytest.mark.parametrize(
    ("key", "text", "cause"),
    [
        ("beta", "False", "true or false"),
        ("version", "1.10", "shortest form"),
        ("version", "2.50\n", "shortest form"),
        ("db", "x", "folder of a document"),
        ("pin/y", "2", "key below it"),
    ],
)
def test_every_plain_write_names_the_cause(running, top, key, text, cause):
    http, path = running.http, f"{top}/{key}"
    operations = {"operations": [{"op": "put", "path": path, "text": text}]}
    for answer in (http.put(znode(path), text), http.post("/v1/transactions", operations)):
        assert answer.expect(409).json["code"] == "would-retype"
        assert cause in answer.json["detail"]
    assert "--retype" in refused(running.command("set", path, text))
    assert http.get(document(top)).json == CONTENT
    http.put(znode(path) + "?retype=maybe", text).expect(400)
    http.post("/v1/transactions?retype", operations).expect(200)
    assert http.get(document(top)).json != CONTENT


def test_a_note_does_not_show_in_the_answer_to_a_write(running, top):
    http, key = running.http, {"Idempotency_Key": f"pin{top[1:]}"}
    first, again = (http.put(znode(f"{top}/pin"), "1234", **key).expect(200) for _ in range(2))
    assert first.json == again.json and first.json["path"] == f"{top}/pin"
    operations = [{"op": "put", "path": f"{top}/db/{name}", "text": "1.10"} for name in "ab"]
    results = http.post("/v1/transactions", {"operations": operations}).expect(200).json["results"]
    assert [result["path"] for result in results] == [f"{top}/db/a", f"{top}/db/b"]
    assert http.get(document(top)).json["db"] == {"a": "1.10", "b": "1.10", "port": 1}


def test_writers_of_one_folder_lose_no_type(running, top):
    def write(number):
        with running.client() as http:
            http.put(znode(f"{top}/db/k{number}"), f"{number}.10").expect(201)

    with ThreadPoolExecutor(40) as pool:
        list(pool.map(write, range(80)))
    wanted = {f"k{number}": f"{number}.10" for number in range(80)}
    assert running.http.get(document(top)).json["db"] == wanted | {"port": 1}


def test_the_note_of_a_busy_folder_stays_small(running, top):
    for number in range(100):
        running.http.put(znode(f"{top}/db/k{number}"), "1.10").expect(201)
        running.http.delete(znode(f"{top}/db/k{number}")).expect(204)
    assert running.http.get(znode(f"{top}/db")).json["text"].count("string") < 70


def test_a_folder_that_takes_no_note_refuses_the_text(running, top):
    http = running.http
    http.patch(document(top), {"db": {"user": "ann"}, "own": {".": "x", "k": "a"}}).expect(200)
    acl = [{"scheme": "world", "id": "anyone", "perms": ["read"]}]
    http.put(f"/v1/acl{top}/db", acl).expect(200)
    for key in ("db/user", "own/k"):
        assert "note" in http.put(znode(f"{top}/{key}"), "12").expect(409).json["detail"]
        http.put(znode(f"{top}/{key}"), "other").expect(200)


def test_jobs_and_ephemerals_keep_their_bytes(running, top):
    http = running.http
    job = http.post(f"{znode(f'{top}/db')}?name=job-&sequential=true", "1\n").expect(201)
    assert http.get(znode(job.json["path"], raw=True)).text == "1\n"
    http.put(znode(job.json["path"]), "17").expect(200)
    http.put(znode(job.json["path"]), "done").expect(200)
    session = http.post("/v1/sessions").expect(201).json["token"]
    for text in ("true\n", "gone"):
        http.put(f"{znode(f'{top}/db/me')}?mode=ephemeral", text, Aviary_Session=session)
        assert http.get(znode(f"{top}/db/me", raw=True)).text == text


@pytest.mark.parametrize(("line", "value"), [('version="1.9"', "1.9"), ("beta='true'", "true")])
def test_quotes_in_a_file_of_variables_make_a_string(running, top, tmp_path, line, value):
    source = tmp_path / "a.env"
    source.write_text(line)
    assert "--retype" in refused(running.command("apply", top, source, "-y"))
    succeeded(running.command("apply", top, source, "-y", "--retype"))
    assert running.http.get(document(top)).json[line.split("=")[0]] == value


@pytest.mark.parametrize("folder", ["", "/db"])
def test_a_note_is_no_value(running, top, folder):
    http, path = running.http, top + folder
    http.put(znode(f"{top}/db/rev"), "1e5").expect(201)
    raw = http.get(znode(path, raw=True))
    assert (raw.body, raw.headers["Aviary-Stat-Data-Length"]) == (b"", "0")
    assert http.get(znode(path)).json["note"] is True
    assert running.command("get", path, "--raw").stdout == ""
    (listed,) = http.get(f"/v1/children{top}?include=data&prefix=db").json["children"]
    assert listed["note"] is True
    assert "/note" not in running.command("ls", top, "--values").stdout
    http.put(znode(path), raw.body).expect(200)
    assert http.get(document(top)).json["db"]["rev"] == "1e5"


@pytest.mark.parametrize("text", ['[\n  "a",\n  1.10\n]', '["a",\r\n1.10]'])
def test_a_list_is_one_line(running, top, tmp_path, text):
    running.http.put(document(f"{top}/db"), f'{{"port":1,"hosts":{text}}}').expect(200)
    (tmp_path / "t").write_text("a={{json(hosts)}};{{hosts}}")
    for arguments in (
        ("get", f"{top}/db", "-r", "--json"),
        ("get", f"{top}/db", "--format", "env"),
        ("exec", f"{top}/db", "--once", "--", "printenv", "HOSTS"),
        ("render", f"{top}/db", tmp_path / "t", "-", "--once"),
    ):
        printed = running.command(*arguments)
        assert '["a",1.10]' in printed.stdout, printed


@pytest.mark.parametrize("stays", [[], ["config"]])
def test_an_export_has_the_counter(running, top, stays):
    http, jobs = running.http, f"{top}-plain/jobs"
    http.put(f"{znode(jobs)}?parents=true").expect(201)
    for _ in range(3):
        job = http.post(f"{znode(jobs)}?name=j&sequential=true").expect(201).json["path"]
        http.delete(znode(job)).expect(204)
    for name in stays:
        http.put(znode(f"{jobs}/{name}")).expect(201)
    lines = http.get(f"/v1/tree{top}-plain").expect(200).text
    assert json.loads(lines.splitlines()[1])["counter"] == 3 + len(stays)
    http.put(f"/v1/tree{top}-copy", lines).expect(200)
    assert http.get(document(f"{top}-copy")).json == {"jobs": dict.fromkeys(stays, "")}
    job = http.post(f"{znode(f'{top}-copy/jobs')}?name=j&sequential=true").json["path"]
    assert int(job[-10:]) >= 3 + len(stays)
    http.put(f"/v1/tree{top}-bad", '{"path":"/","counter":-1}').expect(400)


@pytest.mark.parametrize("command", ["cp", "mv"])
def test_a_copy_names_the_acl_that_stops_it(running, top, command):
    acl = [{"scheme": "world", "id": "anyone", "perms": ["read", "delete"]}]
    running.http.put(f"/v1/acl{top}/db", acl).expect(200)
    message = refused(running.command(command, f"{top}/db", f"{top}/other"))
    assert f"{top}/db" in message and "same ACL" in message and "aviary export" in message


@pytest.mark.parametrize("text", ["db/port", "B/po", "/db/", "d*/*t"])
def test_find_takes_a_path(running, top, text):
    running.http.put(znode(f"{top}/port"), "1").expect(201)
    assert running.command("find", top, text).stdout == f"{top}/db/port\n"


@pytest.mark.parametrize(("key", "name"), [("env", "ENV"), ("path", "PATH")])
def test_no_program_starts_without_a_variable(running, top, key, name):
    running.http.patch(document(top), {key: "/usr/bin"}).expect(200)
    program = ("--once", "--", "/usr/bin/printenv")
    for arguments in (("exec", top, *program), ("get", top, "--format", "env")):
        ended = running.command(*arguments)
        assert (ended.returncode, ended.stdout) == (65, "")
        assert f"--allow {name}" in ended.stderr and "--prefix" in ended.stderr
    assert (
        f"\n{name}=/usr/bin"
        in "\n" + running.command("exec", top, "--allow", name, *program).stdout
    )
    assert f"A_{name}=" in running.command("exec", top, "--prefix", "A_", *program).stdout


@pytest.mark.parametrize(("second", "status"), [("", 200), ("x", 409)])
def test_a_second_write_of_a_folder_keeps_its_note(running, top, second, status):
    running.http.put(znode(f"{top}/pin"), "1234").expect(200)
    operations = [{"op": "set", "path": top, "text": text} for text in ("", second)]
    running.http.post("/v1/transactions", {"operations": operations}).expect(status)
    assert running.http.get(document(top)).json["pin"] == "1234"


def test_many_writes_of_a_large_note_are_refused(running, top):
    running.http.patch(document(top), {"db": {f"k{n}": "1" for n in range(3_000)}}).expect(200)
    operations = [{"op": "set", "path": f"{top}/db", "text": ""}] * 1_000
    running.http.post("/v1/transactions", {"operations": operations}).expect(413)


def test_a_folder_stays_one_when_its_note_ends_with_its_last_key(running, top):
    running.http.patch(document(top), {"f": {"pin": "1234"}}).expect(200)
    pin = f"{top}/f/pin"
    operations = [{"op": "put", "path": pin, "text": "1"}, {"op": "delete", "path": pin}]
    running.http.post("/v1/transactions?retype", {"operations": operations}).expect(200)
    assert running.http.get(document(top)).json["f"] == {}


def test_a_counter_gives_way_to_a_full_quota(running, top):
    http, other = running.http, f"{top}-limited"
    http.put(znode(other)).expect(201)
    http.put(f"/v1/quotas{other}", {"maxZnodes": 3}).expect(200, 201)
    http.put(f"/v1/tree{other}", '{"path":"/"}\n{"path":"/a"}\n{"path":"/q","counter":5}').expect(
        200
    )
    http.delete(znode(f"{other}/q")).expect(204)
    http.delete(znode(f"{top}/db/port")).expect(204)
    http.post("/v1/copies", {"from": f"{top}/db", "to": f"{other}/db"}).expect(200)
