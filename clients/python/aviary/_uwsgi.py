"""uWSGI forks without Python's hooks. A worker can hang if a thread runs at that moment."""

import os
import sys
from collections.abc import Callable
from typing import Any


def _server() -> Any:
    module = sys.modules.get("uwsgi")
    return module if hasattr(module, "worker_id") else None


def will_fork() -> bool:
    server = _server()
    return bool(server) and server.worker_id() == 0 and server.masterpid() in (0, os.getpid())


def lacks_threads() -> bool:
    return not getattr(_server(), "has_threads", True)


def after_fork(action: Callable[[], None]) -> None:
    earlier = getattr(_server(), "post_fork_hook", lambda: None)

    def hook() -> None:
        earlier()
        action()

    _server().post_fork_hook = hook
