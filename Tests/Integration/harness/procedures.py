"""What several of the manual's procedures do and check on a busy ensemble."""

import contextlib
import json
import re

from .application import CONFIG, QUEUE, Harm
from .client import document, znode
from .waiting import eventually

ORDERS = {str(number): "paid" for number in range(200)}
ORDER_PATHS = [f"/orders/{name}" for name in ORDERS]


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
    return "\n".join(re.findall(r"(?m)^(?:aviary: )?warning:.*(?:\n  .*)*", text))


@contextlib.contextmanager
def losing_writes(ensemble, afterwards=()):
    """The disaster itself harms the application. Only the harms `afterwards` may follow it."""
    ensemble.app.expect(Harm.LOST_LOCK, Harm.LOST_JOB, Harm.REPEATED_JOB, Harm.REWOUND_COUNTER)
    yield
    # The queue uses the lost sequence numbers again. An operator arrives when that is over.
    last = f"job-{ensemble.app.added_jobs:010}"
    eventually(lambda: min(read(ensemble, QUEUE)) > last, "the queue moves on", 120, pause=0.2)
    ensemble.app.check()
    ensemble.app.expect(*afterwards)


def wait_for_status(ensemble, text, status):
    def look():
        ended = ensemble.attempt("status")
        assert ended.returncode == status and text in ended.stdout + ended.stderr, ended.stdout
        return True

    eventually(look, f"the status says {text!r}", timeout=90, pause=0.5)


def hold(ensemble):
    """Returns a held node, which alone has the orders."""
    node = ensemble.members[2]
    # Its last jobs may be done already, and the way back cannot know that.
    with losing_writes(ensemble, afterwards=[Harm.REPEATED_JOB]):
        ensemble.diverge(node, ORDER_PATHS)
    wait_for_status(ensemble, f"Node {node.number} is held", status=1)
    eventually(lambda: node.get("/v1/recovery/report").expect(200), "the report is ready", 300)
    return node
