"""Lists the metrics that the Swift sources write, including those that need a setting."""

import re
from dataclasses import dataclass
from functools import cache

from . import ROOT
from .markdown import code_list, table

_CALL = re.compile(r'\b(?:singleSampleMetric|beginFamily)\(\s*(?="aviary_|"process_)')
_ARGUMENTS = re.compile(r'"(\w+)",\s*"([^"]*)"(,\s*isHistogram: true)?')


@dataclass(frozen=True)
class Metric:
    name: str
    kind: str
    labels: tuple[str, ...]
    meaning: str


@cache
def declared() -> list[Metric]:
    return [
        _metric(code)
        for file in sorted(ROOT.glob("Sources/API/**/*.swift"))
        for code in _CALL.split(file.read_text(encoding="utf-8"))[1:]
    ]


def with_prefixes(*prefixes: str) -> str:
    """A table of the metrics whose names have one of these prefixes after `aviary_`."""
    rows = [
        [f"`{metric.name}`", metric.kind, code_list(metric.labels), metric.meaning]
        for prefix in prefixes
        for metric in declared()
        if metric.name.removeprefix("aviary_").startswith(prefix)
    ]
    return table(["metric", "type", "labels", "meaning"], rows)


def _metric(code: str) -> Metric:
    """Reads the Swift code from the name of one metric to the name of the next."""
    arguments = _ARGUMENTS.match(code)
    if arguments is None:
        raise ValueError(f"cannot read the help text of the metric {code.splitlines()[0]}")
    name, meaning, is_histogram = arguments.groups()
    # The same rule as in PrometheusText.beginFamily.
    kind = "counter" if name.endswith("_total") else "histogram" if is_histogram else "gauge"
    first_sample = re.search(r"labels: \[([^\]]*)", code)
    labels = re.findall(r'\("(\w+)",', first_sample[1]) if first_sample else []
    return Metric(name, kind, tuple(labels), meaning)
