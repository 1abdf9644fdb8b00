"""etcd, the API server and the controllers, at the switch of a test's network."""

import http.client
import json
import os
import secrets
import ssl
from pathlib import Path

from harness import tls
from harness.aviary import ROOT
from harness.processes import Process
from harness.waiting import eventually

TOOLS = Path(os.environ.get("AVIARY_APPLICATIONS", ROOT / ".build/applications")) / "kubernetes/bin"
HOST = "10.77.0.254"
PORT = 6443
CONTROLLERS = "statefulset,serviceaccount,disruption,garbagecollector,pvc-protection,endpointslice"


class ControlPlane:
    def __init__(self, network, folder):
        self.network = network
        self.folder = folder
        self.certificate = folder / "certs/apiserver.crt"
        self.config = folder / "kubeconfig"
        self._token = secrets.token_hex()
        self._processes = []

    def start(self):
        tls.tool("openssl", "genrsa", "-out", self.folder / "sa.key", 2048)
        (self.folder / "tokens.csv").write_text(f"{self._token},admin,1,system:masters\n")
        server = {
            "server": f"https://{HOST}:{PORT}",
            "certificate-authority": str(self.certificate),
        }
        config = {
            "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        self.config.write_text(json.dumps(config))
        self._run("etcd", "--unsafe-no-fsync")
        self._run(
            "kube-apiserver",
            f"""--etcd-servers http://127.0.0.1:2379 --bind-address {HOST} --secure-port {PORT}
            --advertise-address {HOST} --endpoint-reconciler-type none --cert-dir certs
            --token-auth-file tokens.csv --authorization-mode RBAC
            --service-cluster-ip-range 10.96.0.0/24
            --service-account-issuer https://kubernetes.default.svc.cluster.local
            --service-account-key-file sa.key --service-account-signing-key-file sa.key""",
        )
        restricted = {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}
        eventually(
            lambda: self.call("PATCH", "/api/v1/namespaces/default", restricted), "API", 120, 0.5
        )
        self.call("POST", "/api/v1/nodes", {"metadata": {"name": "machine"}})
        self._run(
            "kube-controller-manager",
            "--kubeconfig kubeconfig --secure-port 0 --leader-elect=false "
            f"--controllers {CONTROLLERS}",
        )
        eventually(lambda: self.call("GET", "serviceaccounts/default"), "the controllers", 120, 0.5)

    def stop(self):
        for process in self._processes:
            process.kill()

    def call(self, method, path, body=None, namespace="default"):
        """None if the object is missing or was replaced. A relative path is in the namespace."""
        target = path if path.startswith("/") else f"/api/v1/namespaces/{namespace}/{path}"
        kind = "merge-patch+json" if method == "PATCH" else "json"
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": f"application/{kind}"}
        context = ssl.create_default_context(cafile=self.certificate)
        connection = http.client.HTTPSConnection(HOST, PORT, context=context, timeout=60)
        try:
            with self.network.at():
                connection.request(method, target, body and json.dumps(body), headers)
            response = connection.getresponse()
            answer = json.load(response)
        finally:
            connection.close()
        if response.status in (404, 409):
            return None
        assert response.status < 300, answer
        return answer

    def volumes_of(self, owner):
        """The folder for the volumes of a claim or a pod."""
        return self.folder / "volumes" / owner["metadata"]["uid"]

    def _run(self, name, options):
        inside = ["ip", "netns", "exec", self.network.namespace("switch")]
        command = [*inside, TOOLS / name, *options.split()]
        log = self.folder / f"{name}.log"
        self._processes.append(
            Process(name, command, log, {"PATH": os.environ["PATH"]}, self.folder).start()
        )
