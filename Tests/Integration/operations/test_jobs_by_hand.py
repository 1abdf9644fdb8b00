"""An operator's jobs without `aviary init`, by the manual's own commands."""

import pytest

from .machines import copy, run, steps, wait_for_status

ADMIN = "--cacert tls/ca.pem --cert tls/admin.pem"


def add(machine, letter, first):
    making, joining, _ = (
        text.replace("d.example", f"{letter}.example")
        for text in steps("appendices/by-hand", "Adding a machine")
    )
    run(first, making)
    copy("tls", first, machine)
    run(machine, joining)
    wait_for_status(machine, "leads")


@pytest.mark.long
def test_growing_replacing_and_a_new_address(machines):
    a, b, c, d = machines
    run(a, "aviary set /kept value; aviary certificates other --nodes a.example.org; mv other tls")
    run(a, steps("appendices/by-hand", "Three machines")[1])
    wait_for_status(a, "leads")
    for machine, letter, number in ((b, "b", 2), (c, "c", 3)):
        add(machine, letter, a)
        run(a, f"aviary members promote {number} -e a.example.org {ADMIN}")
    wait_for_status(b, "Node 1 would begin a new")
    run(a, steps("appendices/by-hand", "Adding a machine")[2])
    wait_for_status(a, "1 node may fail")
    status = run(a, "sudo aviary status")
    assert "1 node may fail" in status
    assert "would begin a new" not in status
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
    making, joining, _ = steps("appendices/by-hand", "Three machines")
    (renewal,) = steps("appendices/by-hand", "A name for a load balancer")
    haproxy = steps("reference/proxies", "HAProxy with TLS")[1].replace("ca.pem", "tls/ca.pem")
    run(a, making + renewal)
    for machine, letter in ((a, "a"), (b, "b"), (c, "c")):
        if machine is not a:
            copy("tls", a, machine)
        run(machine, joining.replace("node=a.", f"node={letter}."))
    wait_for_status(b, "No running member makes scheduled backups")
    a.path("/tmp/haproxy.cfg").write_text(haproxy)
    run(a, "systemd-run haproxy -n 100 -f /tmp/haproxy.cfg")
    balanced = f"-e aviary.example.org:7190 {ADMIN}"
    run(b, f"aviary set /kept value --timeout 30s {balanced}")

    run(a, f"aviary get /kept -e a.example.org {ADMIN}")
    run(a, "echo backup.directory=/var/backups/aviary >>/etc/aviary/aviary.cfg")
    run(
        a,
        steps("operations/install", "Other folders")[0].replace(
            "/srv/aviary-backups", "/var/backups/aviary"
        ),
    )
    wait_for_status(b, "The last backup is 0 min old")
    run(b, f"aviary set /kept later {balanced}")

    restoring, placing = steps("appendices/by-hand", "Restoring")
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
