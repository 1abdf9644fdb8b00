"""The busy ensemble notices each kind of harm, and its application survives the loss of members."""

import pytest
from harness.application import COUNTER, LEADER, QUEUE, Harm
from harness.client import children, znode

pytestmark = pytest.mark.long


def test_each_harm_is_noticed(busy):
    def names(path):
        target = children(path, consistency="linearizable")
        return sorted(http.get(target).expect(200).json["children"])

    with busy.members[0].client() as http:
        damages = {
            Harm.LOST_LOCK: lambda: http.delete(znode(f"{LEADER}/{names(LEADER)[0]}")),
            Harm.REWOUND_COUNTER: lambda: http.put(znode(COUNTER), "0"),
            Harm.REPEATED_JOB: lambda: http.post(znode(QUEUE, name="job-", sequential=True), "0"),
            Harm.LOST_JOB: lambda: http.delete(znode(f"{QUEUE}/{names(QUEUE)[-1]}")),
        }
        for harm, damage in damages.items():
            assert harm not in busy.app.suffered()
            busy.app.expect(harm)
            damage().expect(200, 201, 204)
            busy.app.check()
            assert harm in busy.app.suffered()

    busy.app.expect()
    busy.run("set", COUNTER, "0")
    with pytest.raises(AssertionError, match="the counter goes back"):
        busy.app.check()
    busy.app.check()


def test_members_are_killed_frozen_and_stopped(busy):
    killed = busy.leader()
    killed.process.kill()
    busy.app.check()
    killed.start()

    frozen = busy.leader()
    frozen.process.pause()
    busy.app.check()
    frozen.process.resume()
    frozen.wait_until_current()

    assert busy.leader().process.terminate() == 0
    busy.app.check()
