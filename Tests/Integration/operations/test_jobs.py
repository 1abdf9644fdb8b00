"""An operator's jobs with the Debian package, by the manual's own commands, beside a writer."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest
from harness.managed import code_in, forged, shorten_certificate
from harness.waiting import eventually

from .machines import INIT, INVITE, JOIN, LOGIN, REPLACE, copy, join, run, steps, wait_for_status

(FROM_SURVIVOR,) = steps("operations/recovery", "From a surviving disk")
(FROM_BACKUP,) = steps("operations/recovery", "From a backup")
STOP = "systemctl stop aviary"
EMPTY = f"{STOP}; find /var/lib/aviary -mindepth 1 -delete"
NODES = ",".join(f"{name}.example.org" for name in ("a", "b", "c", "d", "renamed"))
WRITER = f"-e {NODES} --cacert /tmp/writer.pem --token @/tmp/writer.token"


class Writer:
    """Writes numbered znodes, always with the same token and CA certificate."""

    def __init__(self, machine):
        self.machine = machine
        run(
            machine,
            "aviary access add writer write >writer.token; cp /etc/aviary/ca.pem writer.pem",
        )
        machine.path("/tmp/writer").write_text(
            f"for n in $(seq 99999); do aviary set /log/$n x {WRITER} && echo $n; sleep 0.1; done"
            " >>/tmp/acknowledged"
        )
        run(machine, "touch acknowledged; systemd-run --unit writer bash /tmp/writer")

    def acknowledged(self):
        return set(self.machine.path("/tmp/acknowledged").read_text().split())

    def stored(self):
        return set(run(self.machine, f"aviary ls /log {WRITER}").split())

    def check(self):
        before = self.acknowledged()
        eventually(lambda: self.acknowledged() > before, "the writer goes on")
        assert self.acknowledged() <= self.stored()


def set_up(a, b, c, d):
    run(a, "aviary set /kept value")
    # As Debian's installer does.
    run(b, "sed 's/10.7.0.2 /127.0.1.1 /' /etc/hosts >hosts; cat hosts >/etc/hosts")
    run(a, INIT.strip() + " --backup-interval 10s")
    writer = Writer(a)
    join(b, "b", a)
    used = join(c, "c", b)
    wait_for_status(c, "1 node may fail")
    fresh = code_in(run(a, INVITE))
    for code, cause in (
        (used, "has been used"),
        (code_in(run(a, "aviary invite --expires 1ms")), "has expired"),
        (forged(fresh, "secret"), "does not know"),
        (forged(fresh, "fingerprint"), "was not sent"),
    ):
        assert cause in run(d, f"! aviary join {code} --address d.example.org 2>&1")
    return writer


def give_and_revoke_access(a, _, c, laptop):
    adding, login = LOGIN.splitlines()
    run(laptop, "HOME=/tmp " + login.replace("CODE", code_in(run(a, adding))))
    assert run(laptop, "HOME=/tmp aviary get /kept") == "value"
    granting = steps("operations/security", "Giving a program access")[0]
    assert '"path":"/billing"' in run(a, granting)
    run(a, steps("operations/security", "Tokens")[0])
    run(c, STOP)
    assert "member 3 has not confirmed" in run(a, "aviary access revoke billing 2>&1")
    run(c, "systemctl start aviary")
    late = "aviary set /billing x -e c.example.org --cacert writer.pem --token @billing.token"
    assert run(a, f"{late} || echo $?") == "77"


def balance(a, b, c, _):
    naming, haproxy = steps("reference/proxies", "HAProxy with TLS")
    for machine in (a, b, c):
        run(machine, naming)
        wait_for_status(machine, "1 node may fail")
    a.path("/tmp/haproxy.cfg").write_text(haproxy)
    run(a, "systemd-run haproxy -n 100 -f /tmp/haproxy.cfg")
    token = run(b, "aviary access add browser admin")
    run(
        b,
        f"aviary get /kept -e aviary.example.org:7190 --cacert /etc/aviary/ca.pem --token {token}",
    )
    script = Path(__file__).with_name("sign_in.py")
    command = ["nsenter", f"--net={b.path('').parent}/ns/net", sys.executable, script]
    assert "browser" in subprocess.check_output(
        [*command, "10.7.0.1", token], text=True, timeout=90
    )


def let_certificates_end(a, b, c, _):
    for machine in (a, b, c):
        run(machine, STOP)
        shorten_certificate(machine.path("/var/lib/aviary"), -1)
    for machine in (a, b, c):
        run(machine, "systemctl start aviary")
    wait_for_status(a, "1 node may fail")


def start_of_history(machine):
    return json.loads(run(machine, "aviary status --json || true"))["history"]["oldest"]


def change_machines(a, b, c, d):
    oldest = start_of_history(a)
    run(b, STOP)
    join(d, "d", a, replaced=2)
    assert "http.hosts=aviary.example.org" in run(d, "cat /etc/aviary/aviary.cfg")
    run(a, f"{EMPTY}; systemctl start aviary")
    assert "will not begin a new ensemble" in run(a, "! aviary status 2>&1")
    join(a, "a", d, replaced=1)
    eventually(lambda: start_of_history(a) <= oldest, "a new member has fetched the history")
    join(c, "renamed", a, replaced=3)
    run(d, "ip address del 10.7.0.4/24 dev eth0; ip address add 10.7.0.44/24 dev eth0")
    for machine in (a, b, c, d):
        run(machine, "sed 's/10.7.0.4 /10.7.0.44 /' /etc/hosts >hosts; cat hosts >/etc/hosts")
    run(d, "systemctl restart aviary")
    wait_for_status(d, "1 node may fail")


def lose_two(a, b, c, d):
    run(a, STOP)
    assert "answers at" in run(a, f"! {FROM_SURVIVOR.strip()} -y 2>&1")
    run(a, "systemctl start aviary; aviary members lead 1")
    for machine in (c, d):
        run(machine, EMPTY)
    assert "writer" in run(a, f"{STOP}; {FROM_SURVIVOR.strip()} -y")
    join(b, "b", a)
    join(c, "c", a)
    assert "writer" in run(a, "aviary history /log/1")


@pytest.mark.long
def test_join_returns_when_the_history_has_moved(machines):
    a, _, _, d = machines
    run(a, INIT)
    run(a, "aviary set /config first")
    moment = json.loads(run(a, "aviary status --json || true"))["zxid"]
    run(a, "for n in $(seq 80); do head -c 500000 /dev/urandom | aviary set /config -; done")
    line = REPLACE.replace("replace 2", "replace 1").replace("INVITATION", code_in(run(a, INVITE)))
    assert re.search(r"the history (from|of) member 1.*Joined", run(d, line), re.DOTALL)
    run(a, STOP)
    assert run(d, f"aviary get /config --at {moment}").strip() == "first"


@pytest.mark.long
def test_the_jobs_of_a_first_year(machines):
    a, b, c, d = machines
    writer = set_up(*machines)
    for job in (give_and_revoke_access, balance, let_certificates_end, change_machines):
        job(*machines)
        writer.check()
    backed_up = writer.acknowledged()
    lose_two(*machines)
    writer.check()

    eventually(lambda: run(a, "ls /var/backups/aviary/{ensemble-*,*.sha256}"), "a new backup")
    run(a, "cp -r /var/backups/aviary backups; cp -r /var/lib/aviary/ca ca")
    for machine in (a, b, c):
        run(machine, EMPTY)
    for folder in ("backups", "ca"):
        copy(folder, a, d)
    run(d, FROM_BACKUP.strip() + " -y")
    join(a, "a", d)
    join(b, "b", d)
    wait_for_status(b, "1 node may fail")
    assert backed_up <= writer.stored() and run(d, "HOME=/tmp aviary get /kept") == "value"


def close_a_port(a, b, c, _):
    join(b, "b", a)
    run(
        c,
        "nft 'add table inet wall; add chain inet wall in { type filter hook input priority 0; }'",
    )
    run(c, "nft add rule inet wall in tcp dport 2888 drop")
    line = (
        JOIN.strip()
        .replace("b.example", "c.example")
        .replace("INVITATION", code_in(run(a, INVITE)))
    )
    said = run(c, f"{line} 2>&1")
    assert "c.example.org:2888" in said and "Joined" not in said
    wait_for_status(a, "cannot connect to c.example.org:2888")
    assert "observer" in run(a, "aviary members")
    run(c, "nft delete table inet wall")
    wait_for_status(a, "1 node may fail")
    join(c, "c", a)


def fill_the_disks(a, b, c, d):
    run(a, "aviary access add hog write; aviary set /spare x")
    for machine in (a, b, c):
        run(machine, "! cat /dev/zero >/var/lib/aviary/filler")
    eventually(lambda: "no-space" in run(b, "! aviary set /more x 2>&1"), "the disks are full", 60)
    run(b, "aviary rm /spare; aviary access revoke hog")
    join(d, "d", a)
    run(b, "aviary members remove 4")
    wait_for_status(d, "was removed")
    for machine in (a, b, c):
        run(machine, "rm /var/lib/aviary/filler")


def let_old_members_return(a, b, c, _):
    run(a, "aviary members lead 1")
    for machine in (b, c, a):
        run(machine, STOP)
    run(a, f"{FROM_SURVIVOR.strip()} -y")
    assert "Nothing was changed" in run(a, f"{FROM_SURVIVOR.strip()} -y")
    for successor in ("start", "stop"):
        run(a, f"systemctl {successor} aviary")
        for machine in (b, c):
            run(machine, "systemctl restart aviary")
        for machine in (b, c):
            wait_for_status(machine, "a restored ensemble has replaced")
    run(a, "systemctl start aviary")
    join(b, "b", a)
    join(c, "c", a)


def drill(a, *_):
    assert "This is a drill" in run(a, steps("operations/backup", "A restore drill")[0])
    run(a, "systemd-run --unit drill aviary serve --config /tmp/drill/aviary.cfg")
    assert run(a, "aviary get /kept --dir drill --timeout 30s; systemctl stop drill") == "value"


def replace_a_stolen_ca(a, b, c, _):
    def status_of_thief(name):
        curl = "curl -sk -o /dev/null -w '%{http_code}' --cert tls/admin.pem"
        return run(a, f"{curl} https://{name}.example.org:7181/v1/access || true")

    assert [status_of_thief(name) for name in "abc"] == ["200"] * 3
    run(a, "aviary members lead 1")
    for machine in (b, c, a):
        run(machine, "systemctl disable --now aviary")
    run(a, "aviary restore --new-ca -y; cp /etc/aviary/ca.pem writer.pem")
    join(b, "b", a)
    join(c, "c", a)
    assert [status_of_thief(name) for name in "abc"] == ["000"] * 3


@pytest.mark.long
def test_the_jobs_of_bad_days(machines):
    a, b, c, _ = machines
    run(a, "aviary certificates tls --nodes a.example.org")
    for machine in (a, b, c):
        if machine is not a:
            copy("tls", a, machine)
        # The files and lines that a set-up by hand leaves, and a disk that can fill up.
        run(
            machine,
            f"""
            {STOP}
            install -D -m 644 -t /etc/aviary/tls tls/ca.pem tls/tokens
            echo http.tls.clientCA=tls/ca.pem >>/etc/aviary/aviary.cfg
            echo http.tokens=tls/tokens >>/etc/aviary/aviary.cfg
            mount -t tmpfs -o size=512m,uid=aviary,gid=aviary,mode=700 tmpfs /var/lib/aviary
        """,
        )
    run(a, f"{INIT.strip()} --ca tls; aviary set /kept value")
    writer = Writer(a)
    for job in (close_a_port, fill_the_disks, let_old_members_return, drill, replace_a_stolen_ca):
        job(*machines)
        writer.check()
