"""The public types and functions of the three clients, as offers.

A new parameter with a default only adds a fact. A new one without a default changes `needs`.
"""

import dataclasses
import importlib
import inspect
import itertools
import json
import os
import re
import subprocess
import sys
import tempfile
import typing
from pathlib import Path
from unittest import mock


def collect(checkout):
    """`checkout` has a debug build."""
    for client in (python, javascript, swift):
        for subject, fact in client(checkout):
            yield f"{client.__name__} {subject}", re.sub(r"\s+", "", fact)


def python(checkout):
    with mock.patch("sys.path", [str(checkout / "clients/python"), *sys.path]):
        package = importlib.import_module("aviary")
    # A call without `values` has the mode of its client.
    with mock.patch.dict(os.environ, clear=True), package.Aviary() as client:
        mode = getattr(getattr(client, "_client", None), "_mode", lambda _: None)(None)
    effective = {"values/default=None": f"values/default={mode!r}"}
    for name in package.__all__:
        kind = getattr(package, name)
        fields = dataclasses.fields(kind) if dataclasses.is_dataclass(kind) else ()
        assigned = re.findall(r"self\.([a-z]\w*)(?::.*)? = ", inspect.getsource(kind))
        for field in [*(each.name for each in fields), *assigned, *kind.__annotations__]:
            yield name, field
        for key, member in inspect.getmembers(kind):
            # Programs get sessions and locks, and do not make them.
            if re.match("_[a-z]", key) or key == "__init__" and name in ("Lock", "Session"):
                continue
            if isinstance(member, property):
                yield name, key
            elif inspect.isfunction(member) and re.match("[a-z]|__(init|a?enter|a?exit)", key):
                yield from (
                    (f"{name}.{key}", effective.get(fact, fact)) for fact in python_function(member)
                )


def python_function(function):
    is_async = inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function)
    yield "async" if is_async else "plain"
    needed = []
    for place, each in enumerate(inspect.signature(function).parameters.values()):
        if each.kind == each.VAR_KEYWORD:
            for options in typing.get_args(each.annotation):
                yield from options.__annotations__
        elif each.kind != each.VAR_POSITIONAL:
            yield each.name
            if each.kind != each.KEYWORD_ONLY:
                yield f"${place}={each.name}"
            if each.default is each.empty:
                needed.append(each.name)
            else:
                yield f"{each.name}/default={each.default!r}"
    yield f"needs({','.join(needed)})"


def javascript(checkout):
    """From the declared types. Another test compares them with the code."""
    types = checkout / "clients/javascript/types/client.d.ts"
    command = ["node", Path(__file__).with_name("exports.cjs"), types]
    variables = os.environ | {"NODE_PATH": "/usr/share/nodejs"}
    return json.loads(subprocess.check_output(command, env=variables))


def swift(checkout):
    info = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))
    tool = Path(info["paths"]["runtimeResourcePath"]).parents[1] / "bin/swift-symbolgraph-extract"
    with tempfile.TemporaryDirectory() as folder:
        options = ["-target", info["target"]["triple"], "-skip-synthesized-members"]
        options += ["-I", checkout / ".build/debug/Modules"]
        options += ["-I", checkout / "Sources/CShims/CCurl"]
        options += ["-module-cache-path", checkout / ".build/debug/ModuleCache"]
        for module in ("AviaryKit", "AviaryClient"):
            command = [tool, "-module-name", module, "-output-dir", folder, *options]
            subprocess.run(command, check=True)
        for file in Path(folder).iterdir():
            graph = json.loads(file.read_text())
            yield from _swift_relationships(graph)
            for symbol in graph["symbols"]:
                parts = symbol["declarationFragments"]
                text = "".join(p["spelling"] for p in parts if p["kind"] != "internalParam")
                yield from swift_declaration(".".join(symbol["pathComponents"]), text)


def _swift_relationships(graph):
    """What types conform to, and what protocols ask of a program's own types."""
    names = {s["identifier"]["precise"]: ".".join(s["pathComponents"]) for s in graph["symbols"]}
    required = {}
    for each in graph["relationships"]:
        source, target = (
            names.get(each["source"]),
            names.get(each["target"], each.get("targetFallback")),
        )
        if source and each["kind"] == "conformsTo":
            yield source, f":{target}"
        elif source and each["kind"] == "requirementOf":
            required.setdefault(target, []).append(source)
    yield from ((name, f"needs({','.join(sorted(members))})") for name, members in required.items())


def swift_declaration(name, text):
    if not re.search(r"\b(func|init)\b", text):
        yield name, text
        return
    head, _, rest = text.replace("->", "→").partition("(")
    parameters, depth = [""], 0
    characters = iter(rest)
    for character in characters:
        depth += (character in "([{<") - (character in ")]}>")
        if depth < 0:
            break
        if character == "," and depth == 0:
            parameters.append("")
        else:
            parameters[-1] += character
    parameters = [each.strip() for each in parameters if each]
    # The needed parameters tell overloads apart.
    needed = ",".join(each.replace(" ", "") for each in parameters if " = " not in each)
    subject = f"{name.partition('(')[0]}({needed})"
    yield subject, f"{head}(){''.join(characters)}"
    yield from ((subject, each) for each in parameters if " = " in each)
    if "values: DocumentValue.Form? = nil" in parameters:
        # Each call with a plain form still compiles. DocumentTests checks that nil means text.
        yield subject, "values: DocumentValue.Form = .text"
    labels = [each.partition(":")[0].strip() for each in parameters]
    yield from ((subject, f"{a}<{b}") for a, b in itertools.combinations(labels, 2))
