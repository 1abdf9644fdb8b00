"""The files in docker/, without a container engine: their steps run as plain commands."""

import json
import re
import shlex
import shutil
import subprocess
import tarfile
import zipfile
from pathlib import Path

import kubernetes_validate
import pytest
import yaml
from harness import aviary
from harness.aviary import ROOT
from harness.client import Client, znode
from harness.documents import blocks
from harness.handover import Logs
from harness.machine import booted
from harness.ports import free_port
from harness.processes import Process
from harness.waiting import eventually

DOCKERFILE = (ROOT / "docker/Dockerfile").read_text()
MANIFESTS = {
    each["kind"]: each for each in yaml.safe_load_all((ROOT / "docker/kubernetes.yaml").read_text())
}
POD = MANIFESTS["StatefulSet"]["spec"]["template"]


def instructions(stage=None):
    """`(name, rest)` of every instruction, of the last stage or of all; lines joined."""
    text = re.sub(r"^\s*#.*\n", "", DOCKERFILE, flags=re.MULTILINE).replace("\\\n", " ")
    found = [line.split(None, 1) for line in text.splitlines() if line.strip()]
    if stage == "last":
        start = max(index for index, (name, _) in enumerate(found) if name == "FROM")
        return found[start:]
    return found


def copy_sources(folder):
    """What the first stage copies."""
    for name, rest in instructions():
        if name == "COPY" and "--from" not in rest:
            *sources, destination = rest.split()
            for pattern in sources:
                for source in ROOT.glob(pattern):
                    target = folder / destination
                    target = target / source.name if destination.endswith("/") else target
                    if source.is_dir():
                        shutil.copytree(
                            source, target, ignore=shutil.ignore_patterns("__pycache__")
                        )
                    else:
                        shutil.copy2(source, target)


def test_what_is_copied_is_a_whole_package(tmp_path):
    copy_sources(tmp_path)
    command = ["swift", "package", "describe"]
    told = subprocess.run(command, cwd=tmp_path, capture_output=True, check=False, text=True)
    assert told.returncode == 0, told.stderr
    assert "Name: aviary" in told.stdout


@pytest.fixture(scope="module")
def package(tmp_path_factory):
    """The result of the first stage, made only from the files that it copies.

    It does not compile: `make release` has made the executable under test with the same command.
    """
    source = tmp_path_factory.mktemp("source")
    copy_sources(source)
    assert ["RUN", "make package"] in instructions()
    options = ["--assume-old=release", f"RELEASE={aviary.binary()}", "PACKAGE_OPTIONS=--fast"]
    subprocess.run(["make", *options, "package"], cwd=source, check=True)
    assert ["COPY", "--from=build /source/.build/package/*.deb /package/"] in instructions("last")
    return source / ".build/package"


@pytest.fixture(scope="module")
def image(package, tmp_path_factory):
    """A copy of this machine, in which the steps of the last stage have run."""
    last = dict(instructions("last"))
    with booted(tmp_path_factory.mktemp("image"), package) as machine:
        machine.run("ln -s /shared /package")
        machine.run(last["RUN"])
        yield machine


def as_container(arguments, environment=None):
    """A shell command that runs `arguments` with the user, folder and variables of the image."""
    last = dict(instructions("last"))
    user, group = last["USER"].split(":")
    setpriv = f"setpriv --reuid {user} --regid {group} --clear-groups --no-new-privs"
    variables = [last["ENV"], *(f"{name}={value}" for name, value in (environment or {}).items())]
    command = shlex.join(["env", *variables, *arguments])
    return f"cd {last['WORKDIR']} && exec {setpriv} --bounding-set -all {command}"


def test_the_image_starts_a_healthy_node(image, tmp_path):
    last = dict(instructions("last"))
    command = as_container(json.loads(last["ENTRYPOINT"]) + json.loads(last["CMD"]))
    check = as_container(json.loads(last["HEALTHCHECK"].partition("CMD")[2]))
    image.run(f"! ({check})")
    node = Process("container", image.entering("sh", "-c", command), tmp_path / "log").start()
    try:
        eventually(lambda: image.run(check) == "ready", "the node is healthy")
        assert image.run("stat -c %u /var/lib/aviary/version-2") == "7181"
    finally:
        # This ends only nsenter. The node ends with the machine.
        node.kill()
        print(node.tail())


def test_every_file_that_is_copied_is_there():
    for name, rest in instructions():
        if name == "COPY" and "--from" not in rest:
            for pattern in rest.split()[:-1]:
                assert list(ROOT.glob(pattern)), f"{pattern} is not there"


