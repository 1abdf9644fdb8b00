"""What systemd sees of a node and of wrapped programs: priorities, log lines and exit statuses."""

import json
import os
import re
import subprocess

import pytest
from harness import aviary
from harness.documents import blocks
from harness.processes import Process
from harness.waiting import eventually

WRAPPERS = [
    ("lock", "/lock"),
    ("exec", "/app"),
    ("elect", "/leader", "me"),
    ("register", "/web/a", "a:1"),
]


@pytest.fixture
def node(founded):
    founded[0].run("create", "/app/key", "value")
    return founded[0]


def test_a_wrapped_program_keeps_the_priority_of_the_start(node):
    for step in (0, 10):
        for words in WRAPPERS:
            command = (*words, "--dir", node.folder, "--", "nice")
            ended = aviary.run(*command, wrapper=("nice", "-n", str(step)))
            assert ended.stdout.strip() == str(min(19, os.nice(0) + step)), ended.stderr


def test_the_unit_of_the_manual_accepts_the_status_after_a_stop(node, tmp_path):
    (unit,) = blocks("docs/guides/programs.md", "As a service", "ini")
    accepted = int(re.search(r"^SuccessExitStatus=(\d+)$", unit.text, re.MULTILINE)[1])
    for words in WRAPPERS:
        program = ("sh", "-c", "echo is running; exec sleep 60")
        command = [aviary.binary(), *words, "--dir", node.folder, "--", *program]
        process = Process(words[0], command, tmp_path / words[0], env=aviary.environment()).start()
        eventually(lambda p=process: "is running" in p.output(), "the program runs")
        assert process.terminate() == accepted


def stream_name(file):
    status = os.stat(file)
    return f"{status.st_dev}:{status.st_ino}"


@pytest.mark.parametrize("is_journal", [True, False])
def test_only_the_journal_gets_priorities(nodes, tmp_path, is_journal):
    node, log = nodes[0], tmp_path / "journal"
    log.touch()
    (tmp_path / "file").touch()
    node.run("init", *node.place, "--backup-directory", tmp_path / "file/backups")
    node.configure({"unknownKey": 1})
    variables = {
        **aviary.environment(),
        "AVIARY_LOG_FORMAT": "json",
        "JOURNAL_STREAM": stream_name(log if is_journal else tmp_path),
    }
    node.process = Process("node", node.process.command, log, env=variables).start()
    node.wait_for_log("backups failed")
    node.process.terminate()

    priorities = {"info": "<6>", "notice": "<5>", "warning": "<4>", "error": "<3>"}
    seen = set()
    for line in log.read_text().splitlines():
        prefix, text = re.fullmatch(r"(<\d>|)(.*)", line).groups()
        level = "warning" if text.startswith("aviary: warning") else json.loads(text)["level"]
        assert prefix == (priorities[level] if is_journal else "")
        seen.add(level)
    assert seen >= {"info", "warning", "error"}


def test_the_reason_for_a_failed_start_is_an_error_in_the_journal(tmp_path):
    log = tmp_path / "journal"
    with log.open("w") as file:
        variables = {**aviary.environment(), "JOURNAL_STREAM": stream_name(log)}
        command = [aviary.binary(), "serve", "--config", tmp_path / "missing.cfg"]
        subprocess.run(command, env=variables, stderr=file, check=False)
    assert log.read_text().startswith("<3>aviary: ")


def test_an_idle_node_writes_each_snapshot_once(nodes):
    node = nodes[0]
    node.run("init", *node.place, "--backup-interval", "1s")
    node.start()

    def backups():
        return [path.with_suffix("") for path in node.folder.glob("backups/snapshot.*.sha256")]

    # A lost backup is made again, which shows that an interval has passed.
    for count in (1, 2):
        eventually(lambda n=count: node.process.output().count("backed up") >= n, "a backup")
        for path in backups():
            path.with_name(f"{path.name}.sha256").unlink()
            path.unlink(missing_ok=True)
    eventually(backups, "there is a backup")
    written = re.findall(r"wrote snapshot\S+", node.process.output())
    assert written and len(written) == len(set(written))


def test_sequential_numbers_continue_after_an_import(node, tmp_path):
    names = [node.run("create", "/queue/job-", "x", "--sequential") for _ in range(3)]
    node.run("rm", names[0])
    (tmp_path / "queue").write_text(node.run("export", "/queue") + "\n")
    node.run("import", "/copy", tmp_path / "queue")
    assert node.run("create", "/copy/job-", "x", "--sequential") == "/copy/job-0000000003"
