"""A program that is written against a release, and what it observes on a running ensemble.

It uses only what the manual shows. After a change to it, record the baseline anew.
"""

import json
import re
from contextlib import closing
from http.client import HTTPConnection

from harness import aviary
from harness.access import admin_token, bearer
from harness.lasting_authority import make_lasting_authority
from harness.waiting import eventually

from .issuer import URL, Issuer
from .offers import shape

_HEADERS = re.compile(r"Aviary-.*|ETag|Location|Request-Id|Preference-Applied")


class Caller:
    """Sends requests, and notes the form of the answers."""

    def __init__(self, http):
        self.http, self.seen, self.values = http, [], {}

    def __call__(self, request, body=None, **headers):
        """`{name}` in the request stands for one of `values`."""
        method, target = request.format(**self.values).split()
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        answer = self.http.request(method, target, text, headers)
        kind = answer.headers.get("Content-Type", "none").partition(";")[0]
        facts = [kind, *filter(_HEADERS.fullmatch, answer.headers)]
        if kind.endswith("json"):
            facts += _shapes(answer.text)
        if kind == "application/problem+json":
            facts += [f"{name}={answer.json[name]}" for name in ("code", "outcome", "retryable")]
        self.seen += [(f"{request} {answer.status}", fact) for fact in facts]
        return answer


def _shapes(text):
    """For one JSON value, or for one in each line."""
    values = [text] if text.startswith("{\n") else text.splitlines()
    return [fact for value in values for fact in shape(json.loads(value))]


def requests(member):
    call = Caller(member.http)
    for part in (_znodes, _transactions, _past, _sessions, _administration):
        part(call)
    _documents(call)
    _types_and_forgetting(call)
    _messages(call)
    return call.seen + list(_stream(member, call.values["first"]))


def _stream(member, since):
    """Server-sent events, up to the deletion of the queue's job."""
    with closing(HTTPConnection("127.0.0.1", member.seat.http, timeout=30)) as connection:
        target = f"/v1/events?path=/app&scope=subtree&include=value&since={since}"
        connection.request("GET", target, headers={"Accept": "text/event-stream"})
        fields = {}
        for line in connection.getresponse():
            name, _, value = line.decode().rstrip().partition(": ")
            if name:
                fields[name] = value
            elif "event" in fields:
                for fact in [*fields, *_shapes(fields["data"])]:
                    yield f"stream {fields['event']}", fact
                if fields["event"] not in ("bookmark", "created", "changed", "acl"):
                    return
                fields = {}


def _znodes(call):
    call("PUT /v1/znodes/app/color", "blue")
    created = call("PUT /v1/znodes/app/color?parents", "blue", If_None_Match="*")
    call.values["first"] = created.zxid
    tag = call("GET /v1/znodes/app/color?consistency=linearizable&timeout=20s").etag
    call("GET /v1/znodes/app/color?wait=10ms", If_None_Match=tag)
    for value in ("red", "too late"):
        call("PUT /v1/znodes/app/color", value, If_Match=tag)
    call("PUT /v1/znodes/app/color?version=1", "green", Idempotency_Key="key-1")
    for query in ("raw", "encoding=base64", "maxStale=30s", "until=exists&wait=1s"):
        call(f"GET /v1/znodes/app/color?{query}")
    call("HEAD /v1/znodes/app/color")
    call("GET /v1/outcomes/key-1")
    call("DELETE /v1/outcomes/key-2")
    call("PUT /v1/znodes/app/banner?ttl=1h", "sale")
    call("PUT /v1/znodes/app/queue?mode=container")
    call("POST /v1/znodes/app/queue?name=job-&sequential", "resize")
    call.values["next"] = call("GET /v1/children/app?limit=1").json["next"]
    call("GET /v1/children/app?cursor={next}")
    call("GET /v1/children/app?include=stat,data&prefix=c")
    call("PUT /v1/acl/app/banner", [{"scheme": "world", "id": "anyone", "perms": ["read"]}])
    call("GET /v1/acl/app/banner")
    call("PUT /v1/znodes/app/banner", "refused")
    call("DELETE /v1/znodes/app/queue")
    call("DELETE /v1/znodes/app/queue?recursive")


def _transactions(call):
    operations = [
        {"op": "create", "path": "/bank", "text": "1"},
        {"op": "create", "path": "/bank/a", "base64": "/w=="},
        {"op": "check", "path": "/bank", "version": 0},
        {"op": "set", "path": "/bank", "text": "2"},
        {"op": "delete", "path": "/bank/a"},
    ]
    for _ in ("applied", "refused"):
        call("POST /v1/transactions", {"operations": operations})
    reads = [("get", "/bank"), ("children", "/app"), ("get", "/none")]
    call("POST /v1/reads", {"operations": [{"op": op, "path": path} for op, path in reads]})


