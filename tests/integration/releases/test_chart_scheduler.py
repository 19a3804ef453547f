"""Where Kubernetes' own scheduler puts the replicas of the chart. Each case has a release and a pool of nodes of its own."""

import functools

from harness.case import case
from harness.chart import CHART, helm, values_flags
from harness.control_plane import ControlPlane, is_kept_waiting
from harness.wait import eventually

control_plane = functools.cache(ControlPlane)


class Shard:
    """A release of one shard with three replicas."""

    def __init__(self, name, nodes):
        self.kube, self.name = control_plane(), name
        for number in range(nodes):
            self.add_node(number)

    def add_node(self, number, architecture="amd64"):
        self.kube.add_node(f"{self.name}-{number}", architecture, pool=self.name)

    def helm(self, verb, **values):
        values |= {"shards": 1, "dataServer": {"nodeSelector": {"pool": self.name}}}
        done = helm(verb, self.name, CHART, "--no-hooks", *values_flags(values), kubeconfig=self.kube.kubeconfig)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def pods(self):
        return self.kube.get("pods", "-l", f"app.kubernetes.io/instance={self.name}")

    def placed(self):
        """Pod → node, once all have one."""

        def nodes():
            pods = self.pods()
            return len(pods) == 3 and {name: pod["spec"]["nodeName"] for name, pod in pods.items()}

        return eventually(nodes, "every replica has a node", 60, 0.5)

    def restart(self, pod, loses_volume=False):
        if loses_volume:
            self.kube.kubectl("delete", "persistentvolumeclaim", f"data-{pod}", "--wait=false")
        self.kube.kubectl("delete", "pod", pod, "--force", "--grace-period=0")

    def expect_waiting(self, name):
        def is_judged():
            pod = self.pods()[name]
            return (is_kept_waiting(pod) or "nodeName" in pod["spec"]) and pod

        pod = eventually(is_judged, f"the scheduler has looked at {name}", 60, 0.5)
        assert is_kept_waiting(pod), f"{name} has joined another replica on {pod['spec']['nodeName']}"


@case(timeout=600, full_only=True, variants={"drained": "unschedulable", "unreachable": "unreachable"})
def a_replica_without_a_volume_waits_for_its_node(why):
    shard = Shard(why, 3)
    shard.helm("install")
    before = shard.placed()
    assert len(set(before.values())) == 3, before
    pod, node = min(before.items())
    # As the controller of nodes does.
    taint = f"node.kubernetes.io/{why}:NoSchedule"
    shard.kube.kubectl("taint", "node", node, taint)
    shard.restart(pod, loses_volume=True)
    shard.expect_waiting(pod)
    shard.kube.kubectl("taint", "node", node, f"{taint}-")
    assert shard.placed() == before
    shard.helm("upgrade", image={"tag": "next"})
    # In the order of a rolling update.
    for pod in sorted(before, reverse=True):
        shard.restart(pod, loses_volume=True)
        assert shard.placed() == before


@case(timeout=600, full_only=True)
def fewer_nodes_than_replicas():
    shard = Shard("few", 2)
    shard.helm("install")
    assert len(set(shard.placed().values())) == 2


@case(timeout=600, full_only=True)
def always_waits_for_another_node():
    shard = Shard("always", 2)
    shard.helm("install", spread={"nodes": "always"})
    eventually(lambda: sorted(map(is_kept_waiting, shard.pods().values())) == [False, False, True], "one replica waits", 60, 0.5)
    shard.add_node(2)
    assert len(set(shard.placed().values())) == 3


@case(timeout=600, full_only=True)
def replicas_that_share_a_node_survive_an_upgrade():
    """Their volumes hold them there, although a node is free."""
    shard = Shard("crowded", 2)
    shard.helm("install", spread={"nodes": "preferred"})
    before = shard.placed()
    shard.add_node(2)
    assert "shard s0 share a node" in shard.helm("upgrade", spread={"nodes": "required"})
    for pod in sorted(before, reverse=True):
        shard.restart(pod)
        assert shard.placed() == before
    for _ in range(3):
        nodes = shard.placed()
        if sharing := [pod for pod, node in nodes.items() if list(nodes.values()).count(node) > 1]:
            shard.restart(sharing[0], loses_volume=True)
    assert len(set(shard.placed().values())) == 3
    assert "share a node" not in shard.helm("upgrade", spread={"nodes": "required"})
    (rule, _) = shard.kube.get("statefulsets")["crowded-ringhold-s0"]["spec"]["template"]["spec"]["topologySpreadConstraints"]
    assert rule["whenUnsatisfiable"] == "DoNotSchedule"


@case(timeout=600, full_only=True)
def a_shard_stays_on_one_architecture():
    """Although the only free node has another."""
    shard = Shard("mixed", 2)
    shard.add_node(2, "arm64")
    shard.helm("install", spread={"nodes": "preferred"})
    nodes = set(shard.placed().values())
    assert nodes == {"mixed-2"} or "mixed-2" not in nodes, nodes
