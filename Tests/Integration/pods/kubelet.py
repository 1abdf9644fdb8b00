"""Stands in for the scheduler, the kubelet and the DNS."""

import functools
import itertools
import threading

from .pod import Pod, name_of

CHART_PODS = "/api/v1/pods?labelSelector=app.kubernetes.io/name=aviary"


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
                for manifest in self._plane.call("GET", CHART_PODS)["items"]:
                    self._reconcile(manifest)
                self._publish_names()
        finally:
            for pod in self.pods.values():
                pod.process.kill()
                print(pod.process.tail(25))

    def _reconcile(self, manifest):
        name = manifest["metadata"]["name"]
        call = functools.partial(self._plane.call, namespace=manifest["metadata"]["namespace"])
        pod = self.pods.get(name_of(manifest))
        if "deletionTimestamp" in manifest["metadata"]:
            if pod:
                assert self.pods.pop(pod.name).process.terminate() == 0
            call("DELETE", f"pods/{name}?gracePeriodSeconds=0")
        elif pod:
            assert pod.process.alive, pod.process.tail()
            pod.update_secrets()
            ready = {"type": "Ready", "status": str(pod.passes("readinessProbe"))}
            status = {"phase": "Running", "podIP": pod.address, "conditions": [ready]}
            call("PATCH", f"pods/{name}/status", {"status": status})
        elif self._has_claims(manifest):
            binding = {"metadata": {"name": name}, "target": {"name": "machine"}}
            if call("POST", f"pods/{name}/binding", binding):
                bound = call("GET", f"pods/{name}")
                self.pods[name_of(bound)] = Pod(self._plane, self._root, bound, next(self._numbers))

    def _has_claims(self, manifest):
        namespace = manifest["metadata"]["namespace"]
        listing = self._plane.call("GET", "persistentvolumeclaims", namespace=namespace)
        claims = [each["metadata"] for each in listing["items"]]
        usable = {claim["name"] for claim in claims if "deletionTimestamp" not in claim}
        wanted = [volume.get("persistentVolumeClaim") for volume in manifest["spec"]["volumes"]]
        return all(claim["claimName"] in usable for claim in wanted if claim)

    def _publish_names(self):
        hosts = {"localhost": "127.0.0.1"}
        path = "/apis/discovery.k8s.io/v1/endpointslices"
        for each in self._plane.call("GET", path)["items"]:
            service = each["metadata"]["labels"]["kubernetes.io/service-name"]
            namespace = each["metadata"]["namespace"]
            endings = [f".{namespace}{domain}" for domain in ("", ".svc", ".svc.cluster.local")]
            if namespace == "default":
                endings.append("")
            for endpoint in each["endpoints"] or []:
                if endpoint["conditions"]["ready"]:
                    name = ".".join(filter(None, [endpoint.get("hostname"), service]))
                    for ending in endings:
                        hosts[name + ending] = endpoint["addresses"][0]
        if hosts != self.hosts:
            new = self._root / "etc/hosts.new"
            new.write_text("".join(f"{address} {name}\n" for name, address in hosts.items()))
            new.replace(self._root / "etc/hosts")
            self.hosts = hosts
