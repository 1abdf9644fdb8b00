"""A person who knows only the runbook, and what the commands have printed."""

import os
import pty
import shlex
import subprocess

from harness import aviary, documents
from harness.managed import commands_in
from harness.waiting import eventually

RUNBOOK = "docs/operations/recovery.md"


class Administrator:
    """Fails the test if it is told to run any other command, or to add an option."""

    def __init__(self, login_variables):
        self._login_variables = login_variables
        self._printed = set()
        self._runbook = {
            line
            for block in documents.blocks(RUNBOOK, language="sh")
            for line in block.text.splitlines()
        }

    def run(self, command, on=None, status=0, **placeholders):
        """Runs a command with the login, or on the member `on`. Returns all that it prints."""
        is_in_runbook = (f"sudo {command}" if on else command) in self._runbook
        assert is_in_runbook or command in self._printed, f"nothing has shown `{command}`"
        assert all(name.isupper() for name in placeholders)
        if command == "systemctl start aviary":
            on.process.start()
            return ""
        words = [str(placeholders.get(word, word)) for word in shlex.split(command)]
        if words[0] == "aviary":
            words = [aviary.binary(), *words[1:], *(["--dir", on.folder] if on else [])]
        ended = _run_and_agree(words, {} if on else self._login_variables)
        assert ended.returncode == status, f"{command}: {ended.returncode}\n{ended.stdout}"
        self._printed.update(commands_in(ended.stdout))
        print(f"$ {command}\n{ended.stdout}")
        return ended.stdout

    def wait_for_status(self, text, status):
        return self._watch_status(lambda output: text in output, status, text)

    def wait_until_all_is_well(self):
        self._watch_status(lambda output: "NOTICE" not in output, 0, "all is well")

    def _watch_status(self, is_expected, status, what):
        def look():
            output = self.run("aviary status", status=status)
            return is_expected(output) and output

        return eventually(look, what, timeout=90, pause=0.5)


def _run_and_agree(words, variables):
    keyboard, terminal = pty.openpty()
    try:
        os.write(keyboard, b"y\n")
        return subprocess.run(
            words,
            env=aviary.environment() | variables,
            stdin=terminal,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=60,
            check=False,
        )
    finally:
        os.close(keyboard)
        os.close(terminal)
