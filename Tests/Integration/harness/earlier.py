"""Data directories as an earlier version has left them, and what they must still say.

`python -m harness.earlier VERSION EXECUTABLE`, in the folder above, makes `earlier/VERSION.tar.gz`:
the data of the three members of an ensemble, all killed at once, and what was read of it before.
"""

import base64
import json
import sys
import tarfile
import tempfile
from pathlib import Path

from . import aviary
from .access import admin_token, bearer
from .client import acl, children, znode
from .ensemble import Ensemble

FOLDER = Path(__file__).parents[1] / "earlier"

# A snapshot after a few transactions, and files without much empty room.
SETTINGS = {"preAllocSize": 1, "disk.reserve": 0, "snapCount": 40}

TOP = "/all"
EPHEMERAL = f"{TOP}/ephemeral"
DOCUMENT = "/v1/documents/document"
LARGE, LARGE_VALUE, LARGE_SETTINGS = "/large", b"x" * (3 << 20), {"jute.maxbuffer": 4 << 20}
SOMEBODY = "Basic " + base64.b64encode(b"somebody:secret").decode()


def runs(member, executable):
    """From its next start on, a member runs this."""
    member.process.command[0] = str(executable)


def version_of(executable):
    """Such as (0, 5, 0)."""
    return tuple(map(int, aviary.run("--version", executable=executable).stdout.split(".")))


def fill(ensemble):
    """One of everything that a folder can hold. Returns the session, which is left open."""
    http = ensemble.leader().http
    session = http.post("/v1/sessions", {"timeout": "40s"}).expect(201).json
    http.put(znode(TOP)).expect(201)
    for number in range(50):
        http.put(znode(f"{TOP}/changed"), f"{number}").expect(200, 201)
    http.put(znode(f"{TOP}/binary"), b"\0\xff").expect(201)
    http.put(znode(EPHEMERAL, mode="ephemeral"), "x", Aviary_Session=session["token"]).expect(201)
    http.put(znode(f"{TOP}/container", mode="container")).expect(201)
    http.put(znode(f"{TOP}/container/child"), "keeps it").expect(201)
    http.put(znode(f"{TOP}/ttl", mode="persistent-with-ttl", ttl="9000d"), "for long").expect(201)
    for _ in range(3):
        http.post(znode(TOP, name="number-", sequential=True)).expect(201)
    http.put(znode(f"{TOP}/Grüße ☃/a b", parents=True), "names").expect(201)
    http.put(znode(f"{TOP}/gone")).expect(201)
    http.delete(znode(f"{TOP}/gone")).expect(204)
    operations = [
        {"op": "create", "path": f"{TOP}/together", "text": "1"},
        {"op": "set", "path": f"{TOP}/together", "text": "2"},
        {"op": "create", "path": f"{TOP}/together/child"},
    ]
    http.post("/v1/transactions", {"operations": operations}).expect(200)
    http.put(znode(f"{TOP}/guarded"), "by a list").expect(201)
    entries = [
        {"scheme": "world", "id": "anyone", "perms": ["read"]},
        {"scheme": "auth", "id": "", "perms": ["read", "write", "admin"]},
    ]
    http.put(acl(f"{TOP}/guarded"), entries, Authorization=SOMEBODY).expect(200)
    return session


def read(http):
    """All that a member says of these znodes, by target."""
    answers, waiting = {}, [TOP]
    while waiting:
        path = waiting.pop()
        for target in (znode(path), acl(path), children(path)):
            answers[target] = http.get(target).expect(200).json
        waiting += [f"{path}/{name}" for name in answers[children(path)]["children"]]
    return answers


def read_history_and_quota(http):
    """Sets a quota, and reads what a folder holds besides znodes, by target."""
    quota, history = f"/v1/quotas{TOP}/together", f"/v1/history?path={TOP}&scope=subtree"
    http.put(quota, {"maxZnodes": 7}).expect(200)
    created = http.get(znode(f"{TOP}/changed")).json["stat"]["czxid"]
    targets = [quota, history, znode(f"{TOP}/changed", at=created), children(TOP, at=created)]
    return {target: http.get(target).expect(200).json for target in targets}


def write_with_author(member):
    """Writes a large record and a document. Returns the document's states, and answers by target."""
    http, author = member.http, bearer(admin_token(member))
    http.put(znode(LARGE), LARGE_VALUE, **author).expect(201)
    before = {"db": {".": "own", "host": "a", "pool": "twenty"}, "key": {"/base64": "/w=="}}
    http.put(DOCUMENT, before, **author).expect(200)
    changes = json.dumps({"db": {"host": None, "pool": 30}, "list": [1, 2]})
    patch = http.patch(DOCUMENT, changes, Aviary_Message="a larger pool", **author).expect(200).zxid
    history = "/v1/history?path=/document&scope=subtree"
    texts = f"{DOCUMENT}?values=text"
    answers = {target: http.get(target).expect(200).json for target in (texts, history)}
    assert {line["author"] for line in answers[history]["transactions"]} == {"admin-token"}
    assert "a larger pool" in [line.get("message") for line in answers[history]["transactions"]]
    return {"before": before, "patch": patch, "tag": http.get(texts).etag}, answers


def unpack(version, folder):
    """The data of members 1 to 3, in folders of these names. Returns what they must say."""
    with tarfile.open(FOLDER / f"{version}.tar.gz") as archive:
        # Debian 12's Python has no filters.
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(folder)
    return json.loads((Path(folder) / "expected.json").read_text())


def pack(version, folder, names, expected):
    """Saves these parts of the folder for `unpack`."""
    (folder / "expected.json").write_text(json.dumps(expected))
    for file in (file for name in names for file in (folder / name).rglob("*") if file.is_file()):
        assert folder.name.encode() not in file.read_bytes(), f"{file} has a path of this machine"
    with tarfile.open(FOLDER / f"{version}.tar.gz", "w:gz") as archive:
        for name in (*names, "expected.json"):
            archive.add(folder / name, name, filter=anonymous)


def _make(version, executable, folder):
    ensemble = Ensemble(folder, ["aviary"] * 3, SETTINGS | LARGE_SETTINGS)
    for member in ensemble:
        runs(member, executable)
    try:
        ensemble.start().wait_ready().wait_sessions()
        session = fill(ensemble)
        document, others = write_with_author(ensemble.leader())
        others |= read_history_and_quota(ensemble.leader().http)
        ensemble.wait_equal()
        expected = {"session": session, "answers": read(ensemble[1].http), "others": others}
        expected |= {"document": document, "settings": LARGE_SETTINGS}
    finally:
        ensemble.kill()
    (folder / "expected.json").write_text(json.dumps(expected))
    FOLDER.mkdir(exist_ok=True)
    with tarfile.open(FOLDER / f"{version}.tar.gz", "w:gz", compresslevel=9) as archive:
        archive.add(folder / "expected.json", "expected.json", filter=anonymous)
        for member in ensemble:
            archive.add(member.data, str(member.id), filter=anonymous)


def anonymous(info):
    info.uid = info.gid = 0
    info.uname = info.gname = ""
    return info


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as _folder:
        _make(*sys.argv[1:], Path(_folder))