def _past(call):
    events = "GET /v1/events?path=/app&scope=subtree&since={first}&include=value,previous"
    call(events)
    call(events + "&types=changed", Accept="application/x-ndjson")
    call("GET /v1/history?path=/app&scope=subtree")
    call("GET /v1/znodes/app/color?at={first}")
    call("GET /v1/children/app?at={first}")
    rollback = {"path": "/app/color", "to": call.values["first"]}
    plan = call("POST /v1/rollbacks", {**rollback, "dryRun": True})
    call("POST /v1/rollbacks", rollback, If_Match=plan.etag)
    lines = call("GET /v1/tree/app").text
    call("PUT /v1/tree/copy?dryRun", lines)
    call("PUT /v1/tree/copy?prune", lines)


def _documents(call):
    call("PUT /v1/documents/site", {"web": {"one": "10.0.0.7:80"}, "limit": 5})
    call("GET /v1/documents/site?values=text")
    call("PUT /v1/documents/site", {})
    changes = {"limit": 6, "new": "a"}
    tag = call("PATCH /v1/documents/site?dryRun", changes).etag
    zxid = call("PATCH /v1/documents/site", changes, If_Match=tag).zxid
    call("PATCH /v1/documents/site", changes, If_Match=tag)
    for is_dry in (True, False, False):
        call("POST /v1/undo", {"zxid": zxid, "dryRun": is_dry})
    for target in ("documents/site", "search/site?name=o*", "sizes/site", "targets/site"):
        call(f"GET /v1/{target}")


def _sessions(call):
    own, other = (call("POST /v1/sessions", {"timeout": "10m"}).json for _ in range(2))
    call.values["id"] = own["id"]
    session = {"Aviary_Session": own["token"]}
    call("PUT /v1/znodes/worker?mode=ephemeral", "up", **session)
    for kind in ("locks", "elections"):
        target = f"/v1/{kind}/{kind}"
        call.values["token"] = call(f"POST {target}", {"value": "a"}, **session).json["token"]
        call(f"POST {target}", {"value": "b"}, Aviary_Session=other["token"])
        call(f"GET {target}")
        for method in ("GET", "DELETE"):
            call(f"{method} {target}/{{token}}", **session)
            call("PUT /v1/znodes/fenced", "x", Aviary_Fence=f"/{kind};{call.values['token']}")
    call("GET /v1/sessions")
    call("POST /v1/sessions/{id}/keepalive", **session)
    for method in ("GET", "DELETE", "GET"):
        call(f"{method} /v1/sessions/{{id}}", **session)


def _administration(call):
    call("PUT /v1/quotas/bank", {"maxZnodes": 5, "maxBytes": 100})
    call("GET /v1/quotas/bank")
    call("DELETE /v1/quotas/bank")
    call.values["zxid"] = call("POST /v1/snapshots").expect(201).json["zxid"]
    for name in ("snapshots", "snapshots/{zxid}", "cluster", "cluster/members", "node", "whoami"):
        call(f"GET /v1/{name}")
    for name in ("watchers", "recovery", "recovery/report", "problems/no-node"):
        call(f"GET /v1/{name}")
    for name in ("livez", "readyz", "commands/ruok", "commands/mntr", "commands/srvr"):
        call(f"GET /{name}")


def _types_and_forgetting(call):
    call("PUT /v1/documents/exact?values=exact", {"version": "1.10", "on": False, "list": [1]})
    call("GET /v1/documents/exact?values=exact")
    call("GET /v1/znodes/exact/list?raw=json&_=1")
    call.values["secret"] = call("PUT /v1/znodes/password?raw", "secret").zxid
    call("DELETE /v1/znodes/password")
    tag = call("POST /v1/forget", {"path": "/password", "dryRun": True}).etag
    call("POST /v1/forget", {"path": "/password"}, If_Match=tag)
    call("GET /v1/znodes/password?at={secret}")
    call("GET /v1/cluster/ca")


def _messages(call):
    call("PUT /v1/znodes/explained", "x", Aviary_Message="why")
    call("GET /v1/history?path=/explained")
    call("GET /v1/tree/exact/version")


def access(member):
    """Comes last, because replicated access changes who may do what."""
    call = Caller(member.http)
    token = bearer(admin_token(member))
    call("PUT /v1/access", **token)
    for _ in ("added", "refused"):
        call(
            "POST /v1/access", {"name": "web", "rights": ["read:/app"], "expiresIn": "1h"}, **token
        )
    call("GET /v1/access", **token)
    for _ in ("revoked", "refused"):
        call("DELETE /v1/access/web", **token)
    _strangers_and_issuers(call, token, Issuer(member.folder / "issuer"))
    return call.seen


