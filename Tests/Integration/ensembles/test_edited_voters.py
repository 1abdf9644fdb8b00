"""An edit of the lines `server.N` cannot give two lists that both elect a leader."""

import pytest
from harness import aviary
from harness.client import znode
from harness.managed import refused, succeeded


def list_only(ensemble, member, numbers):
    member.write_config([ensemble[number].seat.server_line(False) for number in numbers])


@pytest.mark.parametrize(
    ("before", "after"), [((1, 2, 3, 4, 5), (1, 2, 3)), ((1, 2, 3), (1, 2, 4))], ids=str
)
def test_voters_change_one_at_a_time(make_ensemble, before, after):
    ensemble = make_ensemble(["aviary"] * 5, start=False)
    for number in before:
        list_only(ensemble, ensemble[number], before)
        ensemble[number].start()
    node = ensemble[1].wait_ready()
    node.http.put(znode("/kept")).expect(201)
    node.stop()

    list_only(ensemble, node, after)
    for command in (("config", "check"), ("serve", "--config")):
        assert "one voter at a time" in refused(aviary.run(*command, node.config))
    (node.data / "initialize").touch()
    succeeded(aviary.run("config", "check", node.config))
    (node.data / "initialize").unlink()

    list_only(ensemble, node, before[:-1])
    succeeded(aviary.run("config", "check", node.config))
    list_only(ensemble, node, before)
    node.start().wait_ready().http.get(znode("/kept")).expect(200)
