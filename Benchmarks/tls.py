"""The GET and PUT of Aviary's Python client, beside etcd's gRPC and Consul, all with TLS."""

import os
import secrets
import signal
import struct
import subprocess
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from bench import KEYS, Bench, Round, column
from cost.deployment import CLIENT_FIELDS, GET_QUERY, PUT_QUERY
from results import AVIARY, ETCD
from secure import SecureAviary, SecureConsul, SecureEtcd
from systems import wait_until

Secure = SecureAviary | SecureEtcd | SecureConsul
# The same number for each of three nodes.
CONNECTIONS = 63
# wrk resumes TLS sessions if it can, which Aviary does not allow. OpenSSL's settings can turn off a
# client's tickets only for TLS 1.2. So only this version compares full handshakes.
FULL_HANDSHAKES = """
openssl_conf = library
[library]
ssl_conf = ssl
[ssl]
system_default = defaults
[defaults]
MaxProtocol = TLSv1.2
Options = -SessionTicket
"""


# The idempotency key of Aviary's writes, as a placeholder of tls.lua.
KEYS_OF_WRITES = {"PUT": "{slot}", "PUT with a new key": "{unique}", "PUT without a key": None}
# Aviary's rate ÷ etcd's.
TARGETS = {"GET": 2, "shared GET": 1.2, "PUT": 1.5, "PUT without a key": 1.8}


def request(system: Secure, work: str) -> tuple[str, str, str, dict[str, str]]:
    """The method, target, body and header fields, with the placeholders of tls.lua."""
    is_write = work in KEYS_OF_WRITES
    arguments = system.write() if is_write else system.read(linearizable=work == "GET")
    named = dict(zip(arguments[1::2], arguments[2::2], strict=True))
    target, fields = named["--target"], {"Connection": "close"} if work == "connect" else {}
    if isinstance(system, SecureAviary):
        fields |= CLIENT_FIELDS
        target += PUT_QUERY if is_write else GET_QUERY if work == "GET" else ""
        if key := KEYS_OF_WRITES.get(work):
            fields["Idempotency-Key"] = key
    return named.get("--method", "GET"), target, named.get("--body", ""), fields


def window(system: Secure, sent: Callable[[], tuple[int, ...]], skip: int, seconds: float) -> Round:
    """Begins when each thread has sent `skip` requests, so that connecting does not count."""
    wait_until(f"answers of {system.name}", lambda: min(sent()) >= skip)
    count, cpu, begin = sum(sent()), system.cpu(), time.monotonic()
    time.sleep(seconds)
    wait_until(f"answers of {system.name}", lambda: sum(sent()) > count)
    count, cpu = sum(sent()) - count, system.cpu() - cpu
    return {"rate": count / (time.monotonic() - begin), "cpu": cpu / count, "count": count}


def wrk(bench: Bench, system: Secure, work: str, seconds: float) -> Round:
    *message, fields = request(system, work)
    servers = system.leader_last()[: 3 if work in KEYS_OF_WRITES else 1]
    environment = {f"PORT_{i + 1}": each.partition(":")[2] for i, each in enumerate(servers)}
    if work == "connect":
        (bench.folder / "openssl.cnf").write_text(FULL_HANDSHAKES)
        environment["OPENSSL_CONF"] = str(bench.folder / "openssl.cnf")
    command = ["wrk", f"--threads={len(servers)}", f"--connections={CONNECTIONS}", "--timeout=60"]
    command += [f"--duration={seconds + 120:.0f}", f"--script={Path(__file__).parent}/tls.lua"]
    command += [f"--header={name}: {value}" for name, value in fields.items()]
    command += [f"https://{servers[0]}", "--", *map(str, message), str(KEYS), secrets.token_hex(11)]
    layout = struct.Struct(f"{len(servers)}q")
    with tempfile.TemporaryFile(dir="/dev/shm") as counters:
        counters.truncate(layout.size)
        file = counters.fileno()
        process = subprocess.Popen(
            [*command, str(file)],
            stdout=subprocess.PIPE,
            env=os.environ | environment,
            pass_fds=[file],
        )
        try:
            # With 600 PUTs each, the three threads have written every znode, and begun every slot.
            skip = 2 * CONNECTIONS if work == "connect" else 600
            found = window(
                system, lambda: layout.unpack(os.pread(file, layout.size, 0)), skip, seconds
            )
        finally:
            process.send_signal(signal.SIGINT)
            output, _ = process.communicate()
    if failures := int(output.splitlines()[-1]):
        bench.note(f"In one round of {system.name} ({work}), {failures:,} requests failed.")
        # A client would drop a slot after a failure, but tls.lua goes on with it.
        if failures > found["count"] / 50 or (work == "PUT" and isinstance(system, SecureAviary)):
            raise SystemExit("too many requests have failed")
    return found | {"failures": failures}