def _strangers_and_issuers(call, token, issuer):
    make_lasting_authority(issuer.folder)
    call("PUT /v1/public/app", **token)
    call("PUT /v1/issuers/ci", {"url": URL, "audience": "prod", **issuer.key_set()}, **token)
    rule = {"name": "deploy", "issuer": "ci", "claims": {"sub": "7"}, "rights": ["read:/app"]}
    call("POST /v1/rules", rule, **token)
    for audience in ("prod", "other"):
        call("GET /v1/whoami", **bearer(issuer.token(aud=audience)))
    for name in ("access", "sign-in", "clients"):
        call(f"GET /v1/{name}", **token)
    for _ in ("removed", "refused"):
        call("DELETE /v1/issuers/ci", **token)
        call("DELETE /v1/public/app", **token)


# After `|`, the output is for programs although it is not JSON.
_COMMANDS = """
    set /cli/a blue --json
    get /cli/a |
    get /cli/a --json
    get /cli/none
    get /cli/a --no-such-flag
    set /cli/a red --if-version 7
    set /cli/a red --if-absent
    create /cli/jobs/job- resize --sequential |
    create /cli/b x --ttl 1h --json
    ls /cli |
    ls /cli --json
    tree /cli --json
    history /cli/a --json
    export /cli
    import /imported {lines} --json
    rollback /cli --to {before} --dry-run --json
    rm /cli/b --json
    quota /cli --max-znodes 50 --json
    lock /cli/lock -- echo held |
    lock /cli/lock -- false
    lock /cli/lock -- /no/such/program
    lock /cli/lock -- {aviary} lock /cli/lock --no-wait -- true
    elect /cli/election me -- echo leading |
    register /cli/service up -- echo registered |
    rm /cli/jobs
    rm -r /cli/jobs
    rm -f /cli/jobs
    get /cli/a --token wrong-token
    diff /doc {document}
    apply /doc {document} -y --json
    diff /doc {document} --prune
    get /doc --recursive --json
    get /doc --recursive --format env |
    exec /doc -- printenv DB_HOST |
    find /doc host |
    du /doc --json
    whoami --json
    get /exact --recursive --values exact --json
    set /cli/explained x -m why --json
    history /cli/explained --json
    lock /cli/job --once-per 365d -- echo first |
    lock /cli/job --once-per 365d -- echo second |
    members list --json
    config check {config}
    config check {config} --tick-time never
    data inspect {data} --json
    data check {data} --json
    data diff {data} {data}/version-2/snapshot.0 --json
"""


def commands(member, data):
    """`data` is a data directory that no node uses."""
    values = {"aviary": aviary.binary(), "config": member.config, "data": data}
    values["before"] = member.http.put("/v1/znodes/cli").expect(201).zxid
    values["lines"] = member.folder / "tree.ndjson"
    values["lines"].write_text('{"path":"/","text":"imported"}\n')
    values["document"] = member.folder / "document.yaml"
    values["document"].write_text("db:\n  host: a\n")
    for line in _COMMANDS.strip().splitlines():
        words = line.removesuffix("|").split()
        ended = aviary.run(
            *(word.format(**values) for word in words),
            env={"AVIARY_ENDPOINTS": f"127.0.0.1:{member.seat.http}"},
        )
        facts = [f"exit={ended.returncode}"]
        if line.endswith("|"):
            facts.append(f"output={json.dumps(ended.stdout)}")
        elif ended.stdout.startswith(("{", "[")):
            facts += _shapes(ended.stdout)
        yield from ((" ".join(words), fact) for fact in facts)


def metrics(member):
    text = member.http.get("/metrics").expect(200).text
    yield from re.findall(r"^# TYPE (\w+) (\w+)", text, re.MULTILINE)
    for name, labels in re.findall(r"^(\w+)(\{.*\})? \S+$", text, re.MULTILINE):
        yield name, "sampled"
        for label, value in re.findall(r'(\w+)="([^"]*)"', labels):
            is_fixed = label in ("kind", "role", "stage", "state", "use")
            yield name, f"{label}={value}" if is_fixed else f"{label}=*"


def settle(ensemble):
    """Waits until the leader's reports on the members are complete. Returns the leader."""
    leader = ensemble.start().wait_ready().wait_sessions().wait_announced().leader()
    eventually(
        lambda: all(each["version"] and each["disk"] for each in leader.cluster()["members"]),
        "the leader has heard from all members",
    )
    eventually(lambda: all(peer["hears"] for peer in leader.view()["peers"]), "all hear others")
    # While the backup's snapshot is written, a request for another one gets 409.
    eventually(lambda: leader.metric("aviary_backups_total"), "the first backup is taken")
    eventually(
        lambda: leader.view().get("process", {}).get("backupAgeMs") is not None,
        "the node has measured the backup's age",
    )
    return leader
