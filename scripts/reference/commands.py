"""Prints docs/reference/commands.md, made from the help of all commands of an executable.

Run `python3 -m scripts.reference.commands EXECUTABLE` in the root of the repository.
"""

import argparse
import itertools
import os
import re
import subprocess
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .markdown import anchor, paragraphs, table

_INTRODUCTION = """\
# Commands

This page lists every command of `aviary`, with its arguments and options. `aviary help COMMAND` \
prints the same text, and `make docs` writes this page from it. For the common tasks, begin with \
the [guide to the command line](../guides/cli.md).
"""
_HEADING = re.compile(r"^([A-Z][A-Z ]*):[ \n]", re.MULTILINE)
# A long name has its meaning on the next line.
_ENTRY = re.compile(r"^  (?!See ')(\S.*?)(?:(?:\n )? {2,}(\S.*))?$", re.MULTILINE)
_MEANING_COLUMN = 26
_EVERYWHERE = ("--version", "-h, --help")


@dataclass(frozen=True)
class Command:
    executable: Path
    words: tuple[str, ...]
    # The parts of the help by their headings, such as USAGE.
    sections: dict[str, str]

    @classmethod
    def read(cls, executable: Path, *words: str) -> "Command":
        # No line is wrapped, and no variable of the user can change a default.
        environment = {"COLUMNS": "10000", "LD_LIBRARY_PATH": os.getenv("LD_LIBRARY_PATH", "")}
        text = subprocess.check_output(
            [executable, "help", *words], env=environment, encoding="utf-8"
        )
        parts = _HEADING.split(text)
        return cls(executable, words, dict(zip(parts[1::2], parts[2::2], strict=True)))

    @property
    def name(self) -> str:
        return " ".join(("aviary", *self.words))

    @property
    def abstract(self) -> str:
        return self.sections["OVERVIEW"].partition("\n")[0]

    @property
    def discussion(self) -> str:
        return self.sections["OVERVIEW"].partition("\n")[2]

    def groups(self) -> dict[str, list["Command"]]:
        """The subcommands, by the heading under which the help lists them."""
        return {
            heading: [
                self.read(self.executable, *self.words, re.split(r"[ ,]", name)[0])
                for name, _ in _entries(text)
            ]
            for heading, text in self.sections.items()
            if heading.endswith("COMMANDS")
        }


def page(executable: Path) -> str:
    root = Command.read(executable)
    connection = Command.read(executable, "get").sections["CONNECTION"]
    statuses = re.findall(r"^ +(\d+(?:\+N)?) +(.*)", root.sections["EXIT STATUS"], re.MULTILINE)
    groups = {name.split()[0].capitalize(): group for name, group in root.groups().items()}
    parts = [
        _INTRODUCTION,
        _prose(root.sections["GETTING STARTED"]),
        "## All commands",
        *(_index(f"{name.lower()} command", group) for name, group in groups.items()),
        "## Connection options",
        "The commands that talk to a running ensemble share these options.",
        _arguments(connection),
        "## Exit status",
        table(["status", "meaning"], statuses),
    ]
    for name, group in groups.items():
        parts.append(f"## {name} commands")
        for command in group:
            parts.extend(_describe(command, connection))
    return paragraphs(*parts)


def _describe(command: Command, connection: str) -> Iterator[str]:
    """The paragraphs about a command and all commands below it."""
    yield f"##{'#' * len(command.words)} {command.name}"
    yield _escaped(command.abstract)
    yield _block("\n".join(line.strip() for line in command.sections["USAGE"].splitlines()))
    yield _prose(command.discussion)
    if "SETTINGS" in command.sections:
        yield "Every [setting](settings.md) is also an option of this command."
    lists = [
        text
        for heading, text in command.sections.items()
        if heading not in ("OVERVIEW", "USAGE", "SETTINGS") and not heading.endswith("COMMANDS")
    ]
    yield _arguments("".join(text for text in lists if text != connection))
    if connection in lists:
        yield "It also takes the [connection options](#connection-options)."
    for group in command.groups().values():
        yield _index("subcommand", group)
        for subcommand in group:
            yield from _describe(subcommand, connection)


def _entries(text: str) -> list[tuple[str, str]]:
    """The names and meanings in a list of arguments or subcommands."""
    entries = []
    for name, meaning in _ENTRY.findall(text):
        # A name that fills its column has only one space after it.
        width = len(name) if meaning else _MEANING_COLUMN - len("  ")
        entries.append((name[:width].strip(), meaning or name[width:]))
    return entries


def _index(title: str, commands: list[Command]) -> str:
    rows = [(f"[`{c.words[-1]}`](#{anchor(c.name)})", _escaped(c.abstract)) for c in commands]
    return table([title, "purpose"], rows)


def _arguments(text: str) -> str:
    own = [(name, meaning) for name, meaning in _entries(text) if name not in _EVERYWHERE]
    return table(["argument", "meaning"], [(f"`{name}`", _escaped(m)) for name, m in own])


def _prose(text: str) -> str:
    """A help text as Markdown. Indented lines are examples or tables."""
    runs = itertools.groupby(text.splitlines(), key=lambda line: line.startswith(" "))
    parts = [(_block if indented else _escaped)("\n".join(lines)) for indented, lines in runs]
    return paragraphs(*(part.strip() for part in parts))


def _block(text: str) -> str:
    return f"```text\n{textwrap.dedent(text).rstrip()}\n```"


def _escaped(text: str) -> str:
    """Keeps the code spans of a text, and escapes other characters that Markdown would act on."""
    return re.sub(r"(`[^`]*`)|[\\*<\[~$]", lambda match: match[1] or f"\\{match[0]}", text)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("executable", type=Path)
    print(page(parser.parse_args().executable.resolve()))
