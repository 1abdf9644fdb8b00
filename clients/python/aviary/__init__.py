"""A client for Aviary: `Aviary` blocks, and `AsyncAviary` is for asyncio. Durations are seconds."""

from . import _yaml
from ._blocking import Aviary
from ._client import AsyncAviary
from ._config import AsyncConfig, Config
from ._coordination import Lock
from ._registration import AsyncRegistration, Registration
from ._response import Response
from ._session import Session
from ._values import ACLEntry, AviaryError, Document, Event, Operation, Stat, Written, Znode

__all__ = [
    "ACLEntry",
    "AsyncAviary",
    "AsyncConfig",
    "AsyncRegistration",
    "Aviary",
    "AviaryError",
    "Config",
    "Document",
    "Event",
    "Lock",
    "Operation",
    "Registration",
    "Response",
    "Session",
    "Stat",
    "Written",
    "Znode",
]

_yaml.register_numbers()
