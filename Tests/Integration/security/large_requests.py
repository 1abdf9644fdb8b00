"""For each operation, requests with long names, deep paths and many items, alone and in pairs."""

import itertools
import json
from dataclasses import dataclass, field

MANY = 1_500
# A URL has at most 16 KiB. A body has room for much more.
LONG, DEEP = "/" + "n" * 100_000, "/d" * 30_000
LONG_IN_URL, DEEP_IN_URL = "/" + "n" * 15_000, "/d" * 7_000
STORED_DEPTH = "/d" * 1_000

# The subtrees of `plant`. In each, many children have a long or a deep path, or a short one.
BELOW_LONG, BELOW_DEEP, WIDE = "/long", "/deep", "/wide"
SUBTREES = [BELOW_LONG, BELOW_DEEP, WIDE]
IN_URL = [*SUBTREES, "/", BELOW_DEEP + STORED_DEPTH, "/a" + LONG_IN_URL, "/b" + DEEP_IN_URL]
MISSING = ["/c" + LONG, "/e" + DEEP, "/f" + 15 * DEEP]
IN_BODY = [*SUBTREES, BELOW_LONG + LONG, BELOW_DEEP + STORED_DEPTH, *MISSING]
NAMES = [f"k{number}" for number in range(MANY)]


@dataclass
class Request:
    target: str
    body: object = None
    headers: dict = field(default_factory=dict)
    # A node keeps its last transactions in memory, whichever requests have written them.
    logged_bytes: int = 0

    def encoded(self):
        is_raw = self.body is None or isinstance(self.body, str)
        return self.body if is_raw else json.dumps(self.body)


@dataclass
class Site:
    """What the requests need to know of the node."""

    before: str
    planted: str
    session: dict

    @property
    def in_session(self):
        return {"Aviary-Session": self.session["token"]}


def plant(http):
    before = http.put("/v1/znodes/before").expect(201).zxid
    folders = [(BELOW_LONG + LONG, 15), (BELOW_DEEP + STORED_DEPTH, 500), (WIDE, MANY)]
    for folder, at_once in folders:
        _transact(http, [{"op": "create", "path": folder, "parents": True}])
        for start in range(0, MANY, at_once):
            names = NAMES[start : start + at_once]
            operations = [{"op": "create", "path": f"{folder}/{n}", "text": "h:1"} for n in names]
            planted = _transact(http, operations)
    session = http.post("/v1/sessions", {"timeout": "600s"}).expect(201).json
    return Site(before, planted, session)


def _transact(http, operations):
    return http.post("/v1/transactions", {"operations": operations}).expect(200).zxid


def at_each_path(*queries, bodies=(None,), in_session=False):
    """`{before}` and `{planted}` in a query stand for the zxids of the site."""

    def make(address, site):
        headers = site.in_session if in_session else {}
        for path, query, body in itertools.product(IN_URL, queries or [""], bodies):
            target = address.replace("/{path}", path).replace("{token}", "x")
            yield Request(f"{target}?{query.format(**vars(site))}".rstrip("?"), body, headers)

    return make


def with_each_query(*queries):
    def make(address, site):
        for path, query in itertools.product(IN_URL, queries):
            yield Request(f"{address}?path={path}&{query.format(**vars(site))}")

    return make


def with_bodies(make_bodies):
    return lambda address, site: (Request(address, body) for body in make_bodies(site))


def without_paths(*bodies):
    """An operation that is not about znodes gets a long parameter, query and body."""

    def make(address, site):
        start, _, rest = address.partition("{")
        for name in [site.session["id"][::-1], LONG_IN_URL[1:], DEEP_IN_URL[1:]] if rest else [""]:
            target = start + name + rest.partition("}")[2]
            yield Request(target + "?" + "&".join(NAMES))
            for body in bodies or [None]:
                yield Request(target, body)

    return make


