"""Kubernetes' API, scheduler and controllers on loopback. Its nodes are only objects, so pods are placed but never run."""

import json
import subprocess

from harness import certs, workspace
from harness.aside import from_conda
from harness.processes import run
from harness.wait import eventually

PACKAGES = ("kubernetes-server=1.34", "kubernetes-node=1.34", "kubernetes-client=1.34", "kubernetes-helm", "etcd", "coredns")
CONTROLLERS = "statefulset,serviceaccount,persistentvolume-binder,pvc-protection"
VOLUMES_PER_NODE = 8


def make_credentials(folder, url, *hosts):
    """Writes `pki` and `kubeconfig` into the folder. One certificate serves all parts."""
    made = certs.make_certs(folder / "pki", *(f"--host={host}" for host in hosts))
    certs.openssl("req", "-x509", "-new", "-key", made.key("admin"), "-subj", "/O=system:masters/CN=admin", "-CA", made.ca,
                  "-CAkey", made.key("ca"), "-out", made.cert("admin"))  # fmt: skip
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "test", "cluster": {"server": url, "certificate-authority": made.ca}}],
        "users": [{"name": "test", "user": {"client-certificate": made.cert("admin"), "client-key": made.key("admin")}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }
    (folder / "kubeconfig").write_text(json.dumps(config))
    (folder / "kubeconfig").chmod(0o600)


def local_volumes(node, count):
    """The default storage class, and so many volumes on that node."""
    default = {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
    kind = {"provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"}
    objects = [{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": default, **kind}]
    there = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}
    for number in range(count):
        spec = {"storageClassName": "local", "capacity": {"storage": "8Gi"}, "accessModes": ["ReadWriteOnce"]}
        spec |= {"local": {"path": f"/var/lib/volumes/{number}"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [there]}}}
        objects.append({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"{node}-{number}"}, "spec": spec})
    return objects


def is_kept_waiting(pod):
    """Whether the scheduler has found no node for it, and the spread is among the reasons."""
    return "nodeName" not in pod["spec"] and any("topology spread" in one.get("message", "") for one in pod["status"].get("conditions", ()))


class ControlPlane:
    """It ends with this process's cases."""

    def __init__(self):
        self.folder = workspace.new_folder("control-plane")
        self.kubeconfig = self.folder / "kubeconfig"
        self.env = {"PATH": f"{from_conda('kubernetes', *PACKAGES)}:/usr/bin", "HOME": str(self.folder), "KUBECONFIG": str(self.kubeconfig)}
        self.env |= dict.fromkeys(("no_proxy", "NO_PROXY"), "*")
        self.port = workspace.free_port()
        make_credentials(self.folder, f"https://127.0.0.1:{self.port}")
        etcd, peers = (f"http://127.0.0.1:{workspace.free_port()}" for _ in range(2))
        self._spawn("etcd", "--data-dir=etcd", "--unsafe-no-fsync", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
                    f"--listen-peer-urls={peers}")  # fmt: skip
        self._spawn(
            "kube-apiserver", f"--etcd-servers={etcd}", "--advertise-address=127.0.0.1", "--bind-address=127.0.0.1", f"--secure-port={self.port}",
            "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16", "--tls-cert-file=pki/server.crt",
            "--tls-private-key-file=pki/server.key", "--client-ca-file=pki/ca.crt", "--authorization-mode=RBAC",
            "--service-account-issuer=test", "--service-account-key-file=pki/client.crt", "--service-account-signing-key-file=pki/client.key",
            "--disable-admission-plugins=TaintNodesByCondition",
        )  # fmt: skip
        eventually(lambda: self.kubectl("get", "--raw=/readyz"), "Kubernetes has an API", 180, 1)
        alone = ("--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0")
        self._spawn("kube-scheduler", *alone)
        self._spawn("kube-controller-manager", *alone, f"--controllers={CONTROLLERS}")
        eventually(lambda: self.kubectl("get", "serviceaccount", "default"), "Kubernetes has the default account", 180, 1)

    def _spawn(self, *command):
        with open(self.folder / f"{command[0]}.log", "wb") as log:
            process = subprocess.Popen(command, cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        workspace.SHARED.callback(process.wait)
        workspace.SHARED.callback(process.kill)

    def kubectl(self, *arguments, input=None):
        done = run(["kubectl", *arguments], 60, input, self.env, self.folder)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def get(self, kind, *arguments):
        """Name → object."""
        return {item["metadata"]["name"]: item for item in json.loads(self.kubectl("get", kind, "-o", "json", *arguments))["items"]}

    def add_node(self, name, architecture, **labels):
        room = {"cpu": "8", "memory": "16Gi", "pods": "100"}
        metadata = {"name": name, "labels": {"kubernetes.io/hostname": name, "kubernetes.io/arch": architecture, **labels}}
        node = {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": {"capacity": room, "allocatable": room}}
        self.kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": [node, *local_volumes(name, VOLUMES_PER_NODE)]}))
