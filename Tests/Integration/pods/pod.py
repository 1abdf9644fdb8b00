"""One pod, as a process with its own address and volumes, in a read-only root."""

import base64
import http.client
import re
import shlex
import shutil
import ssl

from harness.processes import Process

from .control_plane import HOST, PORT


class Pod:
    def __init__(self, plane, root, manifest, number):
        self.name = manifest["metadata"]["name"]
        self.address = plane.network.address(number)
        self._plane = plane
        self._manifest = manifest
        (self._container,) = manifest["spec"]["containers"]
        plane.network.add(number)
        # This script runs a command in the pod. It also stands in for `kubectl exec`.
        entrance = plane.folder / f"enter-{self.name}"
        inside = ["ip", "netns", "exec", plane.network.namespace(number), "sh", "-ec"]
        entrance.write_text(f'exec {shlex.join([*inside, self._script(root)])} sh "$@"')
        command = ["sh", entrance, "aviary", *self._container["args"]]
        self.process = Process(self.name, command, plane.folder / f"{self.name}.log").start()

    def passes(self, probe):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        request = self._container[probe]["httpGet"]
        ports = {each["name"]: each["containerPort"] for each in self._container["ports"]}
        connection = http.client.HTTPSConnection(
            self.address, ports[request["port"]], context=context, timeout=5
        )
        try:
            with self._plane.network.at():
                connection.request("GET", request["path"])
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def _script(self, root):
        spec = self._manifest["spec"]
        folders = {volume["name"]: self._folder(volume) for volume in spec["volumes"]}
        lines = [f"mount --bind -o ro {root} {root}", f"mount -t proc proc {root}/proc"]
        lines.append(f"mount --bind /dev {root}/dev")
        for mount in self._container["volumeMounts"]:
            target = root / mount["mountPath"][1:]
            target.mkdir(parents=True, exist_ok=True)
            mode = "ro" if mount.get("readOnly") else "rw"
            lines.append(f"mount --bind -o {mode} {folders[mount['name']]} {target}")
        user = "-S {runAsUser} -G {runAsGroup}".format_map(spec["securityContext"])
        variables = shlex.join(f"{name}={value}" for name, value in self._variables().items())
        lines.append(
            f'exec unshare -R {root} -w /var/lib/aviary {user} /bin/env -i {variables} "$@"'
        )
        return "\n".join(lines)

    def _variables(self):
        variables = {"PATH": "/bin:/opt/aviary/bin", "AVIARY_DATA_DIR": "/var/lib/aviary"}
        variables |= {"KUBERNETES_SERVICE_HOST": HOST, "KUBERNETES_SERVICE_PORT": PORT}
        for each in self._container["env"]:
            if "valueFrom" in each:
                label = each["valueFrom"]["fieldRef"]["fieldPath"].split("'")[1]
                value = self._manifest["metadata"]["labels"][label]
            else:
                value = re.sub(r"\$\((\w+)\)", lambda name: variables[name[1]], each["value"])
            variables[each["name"]] = value
        return variables

    def _folder(self, volume):
        """The folder of a claim lasts as long as the claim."""
        claim = volume.get("persistentVolumeClaim")
        owner = (
            self._plane.call("GET", f"persistentvolumeclaims/{claim['claimName']}")
            if claim
            else self._manifest
        )
        folder = self._plane.folder / "volumes" / owner["metadata"]["uid"] / volume["name"]
        (folder / "lost+found").mkdir(0o700, parents=True, exist_ok=True)
        shutil.chown(folder, group=self._manifest["spec"]["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        if secret := volume.get("secret"):
            stored = self._plane.call("GET", f"secrets/{secret['secretName']}")
            for item in secret["items"] if stored else []:
                (folder / item["path"]).write_bytes(base64.b64decode(stored["data"][item["key"]]))
                (folder / item["path"]).chmod(secret["defaultMode"])
        elif "projected" in volume:
            account = self._manifest["spec"]["serviceAccountName"]
            issued = self._plane.call("POST", f"serviceaccounts/{account}/token", {"spec": {}})
            (folder / "token").write_text(issued["status"]["token"])
            shutil.copyfile(self._plane.certificate, folder / "ca.crt")
        return folder
