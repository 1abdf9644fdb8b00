"""A file as people save it gives the clean file's result, or a message that names the cause."""

import hashlib

import pytest
from harness.single import node as node
from harness.single import running as running

FORMS = [("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-8", "\r")]
LINE = "server.1=127.0.0.1:{seat.quorum}:{seat.election}"
JAAS = "java.security.auth.login.config={folder}/jaas"


@pytest.mark.parametrize(("encoding", "end"), [*FORMS, ("cp1252", "\r\n")])
def test_all_files_of_a_node(node, encoding, end):
    def save(name, *lines):
        (node.folder / name).write_bytes((end.join(lines) + end).encode(encoding))

    remark = "Größe … x=y"
    save("tokens", f"# {remark}", f"web Write {hashlib.sha256(b'web-token').hexdigest()} /app")
    save("token", "web-token")
    save("dynamic", f"  # {remark}", LINE.format(seat=node.seat).replace(":", r"\:"))
    save("data/myid", "1")
    module = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    save(
        "jaas",
        f"// {remark}",
        "Server {",
        module,
        "user_bob=1;",
        "// users",
        r'user_ann="pw\0551";',
        "};",
    )
    lines = ["http.anonymous=read", f"# {remark}", "http.tokens={folder}/tokens", JAAS]
    lines += ["dynamicConfigFile={folder}/dynamic", "sessionRequireClientSASLAuth=True"]
    node.save(end.join(lines), encoding).serve()
    assert "is not used" not in node.process.output()
    assert node.http.get("/v1/whoami").json["role"] == "read"
    assert node.command("set", "/app", "x", "--token", f"@{node.folder}/token").returncode == 0
    login = {"mechanism": "DIGEST-MD5", "username": "ann", "password": "pw-1"}
    client = node.kazoo(sasl_options=login)
    assert client.get("/app")[0] == b"x"
    client.stop()


@pytest.mark.parametrize(("encoding", "end"), FORMS)
def test_bodies_are_converted_and_values_are_not(running, encoding, end):
    http, top = running.http, f"/{encoding}"
    lines = f'{{"path":"/"}}{end}{{"path":"/a","text":"ö😀\\r\\n"}}{end}'.encode(encoding)
    http.put(f"/v1/tree{top}", lines).expect(200)
    body = f'{{"operations":{end}[{{"op":"set","path":"{top}","text":"ü"}}]}}{end}'
    http.post("/v1/transactions", body.encode(encoding)).expect(200)
    assert http.get(f"/v1/znodes{top}/a").json["text"] == "ö😀\r\n"
    assert http.get(f"/v1/znodes{top}").json["text"] == "ü"
    http.put(f"/v1/znodes{top}", lines).expect(200)
    assert http.get(f"/v1/znodes{top}?raw").body == lines


@pytest.mark.parametrize("encoding", ["utf-16-be", "utf-16-le", "utf-32", "cp1252"])
def test_another_encoding_is_named(running, tmp_path, encoding):
    line = '{"path":"/","text":"Größe"}\n'.encode(encoding)
    (file := tmp_path / "saved.properties").write_bytes(line)
    for method, target in [("PUT", "tree/o"), ("PUT", "documents/o"), ("POST", "transactions")]:
        refusal = running.http.request(method, f"/v1/{target}", line).problem(400, "bad-request")
        assert "save it as UTF-8" in refusal["detail"]
    for words in [
        ("get", "/", "--token", f"@{file}"),
        ("apply", "/o", file, "-y"),
        ("apply", "/o", file, "--format", "json", "-y"),
        ("config", "check", file),
    ]:
        ended = running.command(*words)
        assert ended.returncode != 0 and "save it as UTF-8" in ended.stderr, words
    running.http.get("/v1/znodes/o").expect(404)


@pytest.mark.parametrize(
    ("value", "cause"),
    [
        ("'secret'", "single quotes"),
        ('"${secret}"', "property of Java"),
        ("“secret”", "typographic"),
        ('"secret', "closing quote"),
        ("secret/1", "double quotes"),
    ],
)
def test_an_unclear_password_is_refused_with_its_line(node, value, cause):
    (node.folder / "jaas").write_text(f"Server {{\n a.Module required\n user_ann={value};\n}};\n")
    message = node.save(JAAS).refusal().partition("jaas:3: ")[2]
    assert cause in message and "secret" not in message


@pytest.mark.parametrize(
    ("lines", "warning"),
    [
        ("skipACL=false\nforceSync=true\njute.maxbuffer=0xfffff", None),
        ("minSessionTimeout=-1\nmaxSessionTimeout=-1\ntickTime=+2000", None),
        ("log.level=INFO\nbackup.interval=1h30m\ndisk.reserve=8 MB", None),
        ("tickTime=never\ntickTime=2s", "the last value is used"),
        ("autopurge.snapRetainCount=1", "so 3 is used"),
        ("snapSizeLimitInKb=-1\nautopurge.purgeInterval=-1", "so 0 is used"),
        ("snapshot.compression.method=\nssl.keyStore.location=", "is empty"),
        ("4lw.commands.whitelist=ruok,stats", "ignored: stats"),
        ("forceSync=no\nlocalSessionsEnabled=true", "has no effect"),
        ("log.dirs=/tmp/kafka", "is not used"),
        ('tickTime="2000"  # ms', "is read without"),
        ("backup.interval=24\nhistory.retention.time=30d", None),
        (LINE, "stands alone"),
        (LINE + "\nmyid=1\npeerType=observer", "peerType: is ignored"),
    ],
)
def test_settings_that_start(node, lines, warning):
    said = node.save(lines).check().stderr
    assert warning in said if warning else said == ""
    assert "Mode: standalone" in node.serve().four_letter_word("srvr")


@pytest.mark.parametrize("line", ["dataDir= # none", "sessionRequireClientSASLAuth="])
def test_an_empty_value_hides_no_data_and_opens_no_port(node, line):
    assert "aviary.cfg:1: " in node.save(line).refusal()


def test_one_run_names_all_problems(node):
    (node.folder / "tokens").write_text("a boss CN=a\nb read\n")
    lines = ["skipACL=yes", "oraclePath=/o", "http.anonymous=", "http.address=0.0.0.0"]
    said = node.save("\n".join([*lines, "http.tokens={folder}/tokens"])).refusal()
    for place in ("cfg:1:", "cfg:2:", "cfg:3:", "cfg:4:", "tokens: line 1", "tokens: line 2"):
        assert place in said
    assert "world:anyone" in said and "third member" in said
