"""Reads one resource again and again, and asks only for what has changed."""

import math
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ._connection import Request, Shortcut
from ._json import loads, patched
from ._response import Response
from ._sender import Sender, source_of
from ._values import AviaryError, expecting, tag_of

_PATCH = "application/merge-patch+json"
_MISSING = '"0"'


class Reader:
    def __init__(self, sender: Sender, target: str, **query: str) -> None:
        self.sender = sender.spread()
        self.tag: str | None = None
        self.document: Any = None
        """The whole resource with that tag; None if it is missing. Programs get only copies."""
        self._request = Request("GET", target, {**query, "consistency": "linearizable"})
        self._has_patches = target.startswith("/v1/documents")
        self._shortcut: Shortcut | None = None

    async def read(self, waits: bool, timeout: float | None = math.inf) -> Response | None:
        """Updates `tag` and `document`. Returns the answer, or None for a missing resource."""
        shortcut, self._shortcut, writes = self._shortcut, None, self.sender.writes
        request = replace(self._request, headers={"If-None-Match": self.tag})
        if self.document is not None and self._has_patches:
            headers = {**request.headers, "Accept": f"{_PATCH}, application/json"}
            request = replace(request, headers=headers)
        if waits:
            request = replace(request, wait=10, shortcut=shortcut, subscribes=True)
        with expecting("no-node"):
            answer = await self.sender.send(request, timeout)
            if answer.status_code == 304:
                return answer
            if (document := self._whole(answer)) is None:
                answer = await self.sender.send(self._request, timeout)
                document = document_of(answer)
            if "Aviary-Zxid" not in answer.headers:
                raise AviaryError("not-aviary", "A proxy has removed the zxid of the answer.")
            self.tag = tag_of(answer)
            self.document = document
            self._shortcut = Shortcut(source_of(answer).node, answer.headers["Aviary-Zxid"], writes)
            return answer
        self.tag = _MISSING
        self.document = None
        return None

    def _whole(self, answer: Response) -> Any:
        """None after a patch that cannot be used."""
        if not answer.headers.get("Content-Type", "").startswith(_PATCH):
            return document_of(answer)
        with suppress(ValueError, RecursionError):
            patch = loads(answer.content)
            if isinstance(patch, dict) and self.document is not None:
                return patched(self.document, patch)
        return None


def document_of(answer: Response) -> Any:
    try:
        return loads(answer.content)
    except (ValueError, RecursionError) as error:
        raise AviaryError("not-aviary", f"The answer cannot be read: {error!r}") from None
