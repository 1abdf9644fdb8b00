"""Finds the generated parts of the pages, and fills them.

A part is between the lines `<!-- generated: KIND ARGUMENTS -->` and `<!-- end -->`. All other text,
including the examples, is edited in the page itself.
"""

import re
from collections.abc import Callable
from pathlib import Path

from . import ROOT, metrics, operations, problems, schemas

FOLDER = ROOT / "docs/reference"
_PART = re.compile(r"^<!-- generated: (.+) -->\n(?:(?!<!-- ).*\n)*(<!-- end -->)?", re.MULTILINE)


def resource_pages() -> list[Path]:
    """The pages that describe resources, the most used first."""
    names = ["znodes", "documents", "transactions", "events", "sessions"]
    names += ["backup", "cluster", "access"]
    return [FOLDER / f"http/{name}.md" for name in names]


def all_pages() -> list[Path]:
    others = ["http.md", "http/objects.md", "problems.md", "metrics.md"]
    return resource_pages() + [FOLDER / name for name in others]


def resources(page: Path) -> list[str]:
    """The addresses of the resources that a page describes."""
    parts = [match[1].split() for match in _PART.finditer(page.read_text(encoding="utf-8"))]
    return [words[1] for words in parts if words[0] == "resource"]


def updated(page: Path) -> str:
    """The text of a page with all its parts generated again."""

    def fill(part: re.Match[str]) -> str:
        kind, *arguments = part[1].split()
        if kind not in _KINDS:
            raise ValueError(f"{page}: there is no generated part of the kind {kind}")
        if not part[2]:
            raise ValueError(f"{page}: the part '{part[1]}' has no line <!-- end -->")
        return f"<!-- generated: {part[1]} -->\n\n{_KINDS[kind](*arguments)}\n\n<!-- end -->"

    return _PART.sub(fill, page.read_text(encoding="utf-8"))


def _index() -> str:
    return operations.index(
        {address: f"http/{page.name}" for page in resource_pages() for address in resources(page)}
    )


_KINDS: dict[str, Callable[..., str]] = {
    "index": _index,
    "conventions": operations.conventions,
    "parameters": operations.common_parameters,
    "headers": operations.answer_headers,
    "resource": operations.resource,
    "objects": schemas.objects,
    "problems": problems.codes,
    "metrics": metrics.with_prefixes,
}
