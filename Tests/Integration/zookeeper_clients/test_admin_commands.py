"""ZooKeeper's clients in the answers of /commands."""

from harness.single import running as running


def test_the_commands_count_zookeepers_clients(running):
    client = running.kazoo()
    client.exists("/watched", watch=print)
    monitor = running.http.get("/commands/mntr").json
    assert monitor["watch_count"] == 1 and monitor["version"] in running.four_letter_word("srvr")
    assert running.http.get("/commands/wchs").json["num_paths"] == 1
    listed = running.http.get("/commands/cons").json["connections"]
    assert client.client_id[0] in [each["session_id"] for each in listed]
    assert "session_id" not in running.http.get("/commands/cons", Via="proxy").text
    client.stop()
