"""A command says what it has ignored, and the advice of messages and of the manual is true."""

import re
import subprocess

import pytest
from harness import aviary, documents
from harness.ports import free_port

RUNBOOK = "docs/operations/recovery.md"


def sentence(page, part):
    (found,) = [
        text for text in re.split(r"\. |\n", (aviary.ROOT / page).read_text()) if part in text
    ]
    return found


def test_an_option_with_two_values_is_refused(tmp_path):
    first, last = (f"127.0.0.1:{free_port()}" for _ in range(2))
    options = ("-e", first, f"--endpoints={last}", "--token", "hush", "--token", "other")
    env = {"HOME": str(tmp_path), "XDG_CONFIG_HOME": str(tmp_path)}
    ended = aviary.run("context", "run", *options, "--", "echo", "started", env=env)
    assert (ended.returncode, ended.stdout) == (64, "")
    assert ended.stderr.splitlines() == [
        f"aviary: --endpoints takes one value, but has 2: '{first}', '{last}'."
        " For several values, write --endpoints a,b,c",
        "aviary: --token takes one value, but has 2. Keep one of them",
    ]


def test_a_second_check_is_refused():
    checks = ("--check-command", "false", "--check-command", "true")
    ended = aviary.run("register", "/web/a", "x", *checks, "-e", f"127.0.0.1:{free_port()}")
    assert ended.returncode == 64
    assert "--check-command 'A && B'" in ended.stderr


@pytest.mark.parametrize(
    ("line", "command"),
    [("--endpoints a get /a", "get"), ("members --timeout 1s lead 1", "members lead")],
)
def test_an_option_before_its_command_is_explained(line, command):
    ended = aviary.run(*line.split())
    assert ended.returncode == 64
    assert f"Options follow the command. Put them after `aviary {command}`." in ended.stderr


def test_the_runbook_advises_yes_for_exactly_the_commands_that_take_it():
    advised = set(re.findall(r"`([a-z]+)[a-z ]*`", sentence(RUNBOOK, "add `--yes`")))
    page = (aviary.ROOT / RUNBOOK).read_text()
    blocks = "\n".join(block.text for block in documents.blocks(RUNBOOK, language="sh"))
    used = set(re.findall(r"aviary ([a-z]+)", blocks)) | set(re.findall(r"`aviary ([a-z]+)", page))
    assert "import" in used
    assert advised == {name for name in used if "--yes" in aviary.run("help", name).stdout}


def test_the_manual_says_how_watchers_start_in_an_outage():
    nowhere = ("-e", f"127.0.0.1:{free_port()}", "--timeout", "100ms")
    start = sentence("docs/guides/cli.md", "exit with 69")
    for command in ("watch", "events"):
        assert f"`{command}`" in start
        assert aviary.run(command, "/a", *nowhere).returncode == 69

    assert "waits" in sentence("docs/guides/cli.md", "`events --since`")
    words = [aviary.binary(), "events", "--since", "oldest", *nowhere]
    with subprocess.Popen(words, env=aviary.environment(), stderr=subprocess.PIPE) as events:
        try:
            assert b"still trying" in events.stderr.readline()
        finally:
            events.kill()
