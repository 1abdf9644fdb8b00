"""The Debian package under a real systemd, the archive, and `make install`."""

import contextlib
import json
import os
import re
import shutil
import subprocess

import pytest
from harness import aviary
from harness.aviary import ROOT
from harness.documents import blocks
from harness.machine import SYSTEMD, booted
from harness.waiting import eventually

PAGE = "docs/operations/install.md"
NODE = "http://127.0.0.1:7181"
INSTALL = "apt-get install -y -qq /shared/aviary_*.deb"
START = "systemctl enable --now aviary"


def output(*command, **options):
    return subprocess.check_output(command, text=True, **options).strip()


def version():
    return aviary.run("--version").stdout.strip()


@pytest.fixture(scope="module")
def packages(tmp_path_factory):
    """The folder that scripts/package fills."""
    folder = tmp_path_factory.mktemp("packages")
    output(ROOT / "scripts/package", "--fast", aviary.binary(), folder)
    folder.chmod(0o755)
    return folder


@pytest.fixture(scope="module")
def unpacked(packages, tmp_path_factory):
    """The content of the archive."""
    folder = tmp_path_factory.mktemp("unpacked")
    (archive,) = packages.glob("*.tar.gz")
    output("tar", "-xf", archive, "-C", folder, "--strip-components=1")
    return folder


@pytest.fixture
def machine(packages, tmp_path):
    with booted(tmp_path, packages, SYSTEMD) as machine:
        eventually(lambda: machine.run("systemctl is-active systemd-journald"), "systemd runs")
        yield machine
        print(machine.run("journalctl -q -u aviary"))


def wait_ready(machine):
    eventually(lambda: machine.run(f"curl -fsS {NODE}/readyz; echo ready"), "the node is ready")


def service(machine, name):
    return machine.run(f"systemctl show --value -p {name} aviary")


def test_the_checksums_and_the_version_are_right(packages):
    assert output("sha256sum", "--check", "SHA256SUMS", cwd=packages).count(": OK") == 2
    (deb,) = packages.glob("*.deb")
    assert output("dpkg-deb", "--field", deb, "Version") == f"{version()}-1"
    assert f"\n## {version()}\n" in (ROOT / "CHANGELOG.md").read_text()


def test_the_package_has_no_conffile(packages):
    """dpkg would ask about it on each member. compatibility/test_package_upgrade.py shows that."""
    (deb,) = packages.glob("*.deb")
    assert "conffiles" not in output("dpkg-deb", "--info", deb)
    assert "./etc/aviary/aviary.cfg" not in output("dpkg-deb", "--contents", deb)


def test_the_package_depends_on_each_library_of_the_executable(packages, unpacked):
    (deb,) = packages.glob("*.deb")
    depends = {each.split()[0] for each in output("dpkg-deb", "--field", deb, "Depends").split(",")}
    needed = re.findall(r"NEEDED.*\[(.*)\]", output("readelf", "-d", unpacked / "bin/aviary"))
    assert needed
    for library in needed:
        owners = re.findall(r"^[^:]+", output("dpkg", "--search", f"*/{library}"), re.MULTILINE)
        assert depends & set(owners), library


def test_the_archive_has_the_program_and_completions(unpacked):
    assert output(unpacked / "bin/aviary", "--version", env={}) == version()
    output("bash", "-n", unpacked / "share/bash-completion/completions/aviary")
    assert "#compdef aviary" in (unpacked / "share/zsh/site-functions/_aviary").read_text()
    assert "serve" in (unpacked / "share/fish/vendor_completions.d/aviary.fish").read_text()


def test_the_man_page_has_every_command_and_option(unpacked):
    page = (unpacked / "share/man/man1/aviary.1").read_text().replace("\\-", "-")
    sections = dict(re.findall(r'^\.SS "(.*?)"\n(.*?)(?=^\.S[SH] )', page, re.M | re.S))
    seen, waiting = [], [[]]
    while waiting:
        words = waiting.pop()
        text = aviary.run("help", *words).stdout
        listed = text.partition("COMMANDS:")[2].partition("EXIT STATUS:")[0]
        waiting += [[*words, name] for name in re.findall(r"^  ([a-z][a-z-]*)", listed, re.M)]
        if words:
            seen.append(" ".join(["aviary", *words]))
            for option in set(re.findall(r"^  (--[\w-]+)", text, re.M)) - {"--version"}:
                assert option in sections[seen[-1]]
    assert {"aviary serve", "aviary data restore"} <= set(seen)
    assert sections["aviary serve"].count(".TP") > 100


