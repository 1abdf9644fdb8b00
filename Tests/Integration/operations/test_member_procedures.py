"""The procedures of docs/operations/members.md. No command asks a question here."""

import shutil

import pytest
from harness.application import CONFIG
from harness.client import znode
from harness.managed import Node
from harness.procedures import spoil_configuration
from harness.waiting import eventually

pytestmark = pytest.mark.long


def roles(ensemble):
    with ensemble.client() as http:
        listed = http.get("/v1/cluster/members?consistency=linearizable").expect(200).json
    return {member["id"]: member["role"] for member in listed["members"]}


def test_all_members_are_replaced_and_the_history_stays(busy):
    good = spoil_configuration(busy)
    leader = busy.leader()
    running, dead = (node for node in busy.members if node is not leader)
    dead.process.kill()
    for old in (dead, leader, running):
        busy.replace(old)
        busy.app.check()
    earlier = znode(f"{CONFIG}/color", raw=True, at=good)
    for node in busy.members:
        eventually(lambda n=node: n.get(earlier).expect(200).text == "blue", "it has the history")


def test_members_are_added_given_other_roles_and_removed(busy):
    first = busy.members[0]
    voter = busy.new_node().join(first)
    first.wait_for_voters(1, 2, 3, 4)
    observer = busy.new_node().join(first, "--observer")
    busy.members += [voter, observer]
    assert roles(busy)[observer.number] == "observer"

    for command, role in (("promote", "participant"), ("demote", "observer")):
        busy.app.check()
        busy.converse("members", command, observer.number, answers="").succeeded()
        assert roles(busy)[observer.number] == role

    busy.app.check()
    busy.converse("members", "lead", voter.number, answers="").succeeded()
    assert busy.leader() is voter

    for node in (observer, voter):
        busy.app.check()
        busy.converse("members", "remove", node.number, answers="").succeeded()
        node.process.terminate()
        busy.members.remove(node)
    first.wait_for_voters(1, 2, 3)


@pytest.mark.parametrize("options", [["--yes"], []], ids=["yes", "terminal"])
def test_a_member_joins_again_with_an_emptied_disk_and_at_another_address(busy, options):
    def join_again(node, number):
        words = ("join", staying.invitation(), *node.place, "--replace", number, *options)
        busy.converse(*words, on=node, answers="").succeeded()
        node.start().wait_for_voters(*sorted(member.number for member in busy.members))
        busy.app.check()

    staying, emptied, renamed = busy.members
    number = emptied.number
    emptied.process.kill()
    shutil.rmtree(emptied.data)
    join_again(emptied, number)

    assert renamed.process.terminate() == 0
    moved = Node(renamed.folder)
    busy.members[2] = moved
    try:
        join_again(moved, renamed.number)
        busy.app.stop()
    finally:
        moved.process.kill()
