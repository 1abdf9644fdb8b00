"""The Debian package replaces that of each release without a question, and can be taken back."""

import functools
import os

import pytest
from harness import aviary, earlier
from harness.aviary import ROOT
from harness.documents import blocks
from harness.waiting import eventually

from . import packages
from .packages import CONFIGURATION, check_member, check_purge, install, make_member
from .previous import previous_executable

TEMPLATE = ROOT / "packaging/aviary.cfg"


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    folder = tmp_path_factory.mktemp("packages")
    folder.chmod(0o755)
    packages.make_todays(aviary.binary(), folder / "today")
    return folder


@pytest.fixture(scope="module")
def packaging_of(shared):
    """Packs today's executable as a release would, because `init` is younger than the package."""

    @functools.cache
    def make(version):
        packages.make_earlier(version, aviary.binary(), shared / version)
        return version

    return make


@pytest.fixture
def machine(shared, tmp_path):
    with packages.opened(tmp_path, shared) as machine:
        yield machine


@pytest.mark.long
@pytest.mark.parametrize("version", packages.COMMITS)
def test_an_upgrade_asks_nothing_and_keeps_the_configuration(machine, packaging_of, version):
    install(machine, packaging_of(version))
    configuration = make_member(machine)
    # The second installation meets dpkg's record of an obsolete conffile.
    for _ in range(2):
        install(machine, "today")
        check_member(machine, configuration)
    machine.run("apt-get remove -y -qq aviary")
    install(machine, "today")
    check_member(machine, configuration)
    check_purge(machine)


@pytest.mark.long
def test_the_configuration_of_a_removed_release_is_kept(machine, packaging_of):
    install(machine, packaging_of("0.5.0"))
    configuration = make_member(machine)
    machine.run("apt-get remove -y -qq aviary")
    install(machine, "today")
    # An earlier package has left no note that its node ran.
    machine.run("systemctl start aviary")
    check_member(machine, configuration)
    check_purge(machine)


@pytest.mark.long
def test_an_unchanged_conffile_stays_and_a_deleted_one_is_made_again(machine, packaging_of):
    install(machine, packaging_of("0.5.0"))
    file = machine.path(CONFIGURATION)
    unchanged = file.read_bytes()
    install(machine, "today")
    assert file.read_bytes() == unchanged
    check_purge(machine)

    install(machine, packaging_of("0.5.0"))
    file.unlink()
    install(machine, "today")
    assert file.read_bytes() == TEMPLATE.read_bytes()
    assert machine.run(f"stat -c '%U %a' {CONFIGURATION}") == "root 644"
    assert machine.run("systemctl is-active aviary") == "active"
    check_purge(machine)
    assert not file.parent.exists()


@pytest.mark.long
def test_a_member_does_not_open_its_data_with_the_template(machine):
    install(machine, "today")
    configuration = make_member(machine)
    machine.path(CONFIGURATION).unlink()
    install(machine, "today")
    assert machine.run("systemctl is-active aviary") == "active"
    machine.run("systemctl restart aviary")
    refusal = "lacks the lines of its set-up"
    eventually(lambda: refusal in machine.run("journalctl -u aviary"), "it refuses")
    assert machine.run("ss -Hltn") == ""
    machine.path(CONFIGURATION).write_bytes(configuration)
    machine.run("systemctl restart aviary")
    check_member(machine, configuration)


@pytest.mark.long
def test_a_link_to_a_missing_configuration_stays(machine):
    machine.run(f"mkdir /etc/aviary; ln -s /srv/aviary.cfg {CONFIGURATION}")
    install(machine, "today")
    assert machine.run(f"readlink {CONFIGURATION}") == "/srv/aviary.cfg"
    assert not machine.path("/srv/aviary.cfg").exists()


@pytest.mark.old_binary
def test_the_package_of_a_release_is_upgraded_with_its_own_member(machine, shared):
    executable = os.environ["AVIARY_OLD_BINARY"]
    version = earlier.version_of(executable)
    packages.make_earlier(".".join(map(str, version)), executable, shared / "release")
    install(machine, "release")
    configuration = make_member(machine)
    install(machine, "today")
    check_member(machine, configuration)
    check_purge(machine)


@pytest.mark.old_binary
@pytest.mark.parametrize("first", ["previous", "today"])
def test_the_package_goes_back_and_forward_again(machine, shared, first):
    executable = previous_executable()
    version = ".".join(map(str, earlier.version_of(executable)))
    packages.make_earlier(version, executable, shared / "previous")
    install(machine, first)
    configuration = make_member(machine)
    install(machine, "today")

    # The manual's command runs as it is, so apt's confirmation is answered here.
    machine.run("echo 'APT::Get::Assume-Yes true;' >/etc/apt/apt.conf.d/yes")
    (command,) = blocks("docs/operations/upgrading.md", "Going back", "sh")
    machine.run(f'sudo() {{ "$@"; }}; cd /shared/previous\n{command.text}')
    assert machine.run("aviary --version") == version
    check_member(machine, configuration)

    install(machine, "today")
    check_member(machine, configuration)
    check_purge(machine)
