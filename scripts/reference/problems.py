"""Lists the problem codes that the Swift sources declare."""

import re

from . import ROOT
from .markdown import table

_DECLARATION = re.compile(
    r'= ProblemCode\(\s*"(?P<code>[\w-]+)",\s*(?P<status>\d+),\s*"[^"]*",\s*'
    r'(?P<quotes>"""|")(?P<meaning>[^"]*)(?P=quotes)(?P<retryable>,\s*isRetryable: true)?\s*\)'
)


def codes() -> str:
    """A table of all codes, sorted by status."""
    source = (ROOT / "Sources/Rules/APITypes/ProblemCode.swift").read_text(encoding="utf-8")
    rows = [
        [
            match["status"],
            f"`{match['code']}`",
            "yes" if match["retryable"] else "no",
            match["meaning"].replace("\\\n", ""),
        ]
        for match in _DECLARATION.finditer(source)
    ]
    if len(rows) != source.count("= ProblemCode("):
        raise ValueError("ProblemCode.swift declares a code in a form that this script cannot read")
    return table(["status", "code", "retryable", "meaning"], sorted(rows))
