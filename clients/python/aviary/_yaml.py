"""PyYAML chooses how to write a value by its exact type, so it must be told about `Number`."""

from importlib.util import find_spec
from typing import Any

from ._json import Number


def register_numbers() -> None:
    """Lets all dumpers write a `Number` as a float. Does nothing without PyYAML."""
    try:
        # PyYAML is a package. A file yaml.py is the program's own, and must not run here.
        found = find_spec("yaml")
        if found is None or not found.submodule_search_locations:
            return
        from yaml.representer import SafeRepresenter
    except (ImportError, ValueError):
        return
    _register(SafeRepresenter)


def _register(kind: Any) -> None:
    # A subclass inherits the table until its first own entry, and has a copy from then on.
    if "yaml_representers" in vars(kind):
        kind.add_representer(Number, _represent)
    for subclass in kind.__subclasses__():
        _register(subclass)


def _represent(dumper: Any, number: Number) -> Any:
    return dumper.represent_data(float(number))
