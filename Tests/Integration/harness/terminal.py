"""A person at a terminal, who takes a while to answer a command's questions."""

import os
import pty
import re
import select
import subprocess
import time
from dataclasses import dataclass

from . import aviary

_PROMPT = b"[y/N]"
_ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


@dataclass
class Conversation:
    returncode: int
    # All that the terminal has shown, without colours.
    text: str

    @property
    def questions(self):
        """For each question, all that the command has printed since the previous one."""
        return self.text.split(_PROMPT.decode())[:-1]

    def succeeded(self):
        assert self.returncode == 0, f"status {self.returncode}:\n{self.text}"
        return self


def converse(*arguments, env=None, answers="yyyyy", delay=3, meanwhile=None, timeout=90):
    """Runs `aviary` on a pseudo-terminal, and answers each question after `delay` seconds.

    `answers` has one letter for each question, and a further question fails the test.
    `meanwhile` is called while the first question is open.
    """
    keyboard, terminal = pty.openpty()
    # `join` asks at /dev/tty, so the terminal must be the controlling one.
    command = ["setsid", "--ctty", aviary.binary(), *map(str, arguments)]
    try:
        process = subprocess.Popen(
            command,
            env=aviary.environment() | (env or {}),
            stdin=terminal,
            stdout=terminal,
            stderr=terminal,
        )
    finally:
        os.close(terminal)
    deadline = time.monotonic() + timeout
    shown = bytearray()
    answered = 0
    try:
        while chunk := _read(keyboard, deadline, shown):
            shown += chunk
            if shown.count(_PROMPT) == answered:
                continue
            assert answered < len(answers), f"it asks too often:\n{_text(shown)}"
            if meanwhile and answered == 0:
                meanwhile()
            time.sleep(delay)
            os.write(keyboard, f"{answers[answered]}\n".encode())
            answered += 1
        return Conversation(process.wait(timeout), _text(shown))
    finally:
        process.kill()
        process.wait()
        os.close(keyboard)


def _read(keyboard, deadline, shown):
    """The next output, or nothing when the command has closed the terminal."""
    readable, _, _ = select.select([keyboard], [], [], max(0, deadline - time.monotonic()))
    assert readable, f"the command does not end:\n{_text(shown)}"
    try:
        return os.read(keyboard, 65_536)
    except OSError:  # Linux reports the end as EIO.
        return b""


def _text(shown):
    text = _ESCAPES.sub("", shown.decode(errors="replace")).replace("\r\n", "\n")
    # A progress bar overwrites its line.
    return "\n".join(line.rpartition("\r")[2] for line in text.split("\n"))