def test_the_image_runs_as_nobody_special_and_knows_its_health():
    last = instructions("last")
    assert ["USER", "7181:7181"] in last
    assert any(name == "HEALTHCHECK" and '["aviary", "health"]' in rest for name, rest in last)
    position = [name for name, _ in last].index
    assert position("USER") < position("ENTRYPOINT")


@pytest.mark.parametrize("client_auth", [None, "none", "need"], ids=["plain", "tls", "mutual tls"])
def test_the_health_check_asks_whether_the_node_is_ready(tmp_path, client_auth):
    port = free_port()
    check = [aviary.binary(), "health"]
    environment = {**aviary.environment(), "AVIARY_HTTP_PORT": str(port)}
    if client_auth:
        made = aviary.run("certificates", tmp_path / "tls", "--nodes", "a.example.org")
        assert made.returncode == 0, made.stderr
        environment["AVIARY_HTTP_TLS_CERTIFICATE"] = str(tmp_path / "tls/a.example.org.pem")
        environment["AVIARY_HTTP_TLS_CLIENT_CA"] = str(tmp_path / "tls/ca.pem")
        environment["AVIARY_HTTP_TLS_CLIENT_AUTH"] = client_auth
    assert subprocess.run(check, env=environment, capture_output=True, check=False).returncode != 0
    node = Process(
        "aviary", [aviary.binary(), "serve"], tmp_path / "log", env=environment, cwd=tmp_path
    )
    node.start()
    try:
        eventually(
            lambda: subprocess.run(check, env=environment, check=False).returncode == 0,
            "the node is healthy",
        )
    finally:
        node.kill()


def test_the_three_services_find_each_other(tmp_path):
    """The environment of the compose file, with loopback's ports in the place of its hosts."""
    compose = yaml.safe_load((ROOT / "docker/compose.yaml").read_text())
    services = compose["services"]
    assert len(services) == 3
    ports = {name: (free_port(), free_port(), free_port()) for name in services}
    nodes = {}
    for name, service in services.items():
        environment = aviary.environment()
        for key, value in service["environment"].items():
            text = str(value)
            for host, (quorum, election, _) in ports.items():
                text = text.replace(f"{host}:2888:3888", f"127.0.0.1:{quorum}:{election}")
            environment[key] = text
        # As in a container, other machines can reach the ports of the members.
        environment["AVIARY_QUORUM_LISTEN_ON_ALL_IPS"] = "true"
        environment["AVIARY_HTTP_PORT"] = str(ports[name][2])
        environment["AVIARY_DATA_DIR"] = str(tmp_path / name)
        assert service["volumes"] == [f"{name}:/var/lib/aviary"]
        nodes[name] = Process(
            name, [aviary.binary(), "serve"], tmp_path / f"{name}.log", env=environment
        ).start()
    try:
        clients = [Client(http) for _, _, http in ports.values()]
        for client in clients:
            eventually(lambda c=client: c.get("/readyz").status == 200, "the node is ready")
        zxid = clients[0].put(znode("/composed"), b"x").expect(201).json["zxid"]
        for client in clients:
            client.get(znode("/composed"), Aviary_Min_Zxid=zxid).expect(200)
        clients[0].get("/v1/snapshots").problem(401, "unauthenticated")
        token = (tmp_path / "node1/admin-token").read_text().strip()
        clients[0].get("/v1/snapshots", Authorization=f"Bearer {token}").expect(200)
    finally:
        for node in nodes.values():
            node.kill()
            print(node.tail())


@pytest.mark.parametrize("kind", MANIFESTS)
def test_the_manifests_match_the_schemas_of_kubernetes(kind):
    assert kubernetes_validate.validate(MANIFESTS[kind], "1.31", strict=True)


def test_the_manifests_refer_to_each_other():
    service, budget, pods = (
        MANIFESTS[kind] for kind in ("Service", "PodDisruptionBudget", "StatefulSet")
    )
    labels = POD["metadata"]["labels"]
    assert service["spec"]["selector"] == labels
    assert budget["spec"]["selector"] == pods["spec"]["selector"] == {"matchLabels": labels}
    assert pods["spec"]["serviceName"] == service["metadata"]["name"]
    # Without these two, the members would wait for each other for ever.
    assert service["spec"]["publishNotReadyAddresses"]
    assert pods["spec"]["podManagementPolicy"] == "Parallel"
    security = POD["spec"]["securityContext"]
    assert ["USER", f"{security['runAsUser']}:{security['runAsGroup']}"] in instructions()
    (container,) = POD["spec"]["containers"]
    newest = re.search(r"^## (\d\S*)$", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)[1]
    assert container["image"] == f"aviary:{newest}"


