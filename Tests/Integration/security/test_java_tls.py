"""Aviary beside servers of ZooKeeper with `sslQuorum`, and the key stores that ZooKeeper uses."""

import pytest
from harness import aviary, tls
from harness.client import znode
from harness.tls import Authority
from harness.waiting import eventually

pytestmark = pytest.mark.usefixtures("java")

PASSWORD = "not a secret"


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path / "tls")


def write_through_everyone(ensemble, folder):
    """Each member that runs writes a large value, and then has the values of all the others."""
    members = ensemble.running
    values = {f"{folder}/{member.id}": b"%d" % member.id * 100_000 for member in members}
    clients = {server: server.kazoo() for server in members if server.kind == "java"}

    def read(member, path):
        if member in clients:
            return clients[member].get(path)[0]
        return member.http.get(znode(path, raw=True)).body

    try:
        for member, (path, value) in zip(members, values.items()):
            if member in clients:
                clients[member].create(path, value, makepath=True)
            else:
                member.http.put(znode(path, parents=True), value).expect(201)
        eventually(
            lambda: all(read(m, path) == values[path] for m in members for path in values),
            "all members have all values",
        )
        assert not any(member.digest_mismatches() for member in members)
    finally:
        for client in clients.values():
            client.stop()
            client.close()


def test_aviary_with_the_smallest_id_follows_java_and_then_leads_it(make_ensemble, authority):
    ensemble = make_ensemble(["aviary", "java", "java"], start=False)
    leader = tls.secure(ensemble, quorum=authority).start().wait_ready().leader()
    assert leader.kind == "java"
    write_through_everyone(ensemble, "/first")
    # The other Java server misses some writes, so Aviary wins the next election.
    (behind,) = (server for server in ensemble.javas if server is not leader)
    behind.kill()
    ensemble[1].http.put(znode("/missed")).expect(201)
    leader.kill()
    behind.start()
    assert ensemble.wait_ready().leader() is ensemble[1]
    leader.start().wait_ready()
    write_through_everyone(ensemble, "/second")


def test_aviary_with_the_largest_id_leads_java_and_then_follows_it(make_ensemble, authority):
    ensemble = tls.secure(make_ensemble(["java", "java", "aviary"], start=False), quorum=authority)
    # With this file, an empty node votes at once.
    (ensemble[3].data / "initialize").touch()
    assert ensemble.start(3, 1, 2).wait_ready().leader() is ensemble[3]
    write_through_everyone(ensemble, "/first")
    ensemble[3].kill()
    assert ensemble.leader().kind == "java"
    ensemble[3].start()
    assert ensemble.wait_ready()[3].role() == "follower"
    write_through_everyone(ensemble, "/second")


def openssl_store(authority, name, *options):
    store = authority.folder / f"{name}-openssl.p12"
    arguments = ["-in", authority.pem(name), "-out", store, "-passout", f"pass:{PASSWORD}"]
    tls.tool("openssl", "pkcs12", "-export", *arguments, *options)
    return store


def keytool_store(authority, name, kind):
    store = authority.folder / f"{name}-keytool.{'p12' if kind == 'PKCS12' else 'jks'}"
    source = ["-srckeystore", openssl_store(authority, name), "-srcstorepass", PASSWORD]
    target = ["-destkeystore", store, "-deststorepass", PASSWORD, "-deststoretype", kind]
    tls.tool("keytool", "-importkeystore", *source, *target)
    return store


def test_pkcs12_stores_of_openssl_and_of_keytool_work_beside_java(make_ensemble, authority):
    trusted = authority.folder / "ca-keytool.p12"
    arguments = ["-file", authority.ca, "-keystore", trusted, "-storepass", PASSWORD]
    tls.tool("keytool", "-importcert", "-noprompt", "-storetype", "PKCS12", *arguments)
    password_file = authority.folder / "password"
    password_file.write_text(PASSWORD + "\n")
    stores = {
        1: (openssl_store(authority, "node1"), openssl_store(authority, "ca", "-nokeys")),
        2: (keytool_store(authority, "node2", "PKCS12"), trusted),
        3: (openssl_store(authority, "node3"), trusted),
    }
    ensemble = make_ensemble(["aviary", "aviary", "java"], {"sslQuorum": "true"}, start=False)
    for member in ensemble:
        password = {"passwordPath": password_file} if member.id == 2 else {"password": PASSWORD}
        for store, file in zip(("keyStore", "trustStore"), stores[member.id]):
            keys = {"location": file, "type": "PKCS12", **password}
            member.configure({f"ssl.quorum.{store}.{key}": value for key, value in keys.items()})
    # Two empty nodes of Aviary would wait for a report that a Java server does not send.
    (ensemble[2].data / "initialize").touch()
    write_through_everyone(ensemble.start().wait_ready(), "/stores")


@pytest.mark.parametrize("flaw", ["JKS", "wrong password"])
def test_a_store_that_cannot_be_read_stops_the_start(make_ensemble, authority, flaw):
    is_jks = flaw == "JKS"
    store = openssl_store(authority, "node1")
    if is_jks:
        store = keytool_store(authority, "node1", "JKS")
    password = PASSWORD if is_jks else "guessed"
    settings = {"ssl.quorum.keyStore.location": store, "ssl.quorum.keyStore.password": password}
    member = tls.secure(make_ensemble(start=False), quorum=authority, settings=settings)[1]
    ended = aviary.run("serve", "--config", member.config)
    assert ended.returncode > 0 and str(store) in ended.stderr
    assert ("keytool -importkeystore" in ended.stderr) == is_jks
    assert password not in ended.stdout + ended.stderr
