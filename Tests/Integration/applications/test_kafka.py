"""Two brokers of Kafka in ZooKeeper mode, with a chroot, SASL and ACLs."""

import json
import re

import pytest
from harness.ports import free_port
from kazoo.exceptions import NoAuthError

from .support import (
    PROGRAMS,
    TIMEOUT,
    addresses,
    installed,
    java_with,
    kill_leader,
    pause_leader,
    wait_for,
)

pytestmark = pytest.mark.applications

LOGIN = """
Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_broker="secret"; };
Client {
    org.apache.zookeeper.server.auth.DigestLoginModule required username="broker" password="secret";
};
"""


def _numbers(process):
    return re.findall(r"^number (\d+)$", process.output(), re.MULTILINE)


def test_topics_and_messages_outlive_elections_and_the_controller(
    make_served, launch, connect, tmp_path
):
    jars = installed("kafka")
    (tmp_path / "jaas.conf").write_text(LOGIN)
    login = {"java.security.auth.login.config": tmp_path / "jaas.conf"}
    ensemble = make_served(settings=login)
    client = connect(addresses(ensemble))
    listeners = {number: f"127.0.0.1:{free_port()}" for number in (1, 2)}

    def start_broker(number):
        settings = {
            "broker.id": number,
            "listeners": f"PLAINTEXT://{listeners[number]}",
            "log.dirs": tmp_path / f"broker-{number}",
            "log.cleaner.enable": "false",
            "controlled.shutdown.enable": "false",
            "zookeeper.connect": f"{addresses(ensemble)}/kafka",
            "zookeeper.set.acl": "true",
        }
        config = tmp_path / f"broker-{number}.properties"
        config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        # In FIPS mode, which is its default, the client does not offer DIGEST-MD5.
        properties = login | {"zookeeper.fips-mode": "false"}
        return launch(config.stem, java_with(jars, "kafka.Kafka", config, properties=properties))

    def start_client(mode):
        servers = ",".join(listeners.values())
        return launch(mode, java_with(jars, PROGRAMS / "Messages.java", mode, servers))

    def controller():
        return json.loads(client.retry(client.get, "/kafka/controller")[0])["brokerid"]

    def registrations():
        paths = ["controller", "brokers/ids/1", "brokers/ids/2"]
        return [client.retry(client.get, f"/kafka/{path}")[1].czxid for path in paths]

    def work():
        wanted = len(_numbers(writer)) + 5
        wait_for(lambda: len(_numbers(writer)) >= wanted, "Kafka accepts messages", writer)

    brokers = {number: start_broker(number) for number in listeners}
    registered = wait_for(registrations, "the brokers register", *brokers.values())
    writer = start_client("write")
    work()
    kill_leader(ensemble, work)
    pause_leader(ensemble, work)
    (tmp_path / "stop").touch()
    assert writer.wait(TIMEOUT) == 0
    assert registrations() == registered
    topics = {"numbers", *(f"topic-{number}" for number in _numbers(writer))}
    assert set(client.get_children("/kafka/brokers/topics")) == topics
    with pytest.raises(NoAuthError):
        client.set("/kafka/brokers/topics/numbers", b"")

    brokers.pop(controller()).kill()
    wait_for(lambda: controller() in brokers, "the other broker is the controller")
    reader = start_client("read")
    assert reader.wait(TIMEOUT) == 0
    assert _numbers(reader) == _numbers(writer)
