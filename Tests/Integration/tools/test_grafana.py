"""Each query of the Grafana dashboard returns data from a real Prometheus."""

import json
from urllib.parse import urlencode

from harness.access import bearer, token_of, write_tokens
from harness.aviary import ROOT
from harness.client import Client, znode
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually


def test_every_query_returns_data(make_ensemble, tmp_path):
    ensemble, port = make_ensemble(start=False), free_port()
    (tmp_path / "backups").mkdir()
    ensemble[1].configure({"backup.directory": tmp_path / "backups", "backup.interval": "1s"})
    http = ensemble.start().wait_ready()[1].http
    http.put("/v1/quotas/app", {"maxZnodes": 10, "maxBytes": 100}).expect(200)
    targets = [f"127.0.0.1:{member.seat.http}" for member in ensemble]
    job = {"job_name": "aviary", "scrape_interval": "1s", "static_configs": [{"targets": targets}]}
    (tmp_path / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
    options = [
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=data",
        f"--web.listen-address=127.0.0.1:{port}",
    ]
    prometheus = Process(
        "prometheus", ["prometheus", *options], tmp_path / "log", cwd=tmp_path
    ).start()

    def has_data(query):
        http.put(znode("/app"), "x").expect(200, 201)
        query = query.replace("$job", "aviary").replace("$__rate_interval", "1m")
        with Client(port) as client:
            found = client.get("/api/v1/query?" + urlencode({"query": query})).expect(200).json
        return any(each["value"][1] != "NaN" for each in found["data"]["result"])

    try:
        panels = json.loads((ROOT / "docs/grafana.json").read_text())["panels"]
        queries = [target["expr"] for panel in panels for target in panel["targets"]]
        assert len(queries) >= len(panels) > 10
        for query in queries:
            eventually(lambda query=query: has_data(query), query, 60, pause=0.2)
    finally:
        prometheus.kill()
    eventually(
        lambda: (
            ensemble[2].http.get("/v1/cluster").json["members"][0]["process"]["backupAgeMs"] >= 0
        ),
        "the others know of the backup",
    )


def test_a_token_sees_only_its_own_quotas(make_ensemble, tmp_path):
    tokens = write_tokens(tmp_path / "tokens", boss="admin", team="read /team")
    http = make_ensemble(("aviary",), {"http.tokens": tokens})[1].http
    for name in ("team/a%22b", "secret"):
        http.put(f"/v1/quotas/{name}", {"maxZnodes": 7}, **bearer(token_of("boss"))).expect(200)
    text = http.get("/metrics", **bearer(token_of("team"))).expect(200).text
    assert 'aviary_quota_limit{path="/team/a\\"b",kind="znodes"} 7\n' in text
    assert "/secret" not in text