def grpc(
    bench: Bench, system: SecureEtcd, work: str, seconds: float, connections: int = CONNECTIONS
) -> Round:
    """Has as many requests under way as wrk, at the same nodes. A read is linearizable."""
    program = bench.folder / "Grpc"
    if not program.exists():
        source = Path(__file__).parent / "programs/Grpc/main.c"
        subprocess.run(
            ["cc", "-O2", "-Wall", source, "-lnghttp2", "-lssl", "-o", program], check=True
        )
    servers = system.leader_last()[: 3 if work == "PUT" else 1]
    ports = [system.grpc_servers[each].partition(":")[2] for each in servers]
    with tempfile.TemporaryFile(dir="/dev/shm") as counter:
        counter.truncate(8)
        file = counter.fileno()
        numbers = map(str, (connections, CONNECTIONS // connections, KEYS, file))
        command = [str(program), "Put" if work == "PUT" else "Range", *numbers, *ports]
        with subprocess.Popen(command, pass_fds=[file]) as process:
            try:
                found = window(
                    system, lambda: struct.unpack("q", os.pread(file, 8, 0)), KEYS, seconds
                )
                if process.poll() is not None:
                    raise SystemExit("a request to etcd has failed")
                return found
            finally:
                process.kill()


def add_rows(
    bench: Bench, what: str, found: dict[str, list[Round]], target: float | None, headline: str
) -> None:
    targets = [(ETCD, ">=", target)] if target else []
    bench.add(what, "/s", column(found, "rate"), *targets, headline=headline)
    bench.add_cpu(what, found)


def section(bench: Bench) -> None:
    aviary = bench.start(SecureAviary)
    etcd = bench.start(SecureEtcd)
    systems = aviary, etcd, bench.start(SecureConsul)
    # The writes come first, because they create the values.
    seconds = bench.long_seconds
    for work, detail in ("PUT", "in a burst"), ("GET", "linearizable"):
        runs = {system.name: partial(wrk, bench, system, work, seconds) for system in systems}
        runs[ETCD] = partial(grpc, bench, etcd, work, seconds)
        runs["shared"] = partial(grpc, bench, etcd, work, seconds, connections=3)
        others = [each for each in KEYS_OF_WRITES if each != work] if work == "PUT" else []
        runs |= {each: partial(wrk, bench, aviary, each, seconds) for each in others}
        found = bench.alternate(runs)
        shared = {AVIARY: found[AVIARY], ETCD: found.pop("shared")}
        variants = {each: {AVIARY: found.pop(each), ETCD: found[ETCD]} for each in others}
        what = f"the client's {work}"
        add_rows(bench, what, found, TARGETS[work], headline=f"{what}: TLS, {detail}")
        what += ", and etcd's clients share 3 connections"
        add_rows(bench, what, shared, TARGETS.get(f"shared {work}"), headline=what)
        for name, rounds in variants.items():
            add_rows(bench, name, rounds, TARGETS.get(name), headline=f"{name}: TLS, in a burst")
    seconds = bench.options.seconds
    found = bench.alternate({s.name: partial(wrk, bench, s, "connect", seconds) for s in systems})
    what = "a new connection with TLS 1.2, and a local GET"
    bench.add(what, "/s", column(found, "rate"))
    bench.add_cpu(what, found)
