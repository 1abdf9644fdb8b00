"""What installations of ZooKeeper have: tools that walk the tree, large values, compression."""

import random
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import aviary, wire
from harness.client import znode
from harness.waiting import eventually

LARGE = {"jute.maxbuffer": 16 << 20}


def test_what_a_client_lists_counts_and_changes_agrees(make_served):
    client = make_served(["aviary"]).wait_sessions()[1].connect()
    client.create(client.create("/a") + "/b")

    def walk(path):
        names, stat = client.ok(wire.GET_CHILDREN2, path, False)
        assert stat == client.ok(wire.GET_DATA, path, False)[1]
        assert stat == client.ok(wire.EXISTS, path, False)
        assert stat.children == len(names), path
        below = [found for name in names for found in walk(f"{path.rstrip('/')}/{name}")]
        assert client.ok(wire.COUNT_DESCENDANTS, path) == len(below), path
        return [path, *below]

    assert "/aviary/nodes/1" in eventually(
        lambda: walk("/aviary/nodes/1") and walk("/aviary"), "all"
    )
    # ZooKeeper protects this one too.
    for path in set(walk("/")) - {"/zookeeper/config"}:
        client.ok(wire.SET_ACL, path, wire.OPEN, -1)


def _announced(ensemble):
    for node in ensemble.aviaries:
        eventually(
            lambda node=node: all(
                node.http.get(znode(f"/aviary/nodes/{other.id}")).status == 200
                for other in ensemble.aviaries
            ),
            "all have announced themselves",
        )
    return ensemble


def test_large_values_are_read_whatever_the_setting_is(make_served):
    ensemble = _announced(make_served(settings=LARGE))
    node, late = ensemble.followers()
    value = random.randbytes((16 << 20) - 1_000)
    late.stop()
    client = node.connect()
    client.create("/large", value)
    assert client.ok(wire.GET_DATA, "/large", False)[0] == value
    node.http.put(znode("/http"), value[: 8 << 20]).expect(201)
    node.take_snapshot()
    ensemble.kill()
    for member in ensemble:
        member.configure({"jute.maxbuffer": None})
    for member in ensemble.start().wait_ready():
        assert member.http.get(znode("/large", raw=True)).body == value
    client = node.connect()
    client.socket.sendall(wire.encode(2 << 20))
    client.wait_closed()


@pytest.mark.parametrize("is_confirmed", [False, True])
def test_the_operator_confirms_large_values_for_zookeeper(make_mixed, is_confirmed):
    settings = LARGE | {"cluster.maxbufferConfirmed": is_confirmed}
    ensemble = _announced(make_mixed(settings, [f"-Djute.maxbuffer={16 << 20}"]))
    value = bytes(4 << 20)
    reply = ensemble[2].connect().call(wire.CREATE, "/large", value, wire.OPEN, 0)
    assert reply.error == (0 if is_confirmed else -5)
    answer = ensemble[2].http.put(znode("/large"), value).expect(200 if is_confirmed else 413)
    if is_confirmed:
        assert ensemble[1].connect().ok(wire.GET_DATA, "/large", False)[0] == value
    else:
        assert "cluster.maxbufferConfirmed" in answer.text


def test_many_readers_of_a_large_value_take_turns(make_served, tmp_path):
    node = _announced(make_served(["aviary"], LARGE | {"clients.memory.max": "64MiB"}))[1]
    value = bytes(8 << 20)
    (tmp_path / "value").write_bytes(value)
    written = aviary.run("set", "-e", f"127.0.0.1:{node.seat.http}", "/a", "@value", cwd=tmp_path)
    assert written.returncode == 0, written
    clients = [node.connect() for _ in range(30)]
    for client in clients:
        client.send(wire.GET_DATA, "/a", False)
    with ThreadPoolExecutor(len(clients)) as pool:
        assert all(pool.map(lambda client: client.reply().body[0] == value, clients))


def test_a_larger_setting_is_cut(tmp_path):
    (tmp_path / "zoo.cfg").write_text("jute.maxbuffer=0x9fffff0\n")
    ended = aviary.run("config", "check", "zoo.cfg", cwd=tmp_path)
    assert ended.returncode == 0
    assert "is cut to 16MiB" in ended.stdout + ended.stderr


@pytest.mark.parametrize("method", ["gz", "snappy"])
def test_a_compressed_snapshot_is_read(make_served, java, method):
    settings = {"snapshot.compression.method": method}
    original = make_served(["java"], settings, start=False)[1]
    original.write_config([])
    values = {f"/v{number}": random.randbytes(50_000).hex().encode() for number in range(20)}
    client = original.start().wait_ready().connect()
    for path, value in values.items():
        client.create(path, value)
    original.stop()
    # It writes a snapshot when it starts.
    original.start().wait_ready().stop()
    folder = original.data / "version-2"
    (folder / f"snapshot.0.{method}").unlink()
    [snapshot] = folder.glob(f"snapshot.*.{method}")

    whole = snapshot.read_bytes()
    snapshot.write_bytes(whole[: len(whole) // 2])
    assert aviary.run("data", "check", original.data).returncode != 0
    snapshot.write_bytes(whole)
    assert aviary.run("data", "check", original.data).returncode == 0

    node = make_served(["aviary"], settings, start=False)[1]
    folder.rename(node.data / "version-2")
    node.write_config([])
    for _ in range(2):
        node.start().wait_ready()
        assert {path: node.http.get(znode(path, raw=True)).body for path in values} == values
        node.stop()
