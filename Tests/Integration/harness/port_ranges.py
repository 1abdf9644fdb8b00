"""Neighbouring ports, as `aviary local` needs them."""

import socket
from contextlib import suppress

from .ports import free_port


def ports_in_a_row(count):
    """The first of `count` neighbouring ports that are free now."""
    for first in iter(free_port, None):
        with suppress(OSError):
            for port in range(first + 1, first + count):
                socket.create_server(("127.0.0.1", port)).close()
            return first
