"""A client for Aviary: `Aviary` blocks, and `AsyncAviary` is for asyncio. Durations are seconds."""

from ._blocking import Aviary
from ._client import AsyncAviary
from ._coordination import Lock
from ._session import Session
from ._values import ACLEntry, AviaryError, Document, Event, Operation, Stat, Written, Znode

__all__ = [
    "ACLEntry",
    "AsyncAviary",
    "Aviary",
    "AviaryError",
    "Document",
    "Event",
    "Lock",
    "Operation",
    "Session",
    "Stat",
    "Written",
    "Znode",
]
