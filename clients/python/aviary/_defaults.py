"""How a document relates to the default of its configuration object."""

import copy
import inspect
from collections.abc import Callable
from typing import Any


def filled(document: Any, default: Any) -> Any:
    """Adds the default's keys that the document lacks, at every depth."""
    if not (isinstance(document, dict) and isinstance(default, dict)):
        return document
    missing = {key: copy.deepcopy(each) for key, each in default.items() if key not in document}
    return {key: filled(each, default.get(key)) for key, each in document.items()} | missing


class Decoder:
    """Turns a document into the value of a configuration object."""

    def __init__(self, default: Any, decode: Callable[[Any], Any] | None, fills: bool) -> None:
        if inspect.iscoroutinefunction(decode):
            raise TypeError("a decoder cannot be async")
        if fills and not isinstance(default, dict):
            raise TypeError("fill=True needs a dict as the default")
        self._default = default
        self._decode = decode
        self._fills = fills

    def __call__(self, document: Any) -> Any:
        if self._fills:
            document = filled(document, self._default)
        return self._decode(document) if self._decode else document
