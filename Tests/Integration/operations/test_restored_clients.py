"""Running programs find a restored ensemble."""

from harness.client import znode
from harness.proxy import RunningProxy


def test_the_proxy_follows_the_only_survivor(three, tmp_path):
    a, b, c, _ = three
    variables = {
        "AVIARY_ENDPOINTS": ",".join(f"127.0.0.1:{node.port}" for node in (a, b, c)),
        "AVIARY_TOKEN": a.run("access", "add", "alice", "write"),
        "AVIARY_CACERT": str(a.folder / "ca.pem"),
    }
    with RunningProxy(tmp_path, variables) as proxy:
        proxy.http.put(znode("/before")).expect(201)
        for node in (a, b, c):
            node.process.kill()
        a.run("restore", "-y")
        a.start().wait_for_voters(1)
        proxy.http.put(znode("/after")).expect(201)
