"""Reads callgrind's files, and sums them up."""

import re
from pathlib import Path

# The key is (kind, function). A kind is an event of callgrind, the same with a "+" for the cost of
# a function with all that it calls, "calls", or a helper for what the function spends in it.
# A function is "object:symbol". Callgrind adds '2 if a function has called itself.
Counts = dict[tuple[str, str], float]
HELPER_NAMES = ("memcpy", "swift_retain", "swift_allocObject", "swift_beginAccess")
HELPERS = re.compile(f":_*({'|'.join(HELPER_NAMES)})")


def read_dump(path: Path, counts: Counts, weight: float) -> None:
    """Adds a file of callgrind to `counts`."""
    names: dict[tuple[str, str], str] = {}
    now = dict.fromkeys(("ob", "fn", "cob", "cfn"), "")
    events: list[str] = []
    callee = ""
    for line in path.read_text(errors="replace").splitlines():
        field, _, rest = line.partition("=")
        if field in now:
            number, _, name = rest.partition(" ")
            name = Path(name).name if field.endswith("ob") else name
            now[field] = names.setdefault((field[-2:], number), name)
        elif field == "calls":
            callee = f"{now['cob'] or now['ob']}:{now['cfn']}"
            now["cob"] = ""
            counts["calls", callee] += weight * int(rest.split()[0])
        elif line.startswith("events:"):
            events = line.split()[1:]
        elif line[:1].isdigit():
            values = line.split()[1:]
            if callee:
                cost = weight * int(values[0] if values else 0)
                counts["Ir+", callee] += cost
                if helper := HELPERS.search(callee):
                    counts[helper[1], f"{now['ob']}:{now['fn']}"] += cost
            elif now["ob"] != "turns.so":
                for event, value in zip(events, values, strict=False):
                    counts[event, f"{now['ob']}:{now['fn']}"] += weight * int(value)
            callee = ""


COLUMNS = {
    "instructions": ("Ir", ""),
    "allocations": ("calls", r":(malloc|calloc|realloc|posix_memalign|aligned_alloc)('2)?$"),
    "retains + releases": ("calls", r":swift_(retain|release)(_n)?('2)?$"),
    "access checks": ("calls", r":swift_beginAccess$"),
    "system calls": ("sysCount", ""),
}


def summary(counts: Counts) -> dict[str, float]:
    return {
        title: sum(n for (k, name), n in counts.items() if k == kind and re.search(pattern, name))
        for title, (kind, pattern) in COLUMNS.items()
    }
