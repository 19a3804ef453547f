"""The Helm chart as it is rendered. tests/kubernetes runs it."""

import base64
import json
import re
import shutil

import yaml
from harness import workspace
from harness.aside import from_conda
from harness.case import case
from harness.cluster import Cluster
from harness.processes import run
from harness.users import AsUser, file_with

CHART = workspace.ROOT / "packaging" / "helm" / "ringhold"
EVERYTHING = (
    "tls.source=cert-manager,tls.extraHosts={redis.example.org,192.0.2.7},passwordSecret=users,usersSecret=acl,"
    "monitoring.podMonitor=true,monitoring.alerts=true,"
    "monitoring.job=shop,monitoring.labels.release=prometheus,s3.secret=bucket,backup.to=s3://b/new,restore.from=s3://b/old,"
    "networkPolicy.clients[0].podSelector.matchLabels.app=shop,dataServer.nodeSelector.disk=ssd,proxy.extraArgs={--conns,4}"
)


def helm(*arguments):
    program = shutil.which("helm") or from_conda("helm", "kubernetes-helm") / "helm"
    return run([program, *arguments], env={"HOME": str(workspace.folder()), "KUBECONFIG": "/nonexistent"})


def rendered(values):
    """(kind, name) → object."""
    done = helm("template", "rh", CHART, "--set", values)
    assert done.returncode == 0, done.stderr
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(done.stdout) if one}


@case(timeout=180)
def every_option_at_once():
    lint = helm("lint", "--strict", CHART, "--set", EVERYTHING)
    assert lint.returncode == 0, lint.stdout
    objects = rendered(EVERYTHING)
    server = objects["Certificate", "rh-ringhold-server"]["spec"]
    assert server["subject"] == {"organizationalUnits": ["node"]} and server["ipAddresses"] == ["127.0.0.1", "192.0.2.7"]
    assert {"localhost", "redis.example.org", "*.rh-ringhold-data.default.svc.cluster.local"} <= set(server["dnsNames"])
    assert ("Job", "rh-ringhold-certificates") not in objects
    rules = objects["PrometheusRule", "rh-ringhold"]
    text = json.dumps(rules["spec"])
    assert re.findall(r'"alert": "(\w+)"', text) == re.findall(r"alert: (\w+)", (workspace.ROOT / "docs" / "alerts.yml").read_text())
    assert r"up{job=\"shop\"}" in text and "https://rh-ringhold.default.svc.cluster.local:9443/docs/errors#" in text
    assert rules["metadata"]["labels"]["release"] == objects["PodMonitor", "rh-ringhold"]["metadata"]["labels"]["release"] == "prometheus"
    data, proxies = (objects["NetworkPolicy", f"rh-ringhold-{name}"]["spec"]["ingress"][0]["from"] for name in ("data", "proxy"))
    assert proxies == [{"podSelector": {"matchLabels": {"app": "shop"}}}, *data]
    for (kind, name), one in objects.items():
        if kind in ("Deployment", "StatefulSet", "Job"):
            assert data[0]["podSelector"]["matchLabels"].items() <= one["spec"]["template"]["metadata"]["labels"].items(), name


@case(timeout=180)
def the_programs_know_the_flags():
    for values in (EVERYTHING, "cache=true"):
        objects = rendered(values)
        for key in (("StatefulSet", "rh-ringhold-s0"), ("Deployment", "rh-ringhold-proxy")):
            (container,) = objects[key]["spec"]["template"]["spec"]["containers"]
            words = [word.replace("$(POD)", "pod").replace("$(ZONE)", "") for word in container["args"]]
            done = run([workspace.BIN / container["command"][0], *words])
            assert done.returncode == 1 and "certs/server.crt does not exist" in done.stderr, done


@case(timeout=180)
def the_file_lists_the_pods():
    for values, shards, replicas in (("shards=12,replicas=5,revision=1234567", 12, 5), ("cache=true,revision=1234567", 3, 1)):
        objects = rendered(values)
        file = json.loads(objects["ConfigMap", "rh-ringhold-servers"]["data"]["servers.json"])
        pods = [f"{name}-{number}" for (kind, name), one in objects.items() if kind == "StatefulSet" for number in range(one["spec"]["replicas"])]
        assert sorted(address.partition(".")[0] for shard in file["servers"] for address in shard["replicas"]) == sorted(pods)
        assert len(pods) == shards * replicas and file["revision"] == 1234567


@case(timeout=180)
def mistakes_in_the_values():
    mistakes = {
        "shards=0": "shards",
        "replicas=8": "replicas",
        "shard=4": "shard",
        "tls.source=secrets": "tls.secrets",
        "backup.to=/backups": "backup/to|backup.to",
        "backup.to=s3://b/p": "s3.secret",
        "s3.secret=s,backup.to=s3://b/p,restore.from=s3://b/p/": "--cluster",
    }
    for values, says in mistakes.items():
        done = helm("template", "rh", CHART, "--set", values)
        assert done.returncode != 0 and re.search(says, done.stderr), (values, done.stderr)


@case(timeout=180)
def users_and_tenants_from_values_are_a_file_that_the_proxy_takes():
    values = "tenants.shop=memory=2gb,users.shop.rules=on >secret tenant=shop ~* +@all"
    objects = rendered(values)
    assert "rh-ringhold-users" in json.dumps(objects["Deployment", "rh-ringhold-proxy"])
    text = base64.b64decode(objects["Secret", "rh-ringhold-users"]["data"]["users.acl"]).decode()
    with Cluster(1, "--acl-file", file_with(text)) as cluster:
        assert AsUser(cluster.proxy, "shop").redis().config_get("maxmemory") == {"maxmemory": str(2 << 30)}
    for more, cause in (("usersSecret=acl", "not both"), ("users.shop.passwordSecret=none", "no Secret none")):
        assert cause in helm("template", "rh", CHART, "--set", f"{values},{more}").stderr
