"""Declared members meet copies, rivals, old volumes, and changes of their secret or their list.

The rules are in docs/internals/trust.md, "Declared members".
"""

import json
import re
import shlex
import shutil
import subprocess

import pytest
from harness import tls
from harness.declared import Container, lose_data, wait_until_whole
from harness.ports import free_port
from harness.waiting import eventually

OTHER_SECRET = "does not find the ensemble's CA"


class Site:
    """Nodes on addresses 127.0.0.N, with the same ports and the same secret."""

    def __init__(self, folder):
        self.folder = folder
        self.secret = folder / "secret"
        self.nodes = []
        self._member_ports = f"{free_port()}:{free_port()}"
        self._settings = {
            "cluster_id": "test",
            "cluster_ca": self.secret,
            "cluster_declared": self.declaration(1, 2, 3),
            "http_port": free_port(),
            "pre_alloc_size": 1,
            "disk_reserve": 0,
            "fsync_warningthresholdms": 60_000,
        }
        self.mount(self.new_authority("first"))

    def declaration(self, *places):
        return ",".join(f"127.0.0.{place}:{self._member_ports}" for place in places)

    def add(self, place, **settings):
        host = f"127.0.0.{place}"
        usual = self._settings | {"myid": place, "http_address": host}
        self.nodes.append(Container(self.folder / host, **(usual | settings)))
        return self.nodes[-1]

    def new_authority(self, name, days=3650, key_of=None):
        """Returns a folder with ca.pem and ca.key. All have the same subject."""
        folder = self.folder / name
        folder.mkdir()
        key = folder / "ca.key"
        if key_of:
            shutil.copy(key_of / "ca.key", key)
        else:
            tls.tool("openssl", "ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", key)
        certificate = folder / "ca.pem"
        tls.tool("openssl", "req", "-x509", "-subj", "/CN=Test", "-key", key, "-out", certificate)
        # Unlike `req`, `x509` can give a certificate an end in the past.
        certificate.write_text(
            tls.tool("openssl", "x509", "-in", certificate, "-key", key, "-days", days)
        )
        return folder

    def mount(self, authority):
        """Replaces both files of the secret at once, as a kubelet does."""
        link = self.folder / "next-secret"
        link.symlink_to(authority)
        link.replace(self.secret)


@pytest.fixture
def site(tmp_path):
    site = Site(tmp_path)
    yield site
    for node in site.nodes:
        node.process.kill()
        print(f"{node.process.name}:\n{node.process.tail(25)}")


@pytest.fixture
def members(site):
    members = [site.add(place) for place in (1, 2, 3)]
    start(members)
    wait_until_whole(members)
    members[0].run("set", "/kept", "one")
    return members


def start(nodes):
    for node in nodes:
        node.process.start()


def stop(nodes):
    for node in nodes:
        node.process.send_kill()
    for node in nodes:
        node.process.kill()


def copy_volume(node, target):
    """As a volume snapshot of a running node."""
    node.process.pause()
    shutil.copytree(node.data, target)
    node.process.resume()


def commands_in(notice):
    return [shlex.split(command) for command in re.findall("`(.*?)`", notice["action"])]


def get_lost_write_back(node, problem):
    """Runs the commands of the notice, which must bring /lost back, and then end the notice."""
    importing, removing = commands_in(node.wait_for_notice(problem))
    eventually(lambda: problem in node.run("status"), "status shows it, and succeeds", pause=0.5)
    assert "lost" not in node.run("ls", "/").split()
    node.run(*importing[1:])
    assert node.run("get", "/lost") == "two"
    subprocess.run(removing, check=True)
    node.wait_for_end_of_notice(problem)


def generation_of(node):
    subject = tls.tool("openssl", "x509", "-in", node.data / "member.pem", "-noout", "-subject")
    return int(subject.split()[-1])


def test_a_copy_takes_no_place_even_while_the_original_is_down(site, members):
    original = members[2]
    identity = (original.data / "member.pem").read_text()
    empty = site.add(13, myid=3)
    full = site.add(23, myid=3)
    copy_volume(original, full.data)
    copies = [empty, full]
    start(copies)
    for copy in copies:
        copy.wait_for_reason("its name 127.0.0.3 leads to this process")

    stop([original, *copies])
    start(copies)
    for copy in copies:
        copy.wait_for_reason("its name 127.0.0.3 leads to this process")

    original.process.start()
    wait_until_whole(members)
    assert (original.data / "member.pem").read_text() == identity
    assert not (empty.data / "member.pem").exists()
    assert "serving HTTPS" not in full.process.output()


def test_a_copy_with_its_own_names_is_restored_beside_the_original(site, members):
    names = {"cluster_declared": site.declaration(11, 12, 13), "cluster_id": "drill"}
    copies = [site.add(10 + number, myid=number, **names) for number in (1, 2, 3)]
    for member, copy in zip(members, copies, strict=True):
        copy_volume(member, copy.data)
    start(copies)
    for copy in copies:
        copy.wait_for_reason("run `aviary restore` on")
    newest = next(copy for copy in copies if copy.attempt("restore", "--dry-run").returncode == 0)
    newest.run("restore", "--yes")
    wait_until_whole(copies)
    assert copies[2].run("get", "/kept") == "one"
    assert not copies[2].notices("set aside")

    copies[2].run("set", "/kept", "drill")
    wait_until_whole(members)
    assert members[2].run("get", "/kept") == "one"


