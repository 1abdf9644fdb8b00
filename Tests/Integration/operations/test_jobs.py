"""An operator's jobs with the Debian package, by the manual's own commands."""

import contextlib
import shutil
import subprocess

import pytest
from harness import aviary
from harness.documents import blocks
from harness.machine import SYSTEMD, booted
from harness.waiting import eventually

SUDO = 'sudo() { if [ "$1" = -u ]; then runuser -u "$2" -- "${@:3}"; else "$@"; fi; }'
ADMIN = "--cacert tls/ca.pem --cert tls/admin.pem"


def steps(page, heading):
    return [block.text for block in blocks(f"docs/operations/{page}.md", heading)]


def run(machine, script):
    return machine.run(f"{SUDO}; cd /tmp\n{script}")


def copy(folder, source, target):
    shutil.copytree(
        source.path(f"/tmp/{folder}"), target.path(f"/tmp/{folder}"), dirs_exist_ok=True
    )


def wait_for_status(machine, text):
    eventually(lambda: text in run(machine, "sudo aviary status || true"), text, timeout=60)


@pytest.fixture
def machines(tmp_path):
    """The machines a to d, each with a single node."""
    packages = tmp_path / "packages"
    subprocess.run(
        [aviary.ROOT / "scripts/package", "--fast", aviary.binary(), packages], check=True
    )
    with contextlib.ExitStack() as stack:
        switch = stack.enter_context(booted(tmp_path, packages))
        switch.run("ip link add bridge up type bridge")
        made = [stack.enter_context(booted(tmp_path, packages, SYSTEMD)) for _ in range(4)]
        for number, machine in enumerate(made, 1):
            machine.connect(switch, number)
            eventually(lambda m=machine: m.run("systemctl is-active systemd-journald"), "it runs")
            machine.run("""
                printf '10.7.0.%s %s.example.org\\n' 1 a 2 b 3 c 4 d 1 aviary >>/etc/hosts
                dpkg --install /shared/aviary_*.deb
            """)
            wait_for_status(machine, "Node 1 leads")
        yield made
        for machine in made:
            print(machine.run("journalctl -q -u aviary -n 30"))


def add(machine, letter, first):
    making, joining, _ = (
        text.replace("d.example", f"{letter}.example")
        for text in steps("members", "On real machines")
    )
    run(first, making)
    copy("tls", first, machine)
    run(machine, joining)
    wait_for_status(machine, "leads")


@pytest.mark.long
def test_growing_replacing_and_a_new_address(machines):
    a, b, c, d = machines
    run(a, "aviary set /kept value; aviary certificates other --nodes a.example.org; mv other tls")
    run(a, steps("install", "Three machines")[1])
    wait_for_status(a, "leads")
    for machine, letter, number in ((b, "b", 2), (c, "c", 3)):
        add(machine, letter, a)
        run(a, f"aviary members promote {number} -e a.example.org {ADMIN}")
    wait_for_status(b, "Node 1 would begin a new")
    run(a, steps("members", "On real machines")[2])
    wait_for_status(a, "1 node may fail")
    assert "would begin a new" not in run(a, "aviary status || true")
    run(c, "systemctl stop aviary")
    add(d, "d", a)
    run(a, f"aviary members replace 3 4 -e a.example.org {ADMIN}")
    wait_for_status(d, "1 node may fail")
    assert run(a, f"aviary get /kept -e d.example.org {ADMIN}") == "value"

    run(b, "ip address del 10.7.0.2/24 dev eth0; ip address add 10.7.0.22/24 dev eth0")
    for machine in machines:
        machine.run(
            "sed 's/10.7.0.2 /10.7.0.22 /' /etc/hosts >/tmp/hosts; cat /tmp/hosts >/etc/hosts"
        )
    wait_for_status(a, "Restart it if its IP address has changed")
    run(b, "systemctl restart aviary")
    wait_for_status(b, "1 node may fail")


@pytest.mark.long
def test_a_balancer_backups_and_a_restore(machines):
    a, b, c, _ = machines
    making, joining, _ = steps("install", "Three machines")
    renewal, haproxy = steps("balancer", "HAProxy with TLS")
    run(a, making + renewal)
    for machine, letter in ((a, "a"), (b, "b"), (c, "c")):
        if machine is not a:
            copy("tls", a, machine)
        run(machine, joining.replace("node=a.", f"node={letter}."))
    wait_for_status(b, "No running member makes scheduled backups")
    a.path("/tmp/haproxy.cfg").write_text(haproxy)
    run(a, "systemd-run haproxy -n 100 -f /tmp/haproxy.cfg")
    balanced = f"-e aviary.example.org:7180 {ADMIN}"
    run(b, f"aviary set /kept value --timeout 30s {balanced}")

    run(a, f"aviary get /kept -e a.example.org {ADMIN}")
    run(a, "echo backup.directory=/var/backups/aviary >>/etc/aviary/aviary.cfg")
    run(a, steps("install", "Other folders")[0])
    wait_for_status(b, "The last backup is 0 min old")
    run(b, f"aviary set /kept later {balanced}")

    restoring, placing = steps("backup", "After the loss of the ensemble")
    for machine in (a, b, c):
        run(machine, "systemctl stop aviary")
    run(a, restoring)
    for machine in (b, c):
        copy("restored", a, machine)
    without_owner, _, rest = placing.partition("sudo chown")
    run(a, without_owner)
    assert "chown" in run(a, "cd /etc/aviary; ! aviary config check aviary.cfg 2>&1")
    run(a, "chown" + rest)
    for machine in (b, c):
        run(machine, placing)
    wait_for_status(c, "1 node may fail")
    assert run(b, f"aviary get /kept {balanced}") == "value"
    assert run(b, "grep -rl kept /var/lib/aviary/aviary-history.replaced-*")
