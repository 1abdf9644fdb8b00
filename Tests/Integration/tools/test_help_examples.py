"""The examples in the help of each command can be pasted."""

import json

import pytest
from harness import aviary


def below(command, words=()):
    """The words and the discussion of a command, and of its subcommands at any depth."""
    yield words, command.get("discussion", "")
    for each in command.get("subcommands", []):
        yield from below(each, (*words, each["commandName"]))


@pytest.mark.parametrize("columns", [50, 80])
def test_only_prose_is_wrapped(columns):
    root = json.loads(aviary.run("--experimental-dump-help").stdout)["command"]
    env = {"COLUMNS": str(columns)}
    wider = 0
    for words, discussion in below(root):
        if not discussion:
            continue
        shown = aviary.run(*words, "--help", env=env).stdout
        lines = discussion.partition("SETTINGS:\n")[0].splitlines()
        examples = [line for line in lines if line.startswith("  ")]
        assert [line for line in examples if line not in shown.splitlines()] == [], words
        wider += sum(len(line) > columns for line in examples)
        # The help of `aviary` itself has a fixed layout.
        if words:
            overview = shown.partition("USAGE:")[0]
            assert " ".join(" ".join(lines).split()) in " ".join(overview.split()), words
            prose = [line for line in overview.splitlines() if line not in examples]
            assert [line for line in prose if len(line) > columns and " " in line] == [], words
    assert wider > 0