def test_make_install_and_uninstall(tmp_path):
    def make(target):
        # make must not build: the executable exists already.
        options = ["--assume-old=release", f"RELEASE={aviary.binary()}"]
        output("make", *options, target, f"DESTDIR={tmp_path}", "PREFIX=/opt/my tools", cwd=ROOT)

    make("install")
    assert output(tmp_path / "opt/my tools/bin/aviary", "--version") == version()
    assert (tmp_path / "opt/my tools/share/man/man1/aviary.1").exists()
    make("uninstall")
    assert not [path for path in tmp_path.rglob("*") if path.is_file()]


def test_install_upgrade_remove_and_purge(machine):
    # The same package with a lower version. ensembles/test_upgrade.py tests the data of real ones.
    machine.run("""
        dpkg-deb --raw-extract /shared/aviary_*.deb /tmp/earlier
        sed -i 's/^Version: .*/Version: 0.0.1-1/' /tmp/earlier/DEBIAN/control
        dpkg-deb -Znone --build /tmp/earlier /tmp/earlier.deb
        apt-get install -y -qq /tmp/earlier.deb
    """)
    # A machine that needs only the command has no node that could answer by mistake.
    assert service(machine, "UnitFileState") == "disabled"
    assert machine.run("aviary lock /job -- echo ran 2>/dev/null || echo $?") == "69"
    machine.run(START)
    wait_ready(machine)
    assert service(machine, "UnitFileState") == "enabled"
    pid = service(machine, "MainPID")
    assert machine.run(f"stat -c %U /proc/{pid}") == "aviary"
    assert machine.run("stat -c '%U %a' /var/lib/aviary") == "aviary 700"
    assert machine.run("ss -Hltn").split()[3::5] == ["127.0.0.1:7181"]
    machine.run(f"runuser -u aviary -- curl -fsS -X PUT -d kept {NODE}/v1/znodes/value")
    assert "own Unix user" in machine.run(f"curl -sS {NODE}/v1/znodes/value")
    assert machine.run("aviary get /value") == "kept"
    read = f"runuser -u aviary -- curl -fsS {NODE}/v1/znodes/value?raw"

    machine.run("systemctl reload aviary")
    eventually(lambda: "SIGHUP" in machine.run("journalctl -u aviary"), "the node gets the signal")
    assert service(machine, "MainPID") == pid

    # An upgrade restarts the node, and keeps the data and the configuration.
    machine.run("echo backup.keep=5 >>/etc/aviary/aviary.cfg")
    machine.run(INSTALL)
    assert machine.run("dpkg-query -W -f '${Version}' aviary") == f"{version()}-1"
    assert service(machine, "MainPID") not in ("0", pid)
    wait_ready(machine)
    assert machine.run(read) == "kept"
    assert machine.run("tail -1 /etc/aviary/aviary.cfg") == "backup.keep=5"
    assert "Failed" not in machine.run("journalctl -u aviary")

    # A configuration that the new version refuses leaves the running node alone.
    pid = service(machine, "MainPID")
    machine.run("echo datadir=/srv >>/etc/aviary/aviary.cfg")
    assert "did you mean dataDir?" in machine.run(f"{INSTALL} --reinstall 2>&1")
    assert service(machine, "MainPID") == pid
    machine.run("sed -i /^datadir/d /etc/aviary/aviary.cfg")

    # So does a variable of the service. Those of the administrator's shell do not count.
    configure = "sh /var/lib/dpkg/info/aviary.postinst configure"
    drop_in = machine.path("/run/systemd/system/aviary.service.d/override.conf")
    machine.run("mkdir /run/systemd/system/aviary.service.d")
    machine.run("echo AVIARY_HTTP_RESTORE_MAX=1GiB >/run/variables")
    for setting in (
        "Environment=TZ=UTC \\\n  AVIARY_HTTP_RESTORE_MAX=1GiB",
        "EnvironmentFile=/run/variables",
    ):
        drop_in.write_text(f"[Service]\n{setting}\n")
        assert "AVIARY_HTTP_RESTORE_MAX" in machine.run(f"{configure} 2>&1")
        assert service(machine, "MainPID") == pid
    drop_in.unlink()
    machine.run(f"AVIARY_HTTP_RESTORE_MAX=1GiB {configure}")
    assert service(machine, "MainPID") not in ("0", pid)
    wait_ready(machine)

    machine.run("systemctl kill --signal=KILL aviary")
    eventually(lambda: service(machine, "NRestarts") == "1", "systemd restarts the node")
    wait_ready(machine)

    machine.run("apt-get remove -y -qq aviary")
    assert machine.run("ss -Hltn") == ""
    assert not machine.path("/usr/bin/aviary").exists()
    assert machine.path("/etc/aviary/aviary.cfg").exists()

    assert "/var/lib/aviary" in machine.run("apt-get purge -y -qq aviary")
    assert not machine.path("/etc/aviary").exists()
    assert machine.run("find /etc/systemd -name 'aviary*'") == ""

    machine.run(INSTALL)
    assert service(machine, "ActiveState") == "inactive"
    machine.run(START)
    wait_ready(machine)
    assert machine.run(read) == "kept"

    # An upgrade does not start a node that the administrator has turned off.
    machine.run(f"systemctl disable --now aviary; {INSTALL} --reinstall")
    assert service(machine, "UnitFileState") == "disabled"
    assert service(machine, "ActiveState") == "inactive"


