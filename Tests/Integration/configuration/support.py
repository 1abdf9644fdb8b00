"""Users, and steps that several tests of this folder take."""

from harness.access import bearer, only_for, token_of, write_tokens
from harness.client import acl

RIGHTS = {
    "root": "admin",
    "olga": "owner /teams",
    "will": "none write:/teams read:/shared",
    "rita": "read",
}


def as_user(member, name, **headers):
    return member.client(headers=bearer(token_of(name)) | headers)


def settings_in(folder):
    return {"http.tokens": write_tokens(folder / "tokens", **RIGHTS), "http.anonymous": "write"}


def undo(http, write, **more):
    return http.post("/v1/undo", {"zxid": write.headers["Aviary-Zxid"]} | more)


def hide(root, path):
    root.put(acl(path), only_for("ann", "secret")).expect(200)


def random_document(rng, depth=0):
    def member():
        kind = rng.randrange(6 if depth < 2 else 3)
        return (
            [None, "", str(rng.randrange(3))][kind] if kind < 3 else random_document(rng, depth + 1)
        )

    own = {".": rng.choice(["own", None])} if rng.random() < 0.2 else {}
    return own | {name: member() for name in rng.sample("abc", rng.randrange(3))}


def save(cli, **files):
    names = [name.replace("_", ".") for name in files]
    for name, text in zip(names, files.values(), strict=True):
        (cli.folder / name).write_bytes(text.encode("latin-1"))
    return names