def restore_separately(nodes, members, backup):
    """Restores each of `nodes` without the others' knowledge. Then all members are stopped."""
    lose_data(members)
    generations = set()
    for node in nodes:
        node.wait_for_reason("run `aviary restore` on")
        node.process.kill()
        node.run("restore", backup, "--yes")
        # A generation has a random part, so two restores in one minute can get the same.
        while generation_of(node) in generations:
            shutil.rmtree(node.data)
            node.run("restore", backup, "--yes")
        generations.add(generation_of(node))
        # An empty node answers in its place, or the next restore would wait for a minute.
        node.data.rename(node.data.with_name("restored"))
        node.process.start()
    stop(members)
    for node in nodes:
        shutil.rmtree(node.data, ignore_errors=True)
        node.data.with_name("restored").rename(node.data)


@pytest.mark.parametrize(
    ("generation", "absence"), [("lower", "killed"), ("higher", "killed"), ("higher", "paused")]
)
def test_a_lone_restored_node_gives_way_to_a_serving_majority(site, members, generation, absence):
    *restored, third = members
    backup = site.folder / "backup"
    third.run("snapshot", backup)
    eventually(lambda: list(third.backups.glob("*.sha256")), "a backup prevents a new founding")
    restore_separately(restored, members, backup)
    lone, second = sorted(restored, key=generation_of, reverse=generation == "higher")
    winner = generation_of(second)

    lone.process.start()
    lone.wait_until_ready()
    lone.run("set", "/lost", "two")
    leave, come_back = {
        "killed": (lone.process.kill, lone.process.start),
        "paused": (lone.process.pause, lone.process.resume),
    }[absence]
    leave()
    start([second, third])
    third.wait_until_ready()
    third.run("set", "/kept", "majority")

    come_back()
    eventually(lambda: generation_of(lone) == winner, "the lone node joins", pause=0.2)
    wait_until_whole(members)
    get_lost_write_back(lone, "has set aside committed writes")
    assert lone.run("get", "/kept") == "majority"


def test_a_backup_that_is_ahead_of_reset_volumes_is_kept_and_named(members):
    first = members[0]
    first.process.terminate()
    first.configure(backup_interval="1s", backup_keep=1)
    first.process.start()
    wait_until_whole(members)

    def write_and_back_up(path):
        zxid = int(json.loads(first.run("set", path, "two", "--json"))["zxid"], 16)

        def backed_up():
            return [int(file.name.split(".")[1], 16) for file in first.backups.glob("*.sha256")]

        eventually(lambda: min(backed_up()) >= zxid, "only a backup with this write is left")

    for member in members:
        copy_volume(member, member.data.with_name("old"))
    write_and_back_up("/lost")
    stop(members)
    for member in members:
        shutil.rmtree(member.data)
        member.data.with_name("old").rename(member.data)
    start(members)
    wait_until_whole(members)
    write_and_back_up("/later")
    get_lost_write_back(first, "Node 1 has a backup with writes that the ensemble has lost")


def test_running_members_take_a_renewed_ca_certificate(site, members):
    renewed = site.new_authority("renewed", days=7300, key_of=site.secret)
    site.mount(renewed)
    reloaded = "quorum certificates were read again"
    eventually(lambda: all(reloaded in member.process.output() for member in members), reloaded)
    for member in members:
        assert (member.data / "ca/ca.pem").read_text() == (renewed / "ca.pem").read_text()
    lose_data(members[2:])
    wait_until_whole(members)
    assert not members[0].notices(OTHER_SECRET)


def test_members_whose_ca_certificate_has_expired_start_with_the_renewed_one(site, members):
    stop(members)
    expired = site.new_authority("expired", days=-1, key_of=site.secret)
    for member in members:
        shutil.copy(expired / "ca.pem", member.data / "ca")
    site.mount(site.new_authority("renewed", key_of=site.secret))
    start(members)
    wait_until_whole(members)
    assert members[2].run("get", "/kept") == "one"


def test_another_secret_is_a_notice_until_it_is_repaired(site, members):
    first, _, third = members
    site.mount(site.new_authority("other"))
    eventually(lambda: OTHER_SECRET in first.run("status"), "status shows it", pause=0.5)
    lose_data([third])
    third.wait_for_reason("If the secret has changed")
    site.mount(first.data / "ca")
    wait_until_whole(members)
    first.wait_for_end_of_notice(OTHER_SECRET)


def test_waiting_nodes_follow_the_secret(site):
    nodes = [site.add(place) for place in (1, 2, 3)]
    for node in nodes[:2]:
        node.process.start()
        node.wait_for_reason("waits for the other declared nodes")
    site.mount(site.new_authority("other"))
    nodes[2].process.start()
    wait_until_whole(nodes)


def test_status_names_the_differences_between_the_list_and_the_members(site, members):
    def declare(*places):
        stop(site.nodes)
        for member in members:
            member.configure(cluster_declared=site.declaration(*places))
        start(members)

    first = members[0]
    missing = "127.0.0.4 is in cluster.declared, but is no member"
    declare(1, 2, 3, 4)
    first.wait_for_notice(missing)
    fourth = site.add(4, cluster_declared=site.declaration(1, 2, 3, 4))
    fourth.process.start()
    fourth.wait_until_ready()
    first.wait_for_end_of_notice(missing)

    surplus = "Member 4 is not in cluster.declared"
    declare(1, 2, 3)
    (removing,) = commands_in(first.wait_for_notice(surplus))
    first.run(*removing[1:])
    first.wait_for_end_of_notice(surplus)
    wait_until_whole(members)
