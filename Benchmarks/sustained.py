"""The client's PUT for ten minutes, on nodes of 1 GiB with default settings."""

from bench import Bench, Round, column
from results import AVIARY, ETCD
from secure import SecureAviary, SecureEtcd
from tls import grpc, wrk

MINUTES = 10
# Before that, the nodes' buffers of recent transactions are still growing.
FIRST_STEADY_MINUTE = 2


def one_minute(bench: Bench, aviary: SecureAviary) -> Round:
    """Has new slots, as a client would after a minute."""
    found = wrk(bench, aviary, "PUT", 60)
    found["memory"] = max(map(aviary.resident, range(3))) / 2**20
    return found


def section(bench: Bench) -> None:
    meminfo = bench.folder / "meminfo"
    meminfo.write_text(f"MemTotal: {2**20} kB\n")
    bind = 'mount --bind "$0" /proc/meminfo && exec "$@"'
    small_machine = ("unshare", "--map-root-user", "--mount", "sh", "-c", bind, str(meminfo))
    aviary = bench.start(SecureAviary, prefix=small_machine)
    etcd = bench.start(SecureEtcd)
    before = grpc(bench, etcd, "PUT", 30)
    minutes = [one_minute(bench, aviary) for _ in range(MINUTES)]
    bench.end(aviary)
    steady = minutes[FIRST_STEADY_MINUTE:]
    found = {AVIARY: steady, ETCD: [before, grpc(bench, etcd, "PUT", 30)]}

    what = "the client's PUT, sustained"
    rates = column(found, "rate")
    bench.add(what, "/s", {AVIARY: rates[AVIARY]}, headline="the client's PUT for ten minutes")
    bench.add(f"{what}, and etcd's for 30 s before and after", "/s", rates, (ETCD, ">=", 1.5))
    bench.add_cpu(what, found)
    failures = sum(each["failures"] for each in minutes)
    bench.add("refused or failed writes", "", {AVIARY: [failures]}, (None, "<=", 0))
    for title, part in ("3 to 6", steady[:4]), ("7 to 10", steady[4:]):
        what = f"resident memory of the largest node, minutes {title}"
        bench.add(what, "MiB", column({AVIARY: part}, "memory"))
