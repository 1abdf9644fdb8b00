"""Three Consul servers on loopback, and reads that wait in one of them."""

import json
import time
import urllib.request
from pathlib import Path
from typing import Any

from systems import ROOT, VALUE, System, free_ports, http, wait_until

BINARY = ROOT / ".build/consul/bin/consul"


class Consul(System):
    name = "Consul"

    def configure(self) -> list[list[str | Path]]:
        ports = free_ports(9)
        self.servers = [f"127.0.0.1:{port}" for port in ports[:3]]
        self.peers = [f"127.0.0.1:{port}" for port in ports[3:6]]
        commands: list[list[str | Path]] = []
        for index in range(3):
            own = dict(zip((self.scheme, "server", "serf_lan"), ports[index::3], strict=True))
            settings = {
                "server": True,
                "bootstrap_expect": 3,
                "node_name": f"n{index}",
                "data_dir": str(self.folder / f"data-{index}"),
                "bind_addr": "127.0.0.1",
                "ports": {"http": -1} | own | {"serf_wan": -1, "dns": -1},
                "retry_join": [f"127.0.0.1:{port}" for port in ports[6:]],
                "retry_interval": "1s",
                "disable_update_check": True,
                "limits": {"http_max_conns_per_client": 20_000},
                "log_level": "error",
            }
            file = self.folder / f"{index}.json"
            file.write_text(json.dumps(settings | self.more_settings()))
            commands.append([BINARY, "agent", "-config-file", file])
        return commands

    def more_settings(self) -> dict[str, Any]:
        return {}

    def prepare(self) -> None:
        for server in self.servers:
            url = f"{self.scheme}://{server}/v1/kv/bench"
            wait_until(url, lambda url=url: http("PUT", url, VALUE.encode()))

    def leader(self) -> int:
        answer = http("GET", f"{self.scheme}://{self.servers[0]}/v1/status/leader")
        return self.peers.index(json.loads(answer))

    def read(self, *, linearizable: bool = False) -> list[str]:
        return [
            "http",
            "--target",
            "/v1/kv/bench/{}?" + ("consistent" if linearizable else "stale"),
        ]

    def write(self) -> list[str]:
        return ["http", "--method", "PUT", "--target", "/v1/kv/bench/{}", "--body", VALUE]

    preload = write

    def wake_up(self, crowd: Any, server: str, rounds: int) -> list[dict[str, float]]:
        """The time and the CPU time for answering the blocking queries of `waits.Crowds`."""
        url, found = f"http://{server}/v1/kv/bench", []
        process = self.servers.index(server)
        for number in range(rounds):
            with urllib.request.urlopen(url, timeout=10) as answer:
                query = f"stale&wait=10m&index={answer.headers['X-Consul-Index']}"
            request = f"GET /v1/kv/bench?{query} HTTP/1.1\r\nHost: localhost\r\n\r\n"
            crowd.call("again" if number else "open", request)
            wait_until("Consul to read all requests", lambda: self.is_idle(process))
            crowd.begin("answers", 60)
            cpu, begin = self.cpu(process), time.monotonic()
            http("PUT", url, f"{number:0100}".encode())
            results = crowd.results()
            if any(set(statuses) != {"200"} or min(times) < begin for times, statuses in results):
                raise SystemExit("Consul has not held and answered all requests")
            end = max(max(times) for times, _ in results)
            found.append({"all": end - begin, "cpu": self.cpu(process) - cpu})
        return found

    def is_idle(self, *processes: int) -> bool:
        before = self.cpu(*processes)
        time.sleep(1)
        return bool(self.cpu(*processes) - before < 0.1 * len(processes))
