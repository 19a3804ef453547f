"""A real Kubernetes of three nodes on this machine, in a network of this process's own that has no route out: see README.md."""

import contextlib
import json
import os
import shutil
import subprocess
from pathlib import Path

from harness import cgroups, namespaces, workspace
from harness.aside import from_conda
from harness.case import Skip
from harness.control_plane import PACKAGES, local_volumes, make_credentials
from harness.namespaces import HUB, do
from harness.processes import run
from harness.wait import eventually
from image import write_images

NODES = ("node1", "node2", "node3")
SERVICES = "10.96.0.0/16"
VOLUMES_PER_NODE = 16
CONTAINERD = """\
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:latest"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {{bin_dir = "/usr/lib/cni", conf_dir = "{folder}/cni"}}
"""
KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "cgroupDriver": "cgroupfs",
    "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
    "protectKernelDefaults": True,
    "oomScoreAdj": 0,
    "failSwapOn": False,
    "makeIPTablesUtilChains": False,
    "volumePluginDir": "/var/lib/volume-plugins",
    "resolvConf": "",
    "clusterDNS": [HUB],
    "clusterDomain": "cluster.local",
    # An image that was collected cannot be pulled again.
    "imageGCHighThresholdPercent": 100,
    "evictionHard": {"nodefs.available": "0%", "imagefs.available": "0%"},
    "syncFrequency": "10s",
}
# The times to live are kubeadm's: stale answers find faults.
COREFILE = f""".:53 {{
  bind {HUB}
  kubernetes cluster.local {{
    kubeconfig kubeconfig test
    ttl 30
  }}
  cache 30
}}
"""


def number_of(node):
    return node.removeprefix("node")


def address_of(node):
    return f"{namespaces.NETWORK}.{number_of(node)}"


def pods_of(node):
    return f"10.244.{number_of(node)}.0/24"