def _operations(*kinds, **members):
    def make(_):
        for kind, path in itertools.product(kinds, IN_BODY):
            count = min(MANY, 1_900_000 // len(path))
            for paths in ([path], [path] * count, [f"{path}/{name}" for name in NAMES[:count]]):
                extra = members if kind in ("create", "put") else {}
                yield {"operations": [{"op": kind, "path": each, **extra} for each in paths]}

    return make


def _copies(_):
    for source, destination, move in itertools.product(["/before", *IN_BODY], MISSING, [0, 1]):
        yield {"from": source, "to": destination, "move": bool(move)}
    for source in SUBTREES:
        yield {"from": source, "to": "/copy" + source}


def _rollbacks(site):
    for path, to in itertools.product([*IN_BODY, "/"], [site.before, site.planted]):
        yield {"path": path, "to": to, "dryRun": True}
        yield {"path": path, "to": to, "except": [f"{path}/{n}" for n in NAMES[:15]]}
    yield {"path": BELOW_LONG, "to": site.before}
    yield {"path": BELOW_LONG, "to": site.before, "atomic": False, "dryRun": True}


def _deletions(address, site):
    yield from at_each_path("recursive")(address, site)
    for request in at_each_path("recursive&atomic=false")(address, site):
        if request.target.startswith(f"/v1/znodes{BELOW_LONG}?"):
            request.logged_bytes = MANY * len(LONG)
        yield request


def _nested(names, inner):
    return {names[0]: _nested(names[1:], inner)} if names else inner


def _export(folders, names):
    paths = ["/", *folders, *(f"{folders[-1]}/{name}" for name in names)]
    return "".join(json.dumps({"path": path}) + "\n" for path in paths)


_WIDE = dict.fromkeys(NAMES, 1)
_DOCUMENTS = [_WIDE, {LONG[1:]: _WIDE}, _nested([LONG[1:]] * 25, _WIDE), {}]
_EXPORTS = [
    _export(["/w"], NAMES),
    _export([LONG], NAMES[:15]),
    _export([DEEP], []),
    _export(["/w"], []),
]
_ACL = [{"scheme": "ip", "id": f"10.0.{n >> 8}.{n & 255}", "perms": ["read"]} for n in range(MANY)]
_RIGHTS = [[f"read:{path}" for path in MISSING], [f"read:{STORED_DEPTH}/{n}" for n in NAMES[:900]]]
_MEMBER = {"id": 4, "host": LONG[1:], "client": LONG}
_read_queue = at_each_path()
_join_queue = at_each_path(bodies=[{"value": LONG}, {"names": NAMES}], in_session=True)
_plain = without_paths()

# Those that delete the planted subtrees come last.
OPERATIONS = {
    "GET /v1/znodes/{path}": at_each_path("", "at={before}", "at={planted}"),
    "GET /v1/children/{path}": at_each_path("", "include=stat,value", "at={planted}"),
    "GET /v1/documents/{path}": at_each_path("", "at={planted}"),
    "GET /v1/search/{path}": at_each_path("name=k&limit=1000", "value=h&name=*&limit=1000"),
    "GET /v1/sizes/{path}": at_each_path("limit=1000"),
    "GET /v1/targets/{path}": at_each_path(),
    "GET /v1/acl/{path}": at_each_path(),
    "GET /v1/quotas/{path}": at_each_path(),
    "GET /v1/tree/{path}": at_each_path("", "at={before}", "at={planted}"),
    "GET /v1/events": with_each_query("scope=subtree&since={before}&limit=1000&include=value"),
    "GET /v1/history": with_each_query("scope=subtree&limit=10000"),
    "GET /v1/locks/{path}": _read_queue,
    "GET /v1/locks/{path}/{token}": _read_queue,
    "GET /v1/elections/{path}": _read_queue,
    "GET /v1/elections/{path}/{token}": _read_queue,
    "POST /v1/reads": with_bodies(_operations("get", "children")),
    "POST /v1/copies": with_bodies(_copies),
    "POST /v1/rollbacks": with_bodies(_rollbacks),
    "POST /v1/undo": with_bodies(lambda site: [{"zxid": site.planted, "dryRun": True}]),
    "POST /v1/forget": with_bodies(lambda _: ({"path": p, "dryRun": True} for p in IN_BODY)),
    "PUT /v1/documents/{path}": at_each_path("dryRun", bodies=_DOCUMENTS),
    "PATCH /v1/documents/{path}": at_each_path("dryRun", bodies=_DOCUMENTS),
    "PUT /v1/tree/{path}": at_each_path(
        "dryRun&parents", "dryRun&parents&prune&atomic=false", bodies=_EXPORTS
    ),
    "POST /v1/transactions": with_bodies(_operations("check", "delete", "create", parents=True)),
    "PUT /v1/znodes/{path}": at_each_path("parents", bodies=[LONG]),
    "POST /v1/znodes/{path}": at_each_path("parents&sequential&name=n"),
    "POST /v1/locks/{path}": _join_queue,
    "POST /v1/elections/{path}": _join_queue,
    "DELETE /v1/locks/{path}/{token}": at_each_path(in_session=True),
    "DELETE /v1/elections/{path}/{token}": at_each_path(in_session=True),
    "PUT /v1/quotas/{path}": at_each_path(bodies=[{"maxZnodes": 1_000_000}]),
    "DELETE /v1/quotas/{path}": at_each_path(),
    "PUT /v1/public/{path}": at_each_path(),
    "DELETE /v1/public/{path}": at_each_path(),
    "PUT /v1/acl/{path}": at_each_path("version=9", bodies=[_ACL]),
    "POST /v1/sessions": without_paths({"timeout": LONG}),
    "POST /v1/cluster/members": without_paths(_MEMBER),
    "PATCH /v1/cluster/members/{member}": without_paths(_MEMBER),
    "POST /v1/cluster/leadership": without_paths({"to": NAMES}),
    "POST /v1/cluster/invitations": without_paths({"expiresIn": LONG}),
    "POST /v1/cluster/join": without_paths({"secret": LONG}),
    "PUT /v1/recovery/flag": without_paths({"reason": LONG}),
    "POST /v1/access": without_paths(*({"name": "a", "rights": each} for each in _RIGHTS)),
    "PUT /v1/issuers/{name}": without_paths({"url": "https://127.0.0.1:1" + DEEP, "keys": NAMES}),
    "POST /v1/rules": without_paths(
        *({"name": "a", "issuer": "a", "claims": _WIDE, "rights": each} for each in _RIGHTS)
    ),
    **dict.fromkeys(
        [
            "GET /v1/outcomes/{key}",
            "DELETE /v1/outcomes/{key}",
            "GET /v1/sessions",
            "GET /v1/sessions/{id}",
            "DELETE /v1/sessions/{id}",
            "POST /v1/sessions/{id}/keepalive",
            "GET /v1/cluster",
            "GET /v1/cluster/timeline",
            "GET /v1/cluster/members",
            "DELETE /v1/cluster/members/{member}",
            "GET /v1/cluster/ca",
            "GET /v1/cluster/standing",
            "DELETE /v1/cluster/invitations/{name}",
            "POST /v1/cluster/secret",
            "GET /v1/access",
            "PUT /v1/access",
            "PUT /v1/access/{name}",
            "DELETE /v1/access/{name}",
            "DELETE /v1/issuers/{name}",
            "GET /v1/sign-in",
            "GET /v1/whoami",
            "GET /v1/clients",
            "GET /v1/watchers",
            "GET /v1/snapshots",
            "POST /v1/snapshots",
            "GET /v1/snapshots/{zxid}",
            "GET /v1/recovery",
            "GET /v1/recovery/report",
            "GET /v1/recovery/tree",
            "GET /v1/node",
            "GET /v1/openapi.json",
            "GET /v1/problems/{code}",
            "GET /livez",
            "GET /readyz",
            "GET /metrics",
            "GET /commands/{name}",
            "GET /",
            "GET /signed-in",
            "GET /dashboard/{name}",
            "GET /client.js",
            "GET /client/{name}",
        ],
        _plain,
    ),
    "DELETE /v1/znodes/{path}": _deletions,
}