def pod_environment(container, ordinal):
    """The variables of a container, as Kubernetes sets them in the namespace `aviary`."""
    fields = {
        "metadata.namespace": "aviary",
        "metadata.labels['apps.kubernetes.io/pod-index']": str(ordinal),
    }
    environment = {}
    for each in container["env"]:
        if "valueFrom" in each:
            value = fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
        else:
            value = re.sub(r"\$\((\w+)\)", lambda name: environment[name[1]], each["value"])
        environment[each["name"]] = value
    return environment


def test_three_pods_form_an_ensemble(image, tmp_path):
    """Each pod is a process of the image, with an address, volumes and a read-only root."""
    name, spec = MANIFESTS["StatefulSet"]["metadata"]["name"], MANIFESTS["StatefulSet"]["spec"]
    (container,) = POD["spec"]["containers"]
    (secret,) = (volume["secret"] for volume in POD["spec"]["volumes"])
    group = POD["spec"]["securityContext"]["fsGroup"]
    mounts = {each["name"]: each["mountPath"] for each in container["volumeMounts"]}
    ordinals = range(spec["ordinals"]["start"], spec["ordinals"]["start"] + spec["replicas"])
    hosts = {n: f"{name}-{n}.{spec['serviceName']}.aviary.svc" for n in ordinals}

    # Run the commands of the page. In the place of kubectl, a function fills the secret's volume.
    commands = blocks("docs/appendices/by-hand.md", "Kubernetes without Helm", "sh")[0].text
    image.run(f"""
        kubectl() {{
            [[ $* == *"secret generic {secret["secretName"]} "* ]] || return 0
            for word; do [[ $word != --from-file=* ]] || cp "${{word#*=}}" /tmp/secret; done
        }}
        mkdir -p /tmp/secret {mounts["tls"]} {mounts["backups"]}
        cd /tmp
        {commands}
        chgrp {group} secret/*
        chmod {secret["defaultMode"]:o} secret/*
        test ! -e secret/ca.key
        ip link add bridge up type bridge
        ip address add 10.7.0.254/24 dev bridge
    """)

    def start(n):
        entrypoint = json.loads(dict(instructions("last"))["ENTRYPOINT"])
        script = f"""
            mount --bind /tmp/data{n} {mounts["data"]}
            mount --bind /tmp/backups{n} {mounts["backups"]}
            mount --bind -o ro /tmp/secret {mounts["tls"]}
            mount -o remount,bind,ro /
            mount -o remount,bind,ro /tmp
            echo $$ >/run/pod{n}.pid
            {as_container(entrypoint + container["args"], pod_environment(container, n))}
        """
        command = image.entering("ip", "netns", "exec", f"pod{n}", "sh", "-ec", script)
        return Process(f"pod {n}", command, tmp_path / f"{n}.log").start()

    def wait_for(probe, n):
        """Asks as the kubelet does: by the pod's address, without checking the certificate."""
        get = container[probe]["httpGet"]
        (port,) = (p["containerPort"] for p in container["ports"] if p["name"] == get["port"])
        url = f"{get['scheme']}://10.7.0.{n}:{port}{get['path']}"
        eventually(lambda: image.run(f"curl -fsSk -o /dev/null {url}") == "", f"{probe} of {n}")

    pods = {}
    try:
        for n in ordinals:
            image.run(f"""
                install -d -m 2775 -g {group} /tmp/data{n} /tmp/backups{n}
                mkdir -m 700 /tmp/data{n}/lost+found
                ip netns add pod{n}
                ip link add port{n} up master bridge type veth peer name eth0 netns pod{n}
                ip -n pod{n} address add 10.7.0.{n}/24 dev eth0
                ip -n pod{n} link set eth0 up
                ip -n pod{n} link set lo up
            """)
            pods[n] = start(n)
        # The pods run before the DNS knows their names.
        for n in ordinals:
            wait_for("startupProbe", n)
            wait_for("livenessProbe", n)
        for n in ordinals:
            image.run(f"echo 10.7.0.{n} {hosts[n]} >>/etc/hosts")
        for n in ordinals:
            wait_for("readinessProbe", n)

        curl = "curl -fsS --cacert /tmp/tls/ca.pem --cert /tmp/tls/admin.pem"
        urls = {n: f"https://{host}:7181/v1" for n, host in hosts.items()}
        image.run(f"{curl} -X PUT -d kept {urls[1]}/znodes/value")
        anonymous = f"curl -sk -o /dev/null -w '%{{http_code}}' {urls[1]}/znodes/value"
        assert image.run(anonymous) == "401"

        # A rolling update.
        for n in reversed(ordinals):
            leader = json.loads(image.run(f"{curl} {urls[n]}/cluster"))["leader"]
            logs = Logs(pod for other, pod in pods.items() if other != n)
            image.run(f"kill $(cat /run/pod{n}.pid)")
            assert pods[n].wait(POD["spec"]["terminationGracePeriodSeconds"]) == 0
            if leader == n:
                assert logs.successor() != n
            pods[n].start()
            wait_for("readinessProbe", n)
            assert image.run(f"{curl} {urls[n]}/znodes/value?raw") == "kept"

        def is_healthy():
            cluster = json.loads(image.run(f"{curl} {urls[1]}/cluster"))
            return cluster["healthy"] and cluster["failureTolerance"] == 1

        eventually(is_healthy, "the members see each other")
        assert json.loads(image.run(f"{curl} {urls[1]}/cluster"))["notices"] == []
        eventually(lambda: image.run("ls /tmp/backups1/*.sha256"), "there is a backup")
        inside = as_container(["aviary", "status"], pod_environment(container, 1))
        assert "1 node may fail" in image.run(
            f"nsenter -t $(cat /run/pod1.pid) -m -n sh -c {shlex.quote(inside)} || [ $? = 1 ]"
        )
        assert not any("not used" in pod.output() for pod in pods.values())

        # The page's restore, after the loss of two volumes. Pod 1 is newer than its backup.
        late = json.loads(image.run(f"{curl} -X PUT -d late {urls[1]}/znodes/value"))["zxid"]
        for n in ordinals:
            image.run(f"kill $(cat /run/pod{n}.pid)")
            pods[n].wait(POD["spec"]["terminationGracePeriodSeconds"])
        heading = "Restoring pods that have lost their quorum"
        _, restore, copy, _ = blocks("docs/appendices/by-hand.md", heading, "sh")
        inside = f'mount --bind /tmp/data$0 {mounts["data"]}; {as_container([])} "$@"'
        image.run(f"""
            kubectl() {{
                while [[ $2 != -- ]]; do shift; done
                unshare --mount sh -ec {shlex.quote(inside)} "${{1#aviary-}}" "${{@:3}}"
            }}
            cd /tmp
            rm -r data2/* data3/*
            {restore.text}
            {copy.text}
            test -d data1/replaced-*/version-2
        """)
        for pod in pods.values():
            pod.start()
        for n in ordinals:
            wait_for("readinessProbe", n)
            assert image.run(f"{curl} {urls[n]}/znodes/value?raw") == "late"
        assert json.loads(image.run(f"{curl} -X PUT {urls[2]}/znodes/value"))["zxid"] > late
    finally:
        for pod in pods.values():
            pod.kill()
            print(pod.tail())