class Kubernetes:
    """It ends with this process's cases."""

    def __init__(self):
        if os.geteuid() != 0:
            raise Skip("needs namespaces of its own (as root)")
        if missing := [name for name in ("containerd", "runc", "nft", "/usr/lib/cni/ptp") if not shutil.which(name)]:
            raise Skip(f"{' '.join(missing)} not installed (tests/run kubernetes installs them, as root)")
        self.hierarchies = [kind for kind in cgroups.hierarchies() if kind and "=" not in kind]
        if "memory" not in self.hierarchies:
            raise Skip("needs version 1 of cgroups: in version 2, a group with processes cannot pass its controllers on to nodes")
        programs = from_conda("kubernetes", *PACKAGES)
        self.folder = workspace.new_folder("kubernetes")
        self.env = {"PATH": f"{programs}:/usr/sbin:/usr/bin", "HOME": str(self.folder), "KUBECONFIG": str(self.folder / "kubeconfig")}
        self.env |= dict.fromkeys(("no_proxy", "NO_PROXY"), "*")
        self.processes = {}

    def start(self):
        self._make_network()
        make_credentials(self.folder, f"https://{HUB}:6443", HUB, SERVICES.replace("0/16", "1"))
        self._start_control_plane()
        (self.folder / "images").mkdir()
        write_images(self.folder / "images" / "all.tar")
        for node in NODES:
            self._start_node(node)
        self._make_volumes()
        self._wait(lambda: len(self.get("nodes")) == len(NODES) and self.kubectl("wait", "nodes", "--all", "--for=condition=Ready"), "nodes")
        self._wait(lambda: self.kubectl("get", "serviceaccount", "default"), "the default account")
        return self

    # --- Using it ---

    def attempt(self, *command, timeout=60, input=None):
        return run(command, timeout, input, self.env, self.folder)

    def must(self, *command, **options):
        done = self.attempt(*command, **options)
        assert done.returncode == 0, f"{' '.join(map(str, command))}: {done.stdout[-2000:]}{done.stderr[-2000:]}"
        return done.stdout

    def kubectl(self, *arguments, **options):
        return self.must("kubectl", *arguments, **options)

    def get(self, kind, *arguments):
        """Name → object."""
        return {item["metadata"]["name"]: item for item in json.loads(self.kubectl("get", kind, "-o", "json", *arguments))["items"]}

    def apply(self, *objects):
        self.kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    @contextlib.contextmanager
    def cut_off(self, node):
        """Its packets are lost, and nobody is told."""
        do("ip", "link", "set", f"to-{node}", "nomaster")
        try:
            yield
        finally:
            do("ip", "link", "set", f"to-{node}", "master", "hub")

    def describe(self):
        """For a failed case."""
        text = self.attempt("kubectl", "get", "pods", "-o", "wide").stdout
        text += self.attempt("kubectl", "get", "events", "--field-selector=type=Warning", "--sort-by=.lastTimestamp").stdout[-2500:]
        return text + self.attempt("kubectl", "logs", "--prefix", "--tail=8", "-l", "app.kubernetes.io/name=ringhold").stdout

    # --- Starting it ---

    def _spawn(self, name, *command):
        with open(self.folder / f"{name}.log", "wb") as log:
            process = subprocess.Popen(list(map(str, command)), cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.processes[name] = process
        workspace.SHARED.callback(process.wait)
        workspace.SHARED.callback(process.kill)

    def _wait(self, condition, what):
        def has_ended():
            return [name for name, process in self.processes.items() if process.poll() is not None]

        try:
            eventually(lambda: has_ended() or condition(), f"Kubernetes has {what}", 180, 1)
            assert not has_ended(), f"{has_ended()} has ended"
        except AssertionError as error:
            logs = [*self.folder.glob("*.log"), *(self.folder / NODES[0]).glob("*.log")]
            raise AssertionError("\n".join([str(error), *(f"--- {log.name}\n{log.read_text(errors='replace')[-1200:]}" for log in logs)])) from None

    def _make_network(self):
        """This process reaches Services through the first node."""
        namespaces.own_network(NODES, address_of)
        do("ip", "route", "add", SERVICES, "via", address_of(NODES[0]))
        for node in NODES:
            do("ip", "route", "add", pods_of(node), "via", address_of(node))
            do("ip", "-n", node, "route", "add", SERVICES, "via", HUB)
            for other in set(NODES) - {node}:
                do("ip", "-n", node, "route", "add", pods_of(other), "via", address_of(other))

    def _start_control_plane(self):
        self._spawn("etcd", "etcd", "--data-dir=etcd", "--unsafe-no-fsync")
        self._spawn(
            "api", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={HUB}", f"--bind-address={HUB}",
            f"--service-cluster-ip-range={SERVICES}", "--tls-cert-file=pki/server.crt", "--tls-private-key-file=pki/server.key",
            "--client-ca-file=pki/ca.crt", "--authorization-mode=RBAC", "--service-account-issuer=https://kubernetes.default.svc",
            "--service-account-key-file=pki/client.crt", "--service-account-signing-key-file=pki/client.key",
            "--kubelet-client-certificate=pki/admin.crt", "--kubelet-client-key=pki/admin.key", "--kubelet-preferred-address-types=InternalIP",
            "--feature-gates=PodTopologyLabelsAdmission=true",
        )  # fmt: skip
        self._wait(lambda: self.kubectl("get", "--raw=/readyz"), "an API")
        alone = ("--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0")
        self._spawn("scheduler", "kube-scheduler", *alone)
        accounts = ("--service-account-private-key-file=pki/client.key", "--root-ca-file=pki/ca.crt")
        self._spawn("controllers", "kube-controller-manager", *alone, *accounts, "--flex-volume-plugin-dir=volume-plugins")
        (self.folder / "Corefile").write_text(COREFILE)
        self._spawn("dns", "coredns")
        # It refuses pods that are not hardened.
        self.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")

    def _start_node(self, node):
        folder = self.folder / node
        (folder / "cni").mkdir(parents=True)
        addresses = {"type": "host-local", "subnet": pods_of(node), "routes": [{"dst": "10.0.0.0/8"}]}
        (folder / "cni" / "pods.conflist").write_text(json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": addresses}]}))
        (folder / "containerd.toml").write_text(CONTAINERD.format(folder=folder))
        clients = {"x509": {"clientCAFile": str(self.folder / "pki" / "ca.crt")}}
        (folder / "kubelet.json").write_text(json.dumps({**KUBELET, "authentication": clients}))
        (folder / "address").write_text(address_of(node))
        groups = workspace.SHARED.enter_context(cgroups.own_control_groups(*self.hierarchies))
        # The kernel ends a node's processes after its first one; until then their groups cannot be removed.
        tasks = groups["memory"]
        workspace.SHARED.callback(eventually, lambda: not any(path.read_text() for path in tasks.rglob("tasks")), f"{node} has ended", 20)
        own = ("unshare", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--kill-child", "--mount-proc", "--propagation=private")
        boot = Path(__file__).with_name("boot-node")
        self._spawn(node, *cgroups.joining(groups.values()), "ip", "netns", "exec", node, *own, boot, folder, *self.hierarchies)

    def _make_volumes(self):
        for node in NODES:
            for number in range(VOLUMES_PER_NODE):
                (self.folder / node / "lib" / "volumes" / str(number)).mkdir(parents=True)
            self.apply(*local_volumes(node, VOLUMES_PER_NODE))
