"""What several of the manual's procedures do and check on a busy ensemble."""

import json
import re

from .application import CONFIG
from .client import document, znode


def moment(ensemble):
    """The zxid of the present state."""
    with ensemble.client() as http:
        return http.get(znode("/", consistency="linearizable")).expect(200).zxid


def read(ensemble, path=CONFIG):
    with ensemble.client() as http:
        return http.get(document(path, values="text")).expect(200).json


def entries(ensemble, lock):
    return ensemble.run("ls", lock).split()


def write(ensemble, *arguments):
    """Runs a command that writes, and returns its zxid."""
    return json.loads(ensemble.run(*arguments, "--json"))["zxid"]


def spoil_configuration(ensemble):
    """Changes, deletes and adds a key. Returns the last good moment."""
    good = moment(ensemble)
    ensemble.run("set", f"{CONFIG}/color", "red", "-m", "Try red")
    ensemble.run("rm", f"{CONFIG}/db/pool")
    ensemble.run("set", f"{CONFIG}/shape", "round")
    return good


def fill_large(ensemble, path, letter):
    """Writes 3 MB to 30 children, which is too much for one transaction. Returns the document."""
    values = {f"part-{number}": letter * 100_000 for number in range(30)}
    with ensemble.client() as http:
        for name, value in values.items():
            http.put(znode(f"{path}/{name}", parents=True), value).expect(200, 201)
    return values


def excepting(*paths):
    return [word for path in paths for word in ("--except", path)]


def warnings_in(text):
    return "\n".join(re.findall(r"(?m)^(?:aviary: )?warning:.*", text))
