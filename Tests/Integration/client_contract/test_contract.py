"""Runs the table with the three clients and the command line.

A driver gets the arguments CALL, PATH and, unless it is the default, the timeout in seconds.
Its nodes are in AVIARY_ENDPOINTS. It prints one line: `ok`, or the code and outcome of its error.
The calls are:

    get             reads PATH, whose value must be `value`
    create          creates the sequential znode PATH/job
    create-many     creates such znodes with the values 0, 1, … until the file TEST_STOP exists,
                    and first prints a line for each: `applied`, or `CODE:OUTCOME`
    live            waits for the first state of the document PATH
    lock            takes the lock PATH, and releases it
    lock-within-1s  does the same with a `wait` of one second
    lock-at-once    does the same with a `wait` of 0
    register        registers PATH/server, and ends the registration
    hold            takes the lock PATH, creates the znode PATH-held, and works until it must stop
    outlast         holds the lock PATH for as long as its session's timeout, which is 12 s
    follow          follows PATH until its value is `new`
"""

import contextlib
import ssl
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary
from harness.client import children, znode
from harness.drivers import CONTRACT, DRIVERS, command_line
from harness.libraries import compile_library
from harness.waiting import eventually

from .script import HAND_OVERS, SHORT_RETENTION, TOKEN_CHANGES, Address
from .table import TABLE

STATUSES = {"ok": 0, "unavailable": 69, "applied": 74, "unknown": 74, "lock-lost": 76}
STATUSES |= {"unauthenticated": 77, "certificate": 77, "too-many-keys": 69}


@pytest.fixture(scope="module")
def stage(make_shared_ensemble, tmp_path_factory):
    folder = tmp_path_factory.mktemp("contract")
    compile_library(CONTRACT / "sleep.c", folder / "sleep.so")
    aviary.run("certificates", folder, "--nodes", "stranger").check_returncode()
    stranger = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    stranger.load_cert_chain(folder / "stranger.pem")
    usual = make_shared_ensemble(["aviary"])
    brief = make_shared_ensemble(["aviary"], settings={"idempotency.retention": "4s"})
    return usual.wait_sessions()[1], brief.wait_sessions()[1], stranger, folder


def wait_for_trouble(row, addresses, change):
    if "full" in row.addresses:
        eventually(lambda: all(each.refused_waits for each in addresses), "two waits are refused")
        first, second = (each.refused_waits[0] for each in addresses)
        assert abs(second - first) >= 8
    else:
        # Each change makes the client ask again.
        token_file = addresses[0].token_file
        eventually(lambda: change() and token_file.read_text() == "new", "the token is replaced")


def play(stage, client, row):
    usual, brief, stranger, folder = stage
    node = brief if row.addresses.endswith(SHORT_RETENTION) else usual
    name = f"{client}-{TABLE.index(row)}"
    path, clock = f"/{name}", folder / name
    with contextlib.ExitStack() as stack:
        http = stack.enter_context(node.client())
        http.put(znode(path), "value").expect(201)
        addresses = [
            stack.enter_context(
                contextlib.closing(
                    Address(script, node.seat.http, stranger, clock, (row.timeout or 0) + 4)
                )
            )
            for script in row.addresses.split()
        ]
        if row.addresses in HAND_OVERS:
            session = http.post("/v1/sessions", '{"timeout":"40s"}').expect(201).json["token"]
            held = http.post(f"/v1/locks{path}", Aviary_Session=session).expect(201)
            addresses[0].holder = znode(f"{path}/{held.json['token']}")
        variables = aviary.environment() | {"PYTHONPATH": str(aviary.ROOT / "clients/python")}
        variables["AVIARY_ENDPOINTS"] = ",".join(address.url for address in addresses)
        variables["AVIARY_KEEP_ORDER"] = "1"
        if "asleep" in row.addresses:
            variables |= {"LD_PRELOAD": str(folder / "sleep.so"), "TEST_SLEPT": str(clock)}
        token_file = addresses[0].token_file
        if row.addresses.endswith(TOKEN_CHANGES):
            token_file.write_text("old")
            variables["AVIARY_TOKEN"] = f"@{token_file}"
        command = command_line(row, path)
        if client in DRIVERS:
            command = [
                *DRIVERS[client],
                row.call,
                path,
                *([str(row.timeout)] if row.timeout else []),
            ]
        process = stack.enter_context(
            subprocess.Popen(
                command,
                env=variables,
                text=True,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
            )
        )
        stack.callback(process.kill)
        if row.call == "hold":
            eventually(lambda: http.get(znode(f"{path}-held")).status == 200, "the lock is held")
            (entry,) = http.get(children(path)).json["children"]
            http.delete(znode(f"{path}/{entry}")).expect(204)
        if row.call == "follow":
            wait_for_trouble(row, addresses, lambda: http.put(znode(path), "value"))
            http.put(znode(path), "new").expect(200)
            if client == "command":
                return int("new\n" not in process.stdout), [], "`watch` has ended"
        output, errors = process.communicate(timeout=45)
        http.close()
        # Unlike a read, this waits for a write whose answer the client has not waited for.
        stat = http.put(znode(path)).expect(200).json["stat"]
        # This also shows that no entry of a lock and no registration is left.
        assert stat["numChildren"] == row.writes or "revoked" in row.addresses, errors
        assert row.renewing in (None, sum(address.renewals > 0 for address in addresses))
        assert row.lock_requests in (None, addresses[0].lock_requests)
        assert row.entry_reads in (None, addresses[0].entry_reads)
        assert addresses[0].holder is None, "the client has got the lock beside its holder"
        assert sum(address.requests for address in addresses) <= row.most_requests
        is_crowded = row.call == "follow" and "full" in row.addresses
        assert errors.count("no room for more waiting") == is_crowded, errors
        return process.returncode, output.split(), errors


@pytest.fixture(scope="module", params=[*DRIVERS, "command"])
def plays(request, stage):
    """The rows mostly wait, so several run at once."""
    with ThreadPoolExecutor(8) as pool:
        yield request.param, {row: pool.submit(play, stage, request.param, row) for row in TABLE}


@pytest.mark.parametrize("row", TABLE, ids=lambda row: str(row)[:32])
def test_row(plays, row):
    client, started = plays
    status, words, errors = started[row].result()
    if client == "command":
        # A job of cron must not pile up during an outage, so the command keeps its status 69.
        told = "unavailable" if str(row) == "lock: outage" else row.told
        assert status == STATUSES[told], errors
    elif (client, row.told) == ("swift", "too-many-keys"):
        # This driver prints the error's kind.
        assert (status, words) == (0, ["unavailable", "not-applied"]), errors
    elif row.told in ("applied", "unknown"):
        assert (status, words[1:]) == (0, [row.told]), errors
    else:
        assert (status, words[:1]) == (0, [row.told]), errors
        assert row.told in ("ok", "lock-lost") or words[1] == "not-applied"
