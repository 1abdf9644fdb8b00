"""Clients that are generated as docs/reference/generated-clients.md says work with an ensemble."""

import base64
import importlib
import inspect
import io
import json
import os
import shutil
import subprocess
import sys
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote

import pytest
from harness import documents
from harness.aviary import ROOT
from harness.client import znode
from harness.waiting import eventually

PAGE = "docs/reference/generated-clients.md"
PYTHON_CLIENT, GENERATOR = "openapi-python-client", "openapi-generator"
DOCUMENT = ROOT / "openapi/aviary.json"
BYTES = bytes(range(256))

Answer = namedtuple("Answer", ["status", "headers", "data"])

# Warnings of openapi-generator that do not affect the client.
HARMLESS = (
    "OpenAPI 3.1 support is still in beta",
    # The answer to `GET /v1/openapi.json` is an object with any members.
    "Default to typing.Any",
    # Every schema gets its class nevertheless; a test checks this.
    "Failed to get the schema name: null",
    # The parameter `except` has no class. In Python, it is called `var_except`.
    "Except (reserved word) cannot be used as model name",
)


def _generate(heading, folder):
    """Runs the page's commands, and returns their output."""
    shutil.copy(DOCUMENT, folder)
    (commands,) = documents.blocks(PAGE, heading, "sh")
    ended = subprocess.run(
        ["sh", "-e", "-c", commands.text],
        cwd=folder,
        env={**os.environ, "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
        timeout=240,
    )
    assert ended.returncode == 0, ended.stdout
    return ended.stdout


def _operations():
    paths = json.loads(DOCUMENT.read_text())["paths"]
    return [item[method] for item in paths.values() for method in item if method != "parameters"]


class PythonClient:
    """Calls the client of openapi-python-client. `Generator` has the same methods."""

    heading = PYTHON_CLIENT

    def __init__(self, folder):
        self.models = importlib.import_module("aviary_client.models")
        self.functions = {
            file.stem: importlib.import_module(f"aviary_client.api.{file.parent.name}.{file.stem}")
            for file in folder.glob("aviary_client/api/*/[a-z]*.py")
        }

    def warnings(self, output):
        return output.splitlines()[1:]

    def function(self, name):
        return self.functions[name].sync_detailed

    def call(self, member, name, /, *arguments, **options):
        package = importlib.import_module("aviary_client")
        with package.Client(f"http://127.0.0.1:{member.seat.http}") as client:
            answer = self.functions[name].sync_detailed(*arguments, client=client, **options)
        return Answer(answer.status_code, answer.headers, answer.parsed)

    def value(self, **members):
        return {"body": self.models.Envelope.from_dict(members)}

    def body(self, operation, **members):
        return {"body": getattr(self.models, f"{_camel_case(operation)}Body").from_dict(members)}

    def choice(self, name, value):
        return getattr(self.models, name)(value)

    def upload(self, content):
        return {"body": importlib.import_module("aviary_client.types").File(io.BytesIO(content))}

    def download(self, data):
        return data.payload.read()


class Generator:
    """Calls the Python client of openapi-generator."""

    heading = GENERATOR

    def __init__(self, folder):
        self.models = importlib.import_module("aviary_api")
        self.functions = {
            name.removesuffix("_with_http_info"): (api, name)
            for api in vars(self.models).values()
            if isinstance(api, type) and api.__name__.endswith("Api")
            for name in vars(api)
            if name.endswith("_with_http_info")
        }

    def warnings(self, output):
        logged = [line for line in output.splitlines() if " WARN " in line or " ERROR " in line]
        return [line for line in logged if not any(text in line for text in HARMLESS)]

    def function(self, name):
        return getattr(*self.functions[name])

    def call(self, member, name, /, *arguments, **options):
        api, method = self.functions[name]
        configuration = self.models.Configuration(f"http://127.0.0.1:{member.seat.http}")
        try:
            answer = getattr(api(self.models.ApiClient(configuration)), method)(
                *arguments, **options
            )
        except self.models.ApiException as refusal:
            return Answer(refusal.status, refusal.headers, refusal.data)
        headers = {name.lower(): value for name, value in answer.headers.items()}
        return Answer(answer.status_code, headers, answer.data)

    def value(self, **members):
        return {"envelope": self.models.Envelope.from_dict(members)}

    def body(self, operation, **members):
        model = getattr(self.models, f"{_camel_case(operation)}Request")
        return {f"{operation}_request": model.from_dict(members)}

    def choice(self, name, value):
        return value

    def upload(self, content):
        return {"body": content}

    def download(self, data):
        return bytes(data)


def _camel_case(name):
    return name.title().replace("_", "")


@pytest.fixture(scope="module")
def ensemble(make_shared_ensemble):
    return make_shared_ensemble().wait_sessions()


@pytest.fixture(scope="module", params=[PythonClient, Generator], ids=lambda kind: kind.heading)
def client(request, tmp_path_factory):
    if request.param is Generator and shutil.which("java") is None:
        pytest.skip("Java is not installed")
    folder = tmp_path_factory.mktemp("client")
    output = _generate(request.param.heading, folder)
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        generated = request.param(folder)
        generated.folder, generated.output = folder, output
        yield generated


@pytest.fixture(autouse=True)
def _new_connections(ensemble):
    """A node closes a connection that is idle while a client is generated."""
    for member in ensemble:
        member.http.close()


@pytest.fixture
def call(client, ensemble):
    """Calls an operation on node 1, checks the status, and returns the answer."""

    def checked(status, name, /, *arguments, **options):
        answer = client.call(ensemble[1], name, *arguments, **options)
        assert answer.status == status, answer
        return answer

    return checked


@pytest.fixture(params=["{}", "nested/a b+ä%/{}"], ids=["flat", "nested"])
def path(request, client, ensemble):
    """The path of a znode that does not exist yet, without its first slash. The parent exists."""
    path = request.param.format(f"{client.heading}-{request.node.originalname}")
    if "/" in path:
        ensemble[1].http.put(znode("/" + path.rpartition("/")[0], parents=True)).expect(200, 201)
    return path


@pytest.fixture
def open_session(client, call):
    return lambda: call(201, "open_session", **client.body("open_session", timeout="30s")).data


def test_it_is_generated_without_warnings_and_has_every_operation(client):
    assert client.warnings(client.output) == []
    wanted = {operation["operationId"].lower() for operation in _operations()}
    assert {name.replace("_", "") for name in client.functions} == wanted


def test_every_object_has_a_class(client):
    schemas = json.loads(DOCUMENT.read_text())["components"]["schemas"]
    objects = [name for name, schema in schemas.items() if {"properties", "allOf"} & set(schema)]
    assert [name for name in objects if not hasattr(client.models, name)] == []


def test_no_description_has_become_a_member():
    """In YAML, a comma ends a text between braces. The rest becomes a key without a value."""

    def check(pairs):
        assert [key for key, value in pairs if value is None] == []
        return pairs

    json.loads(DOCUMENT.read_text(), object_pairs_hook=check)


def test_the_program_on_the_page(client, ensemble):
    (program,) = documents.blocks(PAGE, client.heading, "python")
    command = [sys.executable, "-c", documents.on(ensemble, program.text)]
    assert subprocess.check_output(command, cwd=client.folder, text=True, timeout=60) == "blue\n"


def test_values(client, call, ensemble, path):
    def stored():
        return ensemble[1].http.get(znode(f"/{path}", raw=True)).expect(200).body

    assert call(404, "read_znode", path).data.code == "no-node"
    assert call(201, "put_znode", path, **client.value(text='"grün"')).data.path == f"/{path}"
    assert stored() == '"grün"'.encode()
    assert call(200, "read_znode", path).data.text == '"grün"'
    call(200, "put_znode", path, **client.value(base64=base64.b64encode(BYTES).decode()))
    assert stored() == BYTES
    assert base64.b64decode(call(200, "read_znode", path).data.to_dict()["base64"]) == BYTES
    if isinstance(client, PythonClient):
        call(200, "put_znode", path, **client.upload(BYTES[::-1]))
        assert stored() == BYTES[::-1]
    call(200, "put_znode", path, **client.value(text=""))
    assert stored() == b""
    call(204, "delete_znode", path)
    call(404, "read_znode", path)


def test_raw_is_a_flag_or_a_media_type(client, call, path):
    call(201, "put_znode", path, raw=True, **client.value(text="1"))
    assert call(200, "read_znode", path, raw=False).data.text == "1"
    text = client.choice("ReadZnodeHeadRawType1", "text")
    for raw, kind in (True, "application/octet-stream"), (text, "text/plain"):
        answer = call(200, "read_znode_head", path, raw=raw)
        assert kind in answer.headers["content-type"]


def test_a_missing_body_is_the_empty_value(client, call):
    """openapi-generator's client sends the envelope's content type even without a body."""
    assert call(201, "put_znode", f"{client.heading}-empty").data.stat.data_length == 0


def test_children(client, call, path):
    for text in ("one", "two"):
        options = {"path": path, "name": "job-", "sequential": True, "parents": True}
        call(201, "create_child", **options, **client.value(text=text))
    names = call(200, "read_children", path).data.to_dict()["children"]
    assert names == ["job-0000000000", "job-0000000001"]
    page = call(200, "read_children", path, include="stat,data").data.to_dict()
    assert [child["text"] for child in page["children"]] == ["one", "two"]
    call(204, "delete_znode", path, recursive=True)


def test_compare_and_set(client, call, path):
    absent = {"if_none_match": client.choice("PutZnodeIfNoneMatch", "*")}
    call(201, "put_znode", path, **absent, **client.value(text="1"))
    call(412, "put_znode", path, **absent, **client.value(text="1"))
    tag = call(200, "read_znode", path).headers["etag"]
    call(304, "read_znode", path, if_none_match=tag, wait="100ms")
    call(200, "put_znode", path, if_match=tag, **client.value(text="2"))
    refused = call(412, "put_znode", path, if_match=tag, **client.value(text="3")).data
    assert (refused.code, refused.stat.version) == ("precondition-failed", 1)
    operations = [{"op": "set", "path": f"/{path}", "text": "3", "version": 1}]
    transaction = client.body("transact", operations=operations)
    assert call(200, "transact", **transaction).data.results[0].stat.version == 2
    assert call(412, "transact", **transaction).data.operation_index == 0


def test_sessions(client, call, open_session, path):
    session = open_session()
    assert session.timeout_ms == 30_000
    mine = {"aviary_session": session.token}
    value = client.value(text="10.0.0.7:80", mode="ephemeral")
    written = call(201, "put_znode", path, **value, **mine).data
    assert written.stat.ephemeral_owner == session.id
    call(200, "keep_session_alive", session.id, **mine)
    assert call(200, "read_session", session.id, **mine).data.ephemerals == [f"/{path}"]
    call(204, "close_session", session.id, **mine)
    call(404, "read_znode", path)
    assert call(410, "keep_session_alive", session.id, **mine).data.code == "session-expired"


def test_locks(client, call, open_session, path):
    mine, yours = ({"aviary_session": open_session().token} for _ in range(2))
    held = call(201, "acquire_lock", path, **mine, **client.body("acquire_lock", value="me")).data
    refused = call(409, "acquire_lock", path, **yours, **client.body("acquire_lock", queue=False))
    assert refused.data.code == "held"
    queued = call(202, "acquire_lock", path, **yours).data
    assert queued.position == 1
    assert "position" not in call(200, "read_lock_entry", path, held.token).data.to_dict()
    assert call(200, "read_lock_entry", path, queued.token).data.position == 1
    lock = call(200, "read_lock", path).data
    assert (lock.holders[0].text, len(lock.queue)) == ("me", 1)
    fence = {"aviary_fence": f"/{quote(path)};{held.token}", **client.value(text="mine")}
    call(201, "put_znode", f"{path}-result", **fence)
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(call, 201, "acquire_lock", path, wait="20s", **yours)
        call(204, "release_lock", path, held.token, **mine)
        assert waiting.result().data.zxid > held.zxid
    assert call(412, "put_znode", f"{path}-result", **fence).data.code == "fence-lost"


@pytest.mark.parametrize("name", ["read_lock_entry", "read_candidacy"])
def test_the_check_of_an_entry_is_not_local_by_default(client, name):
    """With `consistency=local`, a node would not confirm that the entry holds the lock."""
    assert not inspect.signature(client.function(name)).parameters["consistency"].default


def test_elections(client, call, open_session, path):
    mine = {"aviary_session": open_session().token}
    entry = call(201, "stand", path, **mine, **client.body("stand", value="10.0.0.7:80")).data
    assert call(200, "read_election", path).data.leader.text == "10.0.0.7:80"
    call(204, "resign", path, entry.token, **mine)
    assert call(200, "read_election", path).data.leader is None


def test_events(client, call, ensemble, path):
    query = {
        "path": [f"/{path}", "/another"],
        "types": "created,deleted",
        "include": client.choice("ReadEventsInclude", "value"),
    }
    since = call(200, "read_events", **query).data.to_dict()["next"]
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(call, 200, "read_events", since=since, wait="20s", **query)
        eventually(lambda: call(200, "list_watchers").data.watchers, "the request waits")
        ensemble[2].http.put(znode(f"/{path}"), "new").expect(201)
        batch = waiting.result().data.to_dict()
    assert [(event["path"], event["text"]) for event in batch["events"]] == [(f"/{path}", "new")]
    call(204, "delete_znode", path)
    batch = call(200, "read_events", since=batch["next"], **query).data.to_dict()
    assert [event["type"] for event in batch["events"]] == ["deleted"]


def test_export_import_and_rollback(client, call, path):
    before = call(201, "put_znode", path, **client.value(text="old")).data.zxid
    exported = client.download(call(200, "export_tree", path).data)
    call(200, "import_tree", f"{path}-copy", **client.upload(exported))
    assert call(200, "read_znode", f"{path}-copy").data.text == "old"
    call(200, "put_znode", path, **client.value(text="new"))
    assert call(200, "read_znode", path, at=before).data.text == "old"
    assert len(call(200, "read_history", path=f"/{path}").data.transactions) == 2
    rollback = {"path": f"/{path}", "to": before}
    dry_run = client.body("roll_back", **rollback, dryRun=True)
    tag = call(200, "roll_back", **dry_run).headers["etag"]
    call(200, "roll_back", if_match=tag, **client.body("roll_back", **rollback))
    assert call(200, "read_znode", path).data.text == "old"


def test_the_root_and_the_state_of_the_ensemble(client, call, open_session):
    assert call(200, "read_znode", "").data.path == "/"
    assert call(200, "read_acl", "").data[0].id == "anyone"
    assert len(call(200, "read_cluster").data.members) == 3
    assert call(200, "read_node").data.id == 1
    assert call(200, "who_am_i").data.role == "admin"
    assert call(200, "get_recovery").data.state == "healthy"
    open_session()
    assert call(200, "list_sessions").data.sessions
    assert call(200, "list_snapshots").data.snapshots
    assert "aviary_" in call(200, "read_metrics").data
