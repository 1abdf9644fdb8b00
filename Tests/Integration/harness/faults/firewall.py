"""A firewall that has forgotten connections: it drops their packets without a word, and lets new
connections through."""

import ctypes
import os
import socket
import struct

_PIDFD_GETFD = 438
_SO_ATTACH_FILTER = 26
_libc = ctypes.CDLL(None, use_errno=True)


def forget(members, ports):
    """Lets both ends of all connections to these ports drop what comes in. Returns how many ends."""
    count = 0
    for member in members:
        pid = member.process.pid
        for name in os.listdir(f"/proc/{pid}/fd"):
            with _copy(pid, int(name)) as end:
                if end is not None and ports & _ports(end):
                    _drop_everything(end)
                    count += 1
    return count


class _copy:
    """A socket of another process; None for any other descriptor."""

    def __init__(self, pid, descriptor):
        self._pid, self._descriptor, self._socket = pid, descriptor, None

    def __enter__(self):
        process = os.pidfd_open(self._pid)
        copy = _libc.syscall(_PIDFD_GETFD, process, self._descriptor, 0)
        os.close(process)
        if copy < 0:
            return None
        try:
            self._socket = socket.socket(fileno=copy)
        except OSError:
            os.close(copy)
        return self._socket

    def __exit__(self, *_):
        if self._socket is not None:
            self._socket.close()


def _ports(end):
    """Of both sides of a connection; none for a socket that has no connection."""
    try:
        return {end.getsockname()[1], end.getpeername()[1]}
    except (OSError, IndexError, TypeError):
        return set()


def _drop_everything(end):
    instruction = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))
    program = struct.pack("HxxxxxxP", 1, ctypes.addressof(instruction))
    end.setsockopt(socket.SOL_SOCKET, _SO_ATTACH_FILTER, program)
