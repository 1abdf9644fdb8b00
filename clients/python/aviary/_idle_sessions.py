"""Keeps the sessions of released locks for the next contenders."""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass

from ._loop import start_task
from ._sender import Sender
from ._session import Session, open_session
from ._tasks import beside, finish

_MOST = 8
_LONGEST_REST = 5


@dataclass(eq=False)
class Loan:
    """One contender's use of a session."""

    session: Session
    timeout: float
    """The one that was asked for. A node may have chosen another."""
    pid: int
    has_stray_request: bool = False
    """Whether a request without an answer could still create an entry."""
    is_entry_deleted: bool = False


class IdleSessions:
    """Threads and event loops share this. Whoever removes a loan owns its session."""

    def __init__(self, sender: Sender) -> None:
        self.sender = sender
        self._returned: dict[Loan, Session] = {}

    @asynccontextmanager
    async def borrowed(self, timeout: float, within: float) -> AsyncIterator[Loan]:
        """Gives the block a session that no other contender uses."""
        session = self._take(timeout) or await open_session(self.sender, timeout, within)
        loan = Loan(session, timeout, os.getpid())
        try:
            async with beside(session._keep_alive()):
                yield loan
        finally:
            if loan.is_entry_deleted and not loan.has_stray_request and not session.ended:
                self._keep(loan)
            else:
                await finish(session._close())

    def _take(self, timeout: float) -> Session | None:
        for loan, session in reversed(self._returned.copy().items()):
            fits = (loan.pid, loan.timeout) == (os.getpid(), timeout)
            if fits and session.remaining > session.timeout / 2:
                return self._returned.pop(loan, None)
        return None

    def _keep(self, loan: Loan) -> None:
        """An idle session is not renewed. So it expires if this loop ends before the timer."""
        self._returned[loan] = loan.session
        rest = min(_LONGEST_REST, loan.session.timeout / 4)
        asyncio.get_running_loop().call_later(rest, self._retire, loan)
        for oldest in list(self._returned)[:-_MOST]:
            self._retire(oldest)

    def _retire(self, loan: Loan) -> None:
        if session := self._returned.pop(loan, None):
            start_task(session._close())
