"""Sequence numbers after imports and rollbacks."""

QUEUE = '{"path":"/"}\n{"path":"/job-0000000017"}\n{"path":"/job-0000000018"}\n'


def add_job(http, queue):
    return int(http.post(f"/v1/znodes{queue}?name=job-&sequential").expect(201).json["path"][-10:])


def test_a_queue_keeps_its_order(make_ensemble):
    http = make_ensemble().followers()[0].http
    assert "warning" not in http.put("/v1/tree/q", QUEUE).expect(200).json
    assert add_job(http, "/q") == 19
    zxid = http.post("/v1/snapshots").expect(201).json["zxid"]
    http.delete("/v1/znodes/q?recursive").expect(204)
    plan = http.post("/v1/rollbacks", {"path": "/q", "to": zxid, "dryRun": True})
    http.post("/v1/rollbacks", {"path": "/q", "to": zxid}, If_Match=plan.etag).expect(200)
    assert add_job(http, "/q") == 20
    http.delete("/v1/znodes/q?recursive").expect(204)
    http.put("/v1/tree/q?atomic=false", http.get(f"/v1/snapshots/{zxid}").body).expect(200)
    assert add_job(http, "/q") == 20
    # As in ZooKeeper, an ordinary create does not move the counter.
    http.put("/v1/znodes/q/job-0000000500").expect(201)
    assert add_job(http, "/q") == 22


def test_an_import_under_a_java_leader_warns(java, make_ensemble):
    ensemble = make_ensemble(["aviary", "java", "java"], start=False)
    ensemble.start(2, 3).wait_ready().start(1).wait_ready()
    answer = ensemble[1].http.put("/v1/tree/q?atomic=false", QUEUE).expect(200)
    assert "/q may get lower numbers" in answer.json["warning"]
