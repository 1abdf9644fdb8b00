"""Stands in for the scheduler, the kubelet and the DNS."""

import itertools
import threading

from .pod import Pod


class Kubelet:
    def __init__(self, plane, root):
        self._plane = plane
        self._root = root
        self._numbers = itertools.count(2)
        self.stopping = threading.Event()
        self.pods = {}
        self.hosts = {}

    def run(self):
        try:
            while not self.stopping.wait(0.2):
                for manifest in self._plane.call("GET", "pods")["items"]:
                    self._reconcile(manifest)
                self._publish_names()
        finally:
            for pod in self.pods.values():
                pod.process.kill()
                print(pod.process.tail(25))

    def _reconcile(self, manifest):
        name = manifest["metadata"]["name"]
        pod = self.pods.get(name)
        if "deletionTimestamp" in manifest["metadata"]:
            if pod:
                assert self.pods.pop(name).process.terminate() == 0
            self._plane.call("DELETE", f"pods/{name}?gracePeriodSeconds=0")
        elif pod:
            assert pod.process.alive, pod.process.tail()
            ready = {"type": "Ready", "status": str(pod.passes("readinessProbe"))}
            status = {"phase": "Running", "podIP": pod.address, "conditions": [ready]}
            self._plane.call("PATCH", f"pods/{name}/status", {"status": status})
        elif self._has_claims(manifest):
            binding = {"metadata": {"name": name}, "target": {"name": "machine"}}
            if self._plane.call("POST", f"pods/{name}/binding", binding):
                bound = self._plane.call("GET", f"pods/{name}")
                self.pods[name] = Pod(self._plane, self._root, bound, next(self._numbers))

    def _has_claims(self, manifest):
        claims = [
            each["metadata"] for each in self._plane.call("GET", "persistentvolumeclaims")["items"]
        ]
        usable = {claim["name"] for claim in claims if "deletionTimestamp" not in claim}
        wanted = [volume.get("persistentVolumeClaim") for volume in manifest["spec"]["volumes"]]
        return all(claim["claimName"] in usable for claim in wanted if claim)

    def _publish_names(self):
        hosts = {"localhost": "127.0.0.1"}
        path = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
        for each in self._plane.call("GET", path)["items"]:
            service = each["metadata"]["labels"]["kubernetes.io/service-name"]
            for endpoint in each["endpoints"] or []:
                if endpoint["conditions"]["ready"]:
                    name = ".".join(filter(None, [endpoint.get("hostname"), service]))
                    for ending in ("", ".default", ".default.svc", ".default.svc.cluster.local"):
                        hosts[name + ending] = endpoint["addresses"][0]
        if hosts != self.hosts:
            new = self._root / "etc/hosts.new"
            new.write_text("".join(f"{address} {name}\n" for name, address in hosts.items()))
            new.replace(self._root / "etc/hosts")
            self.hosts = hosts
