"""How a document relates to the default of its configuration object."""

import copy
import inspect
from collections.abc import Callable
from typing import Any

from ._sender import log


def filled(document: Any, default: Any) -> Any:
    """Adds the default's keys that the document lacks, at every depth."""
    if not (isinstance(document, dict) and isinstance(default, dict)):
        return document
    missing = {key: copy.deepcopy(each) for key, each in default.items() if key not in document}
    return {key: filled(each, default.get(key)) for key, each in document.items()} | missing


def turned_to_text(document: Any, default: Any, path: str) -> list[str]:
    """The paths at which text replaces a boolean, a number or a list."""
    if isinstance(document, dict) and isinstance(default, dict):
        below = (turned_to_text(document.get(k), v, f"{path}/{k}") for k, v in default.items())
        return [each for paths in below for each in paths]
    return [path] if isinstance(document, str) and isinstance(default, int | float | list) else []


class Decoder:
    """Turns a document into the value of a configuration object."""

    def __init__(
        self, path: str, default: Any, decode: Callable[[Any], Any] | None, fills: bool, warns: bool
    ) -> None:
        if inspect.iscoroutinefunction(decode):
            raise TypeError("a decoder cannot be async")
        if fills and not isinstance(default, dict):
            raise TypeError("fill=True needs a dict as the default")
        self._path = path.rstrip("/")
        self._default = default
        self._decode = decode
        self._fills = fills
        self._warns = warns

    def __call__(self, document: Any) -> Any:
        if self._fills:
            document = filled(document, self._default)
        value = self._decode(document) if self._decode else document
        if self._warns and (paths := turned_to_text(value, self._default, self._path)):
            self._warns = False
            advice = 'Use values="exact" or AVIARY_VALUES=exact.'
            log.warning("Text replaces the default's type at %s. %s", ", ".join(paths[:8]), advice)
        return value