def test_a_node_starts_while_an_allowed_folder_is_missing(machine):
    machine.run(INSTALL)
    (folders,) = blocks(PAGE, "Other folders", "sh")
    machine.run(f"""
        sudo() {{ "$@"; }}
        printf 'backup.directory=/srv/aviary-backups\\nbackup.interval=1s\\n' >>/etc/aviary/aviary.cfg
        {folders.text}
        systemctl stop aviary
        rm -r /srv/aviary-backups
        systemctl start aviary
    """)
    wait_ready(machine)
    problems = "journalctl -q -u aviary -p warning -o cat"
    eventually(lambda: "aviary-backups failed" in machine.run(problems), "only the backup fails")
    assert all(json.loads(line)["level"] != "info" for line in machine.run(problems).splitlines())


def test_a_purge_does_not_open_secured_data(machine):
    machine.run(f"""
        ip address add 10.7.0.1/32 dev lo
        {INSTALL}
        aviary init --address 10.7.0.1
        aviary set /kept one
    """)
    assert machine.run("aviary health") == "ready"
    machine.run(f"apt-get purge -y -qq aviary; {INSTALL}; {START}")
    assert machine.run("ss -Hltn") == ""
    # With any role for anonymous clients, the lack of TLS between members is the obstacle.
    check = "aviary config check /etc/aviary/aviary.cfg --http-anonymous none"
    assert "`cluster.managed=true`" in machine.run(f"! {check} 2>&1")
    lines = re.findall(r"`(\S+=\S+)`", machine.run("! aviary health 2>&1"))
    assert "backup.directory=/var/backups/aviary" in lines
    with machine.path("/etc/aviary/aviary.cfg").open("a") as file:
        file.writelines(f"{line}\n" for line in lines)
    assert machine.run("systemctl restart aviary; aviary get /kept") == "one"