def test_a_release_has_all_files_with_one_version(package, tmp_path):
    command = [ROOT / "scripts/dist", package, tmp_path]
    wrong = subprocess.run([*command, "9.9.9"], capture_output=True, check=False, text=True)
    assert (wrong.returncode, list(tmp_path.iterdir())) == (1, [])
    subprocess.run(command, check=True)
    checked = subprocess.check_output(["sha256sum", "-c", "SHA256SUMS"], cwd=tmp_path, text=True)
    assert sorted(re.findall(r"(\w+): OK", checked)) == ["deb", "gz", "gz", "tgz", "tgz", "whl"]


def test_a_release_has_the_licence_in_its_clients_and_the_image_in_its_chart(
    package: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def read(pattern: str, name: str) -> bytes:
        with tarfile.open(*tmp_path.glob(pattern)) as archive:
            return archive.extractfile(name).read()

    image = "registry.example/shop/aviary:1"
    monkeypatch.setenv("CHART_IMAGE", image)
    subprocess.run([ROOT / "scripts/dist", package, tmp_path], check=True)
    defaults = yaml.safe_load((ROOT / "docker/chart/values.yaml").read_text())
    packaged = yaml.safe_load(read("aviary-[0-9]*.tgz", "aviary/values.yaml"))
    assert packaged == defaults | {"image": image}

    licence = (ROOT / "LICENSE").read_bytes()
    assert read("aviary-client-*.tgz", "package/LICENSE") == licence
    with zipfile.ZipFile(*tmp_path.glob("*.whl")) as wheel:
        (name,) = (each for each in wheel.namelist() if each.endswith("/LICENSE"))
        assert wheel.read(name) == licence
