"""What an executable offers to programs, as pairs of a subject and a fact.

Every fact is worded so that a program can rely on it. So a new fact breaks no program, and a
missing one does.
"""

import re
from collections import defaultdict
from pathlib import Path

BASELINE = Path(__file__).with_name("baseline")
# These depend on the traffic of the last seconds.
_SOMETIMES_NULL = ("p50Us", "p99Us")
_TYPES = {bool: "boolean", int: "number", float: "number", str: "string", list: "array"}


def text_of(offers):
    """One line for each subject."""
    facts = defaultdict(set)
    for subject, fact in offers:
        assert " " not in fact and " => " not in subject, (subject, fact)
        facts[subject].add(fact)
    return "".join(f"{name} => {' '.join(sorted(facts[name]))}\n" for name in sorted(facts))


def recorded(name):
    """The baseline's file `offers` or `functions`."""
    lines = (line.split(" => ") for line in (BASELINE / name).read_text().splitlines())
    return {(subject, fact) for subject, facts in lines for fact in facts.split()}


def shape(value, place=""):
    """The members of a JSON value at any depth, with their types."""
    if isinstance(value, dict):
        for name, member in value.items():
            # Ids and zxids are data, not names of members.
            name = re.sub(r"^(\d+|[0-9a-f]{16})$", "*", name)
            yield from shape(None if name in _SOMETIMES_NULL else member, f"{place}.{name}")
    elif isinstance(value, list):
        for element in value:
            yield from shape(element, f"{place}[]")
    yield f"{place}:{'null' if value is None else _TYPES.get(type(value), 'object')}"


def missing(promised, offered):
    """The promised facts that are not offered. A member that was null may have any type."""
    offered = set(offered)
    nullable = {(subject, re.sub(r":\w+$", ":null", fact)) for subject, fact in offered}
    return set(promised) - offered - nullable