def test_the_hardening_leaves_the_node_what_it_needs(machine):
    machine.run(INSTALL)
    unit = "/lib/systemd/system/aviary.service"
    assert machine.run(f"systemd-analyze verify --man=no {unit} 2>&1") == ""
    # The scale goes from 0 to 100.
    machine.run(f"systemd-analyze security --offline=true --threshold=20 {unit}")

    # Use all examples of the configuration file, in an ensemble of one member.
    (folders,) = blocks(PAGE, "Other folders", "sh")
    machine.run(f"""
        sudo() {{ "$@"; }}
        {folders.text}
        ip address add 10.7.0.1/32 dev lo
        ip address add 10.7.0.2/32 dev lo
        echo 10.7.0.1 a.example.org >>/etc/hosts
        cd /etc/aviary
        aviary certificates tls --nodes a.example.org
        chown -R aviary: tls
        sed -i -E '/^#server.[23]/d; s/^#([a-z])/\\1/' aviary.cfg
        sed -i 's/^http.address=.*/http.address=0.0.0.0/' aviary.cfg
        sed -i 's|^backup.directory=.*|backup.directory=/srv/aviary-backups|' aviary.cfg
        sed -i 's/^backup.interval=.*/backup.interval=1s/' aviary.cfg
        systemctl restart aviary
    """)
    curl = "cd /etc/aviary/tls; curl -fsS --cacert ca.pem --cert admin.pem"
    node = "https://a.example.org:7181"
    eventually(lambda: machine.run(f"{curl} -X PUT -d x {node}/v1/znodes/a"), "a write succeeds")
    eventually(lambda: os.listdir(machine.path("/srv/aviary-backups")), "there is a backup")
    # The node knows this address only from the list of the machine's addresses.
    machine.run(f"{curl} -H 'Host: 10.7.0.2' {node}/v1/whoami")

    pid = service(machine, "MainPID")
    limits = machine.run(f"cat /proc/{pid}/limits")
    soft, hard = map(int, re.search(r"open files +(\d+) +(\d+)", limits).groups())
    assert soft >= min(10_000, hard)
    status = machine.run(f"cat /proc/{pid}/status")
    assert "Seccomp:\t2" in status and "CapBnd:\t0000000000000000" in status
    as_node = f"nsenter --target {pid} --mount setpriv --reuid aviary --regid aviary --clear-groups"
    machine.run(f"{as_node} cat /proc/meminfo /proc/self/cgroup /sys/fs/cgroup/cgroup.controllers")
    machine.run(f"! {as_node} touch /etc/aviary/tls/tokens")
    assert "not used" not in machine.run("journalctl -u aviary")


def test_three_installed_nodes_become_an_ensemble(packages, tmp_path):
    """The commands of the page, on three machines whose nodes have already run alone."""
    making, joining, asking = blocks("docs/appendices/by-hand.md", "Three machines", "sh")
    subprocess.run(
        ["bash", "-ec", f'aviary() {{ "{aviary.binary()}" "$@"; }}\n{making.text}'],
        cwd=tmp_path,
        check=True,
    )
    with contextlib.ExitStack() as stack:
        switch = stack.enter_context(booted(tmp_path, packages))
        switch.run("ip link add bridge up type bridge")
        machines = {}
        for number, letter in enumerate("abc", 1):
            machine = machines[letter] = stack.enter_context(booted(tmp_path, packages, SYSTEMD))
            machine.connect(switch, number)
            eventually(lambda m=machine: m.run("systemctl is-active systemd-journald"), "it runs")
            machine.run(f"""
                printf '10.7.0.%s %s.example.org\\n' 1 a 2 b 3 c >>/etc/hosts
                dpkg --install /shared/aviary_*.deb
                {START}
            """)
            shutil.copytree(tmp_path / "tls", machine.path("/tmp/tls"))
            wait_ready(machine)
        for letter, machine in machines.items():
            commands = joining.text.replace("node=a.", f"node={letter}.")
            machine.run(f'sudo() {{ "$@"; }}; cd /tmp\n{commands}')
        curl = "cd /tmp/tls; curl -fsS --cacert ca.pem --cert admin.pem"

        def is_healthy():
            cluster = json.loads(machines["a"].run(f"{curl} https://b.example.org:7181/v1/cluster"))
            return cluster["healthy"] and cluster["failureTolerance"] == 1

        eventually(is_healthy, "all three are in the ensemble", timeout=60)
        assert "leads" in machines["c"].run(f"cd /tmp\n{asking.text.rstrip()} || [ $? = 1 ]")
