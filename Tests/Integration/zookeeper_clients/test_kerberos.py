"""ZooKeeper's Java client logs in with tickets of a real KDC."""

import os
import socket
import subprocess

import pytest
from harness import aviary, wire
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually

from .test_programs import _zkcli

REALM = "AVIARY.TEST"
LOGIN = "java.security.auth.login.config"


class Realm:
    def __init__(self, folder):
        self.folder, self.config, self.port = folder, folder / "krb5.conf", free_port()
        realm = dict.fromkeys(("kdc", "kdc_listen", "kdc_tcp_listen"), f"127.0.0.1:{self.port}")
        realm |= {"database_name": folder / "database", "key_stash_file": folder / "master-key"}
        lines = ["[libdefaults]", f"default_realm = {REALM}", "dns_lookup_kdc = false"]
        lines += ["[realms]", f"{REALM} = {{", *(f"{k} = {v}" for k, v in realm.items()), "}\n"]
        self.config.write_text("\n".join(lines))
        self.env = os.environ | dict.fromkeys(("KRB5_CONFIG", "KRB5_KDC_PROFILE"), str(self.config))
        self.run("kdb5_util", "-P", "master password", "create", "-s")
        self.server = self.add("Server", "zookeeper/node")
        self.client = self.add("Client", "ann/desk")
        self.add("Other", "web/node", keytab="Server")

    def run(self, program, *arguments):
        subprocess.run([f"/usr/sbin/{program}", *arguments], env=self.env, check=True)

    def add(self, section, name, keytab=None):
        """Makes a principal, and returns its JAAS file."""
        keytab, file = self.folder / f"{keytab or section}.keytab", self.folder / f"{section}.conf"
        self.run("kadmin.local", "add_principal", "-randkey", name)
        self.run("kadmin.local", "ktadd", "-k", keytab, name)
        file.write_text(
            f"{section} {{ com.sun.security.auth.module.Krb5LoginModule required\n"
            f'useKeyTab=true keyTab="{keytab}" principal="{name}@{REALM}"; }};\n'
        )
        return file

    def as_ann(self, node, *commands, service="zookeeper/node"):
        properties = {LOGIN: self.client, "java.security.krb5.conf": self.config}
        properties["zookeeper.server.principal"] = f"{service}@{REALM}"
        return _zkcli(node, commands, **properties)


@pytest.fixture(scope="module")
def realm(tmp_path_factory, java):
    made = Realm(tmp_path_factory.mktemp("realm"))
    kdc = Process("KDC", ["/usr/sbin/krb5kdc", "-n"], made.folder / "log", env=made.env).start()
    eventually(lambda: socket.create_connection(("127.0.0.1", made.port)), "it listens").close()
    yield made
    kdc.kill()


@pytest.mark.parametrize(
    ("removed", "user"),
    [([], f"ann/desk@{REALM}"), (["Host"], f"ann@{REALM}"), (["Host", "Realm"], "ann")],
)
def test_a_principal_owns_its_znode(make_served, realm, removed, user):
    settings = {f"kerberos.remove{part}FromPrincipal": "true" for part in removed}
    node = make_served(["aviary"], settings | {LOGIN: realm.server})[1]
    output = realm.as_ann(node, "whoami", f"create /a hidden sasl:{user}:r", "get /a")
    assert f"sasl: {user}\n" in output
    assert "\nhidden\n" in output
    assert node.connect().call(wire.GET_DATA, "/a", False).error == -102


def test_other_tickets_are_refused_and_keys_can_change(make_served, realm):
    node = make_served(["aviary"], {LOGIN: realm.server})[1]
    with pytest.raises(AssertionError, match=r"AuthFailed|ConnectionLoss"):
        realm.as_ann(node, "create /a", service="web/node")
    assert "Kerberos: " in node.process.output()
    for token in b"\x60", b"\x60\x84\xff\xff\xff\xff", bytes(100_000):
        assert node.connect().call(wire.SASL, token).error == -115
    realm.run("kadmin.local", "ktadd", "-k", realm.folder / "Server.keytab", "zookeeper/node")
    assert "Created /a" in realm.as_ann(node, "create /a x auth::r")


@pytest.mark.parametrize("keytab", ["Client.keytab", "none.keytab", "krb5.conf"])
def test_a_wrong_keytab_is_named_before_the_start(realm, tmp_path, keytab):
    (tmp_path / "jaas.conf").write_text(realm.server.read_text().replace("Server.keytab", keytab))
    (tmp_path / "zoo.cfg").write_text(f"clientPort=2181\n{LOGIN}=jaas.conf\n")
    ended = aviary.run("config", "check", "zoo.cfg", cwd=tmp_path)
    assert ended.returncode != 0
    assert keytab in ended.stdout + ended.stderr


def test_realms_are_not_removed_if_there_may_be_several(realm, tmp_path):
    any_service = realm.server.read_text().replace(f"zookeeper/node@{REALM}", "*")
    (tmp_path / "jaas.conf").write_text(any_service)
    lines = ["clientPort=2181", f"{LOGIN}=jaas.conf", "kerberos.removeRealmFromPrincipal=true"]
    (tmp_path / "zoo.cfg").write_text("\n".join(lines))
    assert "needs the name" in aviary.run("config", "check", "zoo.cfg", cwd=tmp_path).stderr
