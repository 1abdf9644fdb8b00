"""Values as people type them, over HTTP and on the command line."""

import os
import pty
import re
import subprocess
import time
from datetime import UTC, datetime

import pytest
from harness import aviary
from harness.single import running as running
from harness.waiting import eventually


def test_a_moment_has_the_same_forms_everywhere(running):
    http = running.http
    zxid = http.put("/v1/znodes/color", "blue").expect(201).zxid
    second = int(time.time()) + 1
    eventually(lambda: time.time() > second + 0.01, "the second has begun")
    http.put("/v1/znodes/color", "red").expect(200)
    history = running.command("history", "/color", TZ="XXX-9").stdout
    printed = re.search(rf"{zxid} +(\S+ \S+)", history)[1]
    local = str(datetime.fromtimestamp(second))
    iso = datetime.fromtimestamp(second, UTC).isoformat()
    for moment in (second, second * 1000, iso, local, printed):
        assert http.get(f"/v1/znodes/color?raw&at={moment}".replace(" ", "+")).text == "blue"
        assert running.command("get", "/color", "--at", str(moment)).stdout == "blue\n"
        plan = http.post("/v1/rollbacks", {"path": "/color", "to": moment, "dryRun": True}).json
        assert plan["to"] >= zxid and [each["path"] for each in plan["change"]] == ["/color"]
    assert zxid in http.get(f"/v1/znodes/color?at={int(zxid, 16)}").expect(400).json["detail"]


def test_other_spellings(running):
    http = running.http
    http.put("/v1/znodes/app/a?parents=True&ttl=1h30m").expect(201)
    assert http.get("/v1/children/app/?consistency=Linearizable").json["children"] == ["a"]
    http.get("/v1/cluster/").expect(200)
    assert "52428800" in running.command("quota", "/app", "--max-bytes", "50MiB").stdout
    assert running.command("get", "/app", "--timeout", "5").returncode == 0
    for slash in ("/", "%2F"):
        http.delete(f"/v1/znodes/app{slash}?recursive").problem(400, "bad-path")
    assert "/v1/tree" in http.get("/v1/znodes/app?recurse").expect(400).json["detail"]


def test_the_advice_of_an_import_works(running, tmp_path):
    refused = running.command("import", "/z", tmp_path, "--dry-run")
    assert refused.returncode == 64 and "is a folder" in refused.stderr
    (tmp_path / "lines").write_text('{"path":"/","text":"a"}\n')
    arguments = ("import", "/x/y/z", tmp_path / "lines")
    assert "--parents" in running.command(*arguments).stderr
    running.command(*arguments, "--parents", "--dry-run").check_returncode()
    running.http.get("/v1/znodes/x").expect(404)
    running.command(*arguments, "--parents").check_returncode()
    assert running.command("get", "/x/y/z").stdout == "a\n"


@pytest.mark.parametrize(
    "command",
    [
        "ls /odd",
        "tree /odd",
        "export /odd",
        "get /odd --raw",
        "get /\u202e",
        "set /\x1b[2J\u202e x",
    ],
)
def test_a_terminal_gets_no_control_or_direction_character(running, command):
    running.http.put("/v1/znodes/odd", "\x1b[2J\u202e")
    running.http.put("/v1/znodes/odd/%E2%80%AE")
    reader, terminal = pty.openpty()
    words = [aviary.binary(), *command.split(), "-e", f"127.0.0.1:{running.seat.http}"]
    subprocess.run(words, stdout=terminal, stderr=terminal, check=False, timeout=30)
    os.write(terminal, b"\0")
    shown = b""
    while not shown.endswith(b"\0"):
        shown += os.read(reader, 1 << 16)
    os.close(reader)
    os.close(terminal)
    assert rb"\u202e" in shown and "\u202e".encode() not in shown and b"\x1b[2J" not in shown
