"""The Helm chart as it is rendered. tests/kubernetes runs it."""

import base64
import contextlib
import http.server
import json
import re
import shutil
import ssl
import threading

from harness import certs, workspace
from harness.case import case
from harness.chart import CHART, helm, pods_of, rendered, values_flags
from harness.cluster import Cluster
from harness.mock_aws import MockAws
from harness.processes import run
from harness.transfer import done as transferred
from harness.users import AsUser, ask, define, file_with
from harness.wait import eventually

EVERYTHING = (
    "tls.source=cert-manager,tls.extraHosts={redis.example.org,192.0.2.7},passwordSecret=users,usersSecret=acl,"
    "proxy.sentinelName=shop,monitoring.podMonitor=true,monitoring.alerts=true,leaderZones={east,west},"
    "monitoring.job=shop,monitoring.labels.release=prometheus,s3.secret=bucket,backup.to=s3://b/new,restore.from=s3://b/old,"
    "networkPolicy.clients[0].podSelector.matchLabels.app=shop,dataServer.nodeSelector.disk=ssd,proxy.extraArgs={--conns,4}"
)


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
def settings_by_shard():
    def data(values):
        return rendered(values)["ConfigMap", "rh-ringhold-servers"]["data"]

    settings = {"s0": {"weight": 23, "databases": [0, 2, "one-redis"]}, "s1": {"weight": 1_000_000, "tenants": ["shop"]}}
    plain, weighted = data({}), data({"shardSettings": settings})
    servers = json.loads(plain["servers.json"])["servers"]
    assert json.loads(weighted["servers.json"])["servers"] == [{**one, "weight": 1_000_000, **settings.get(one["name"], {})} for one in servers]
    assert "weight" not in servers[0] and weighted["shape"] != plain["shape"]
    assert helm("template", "rh", CHART, "--set", "shardSettings.a.weight=2").returncode != 0


@case(timeout=180)
def the_programs_know_the_flags():
    for values in (EVERYTHING, "cache=true,leaderZones={east,west}"):
        objects = rendered(values)
        for key in (("StatefulSet", "rh-ringhold-s0"), ("Deployment", "rh-ringhold-proxy")):
            (container,) = objects[key]["spec"]["template"]["spec"]["containers"]
            words = [word.replace("$(POD)", "pod").replace("$(ZONE)", "") for word in container["args"]]
            assert ("--leader-zones=east,west" in words) == (values == EVERYTHING and key[0] == "StatefulSet"), words
            done = run([workspace.BIN / container["command"][0], *words])
            assert done.returncode == 1 and "certs/server.crt does not exist" in done.stderr, done
            assert "has no effect" not in done.stderr, done


@case(timeout=180)
def sentinel_clients_reach_every_port_that_they_are_told():
    for name, more in (("", set()), ("shop", {26379, 26389, 26399, 26409})):
        objects = rendered(f"proxy.sentinelName={name}")
        (container,) = pods_of(objects)["proxy"]["spec"]["containers"]
        numbers = {port["name"]: port["containerPort"] for port in container["ports"]}
        served = {port["port"] for port in objects["Service", "rh-ringhold"]["spec"]["ports"] if numbers[port["targetPort"]] == port["port"]}
        allowed = {port["port"] for port in objects["NetworkPolicy", "rh-ringhold-proxy"]["spec"]["ingress"][0]["ports"]}
        assert served == allowed == {9442, 9443} | more
        assert [word for word in container["args"] if "sentinel" in word] == (["--sentinel=0.0.0.0:26379", "--sentinel-name=shop"] if name else [])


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
        "image.digest=abc": "digest",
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


@case(timeout=180)
def a_user_that_is_removed_goes_although_the_revision_is_fixed():
    def file(*names):
        objects = rendered({"revision": 1, "users": {name: {"rules": "on >secret"} for name in names}})
        return base64.b64decode(objects["Secret", "rh-ringhold-users"]["data"]["users.acl"]).decode()

    path = file_with(file("a", "b", "c"))
    with Cluster(1, "--acl-file", path) as cluster:

        def has_users(*names):
            eventually(lambda: set(ask(cluster.proxy, "ACL USERS")) == {b"default", *names}, f"the users are {names}")

        has_users(b"a", b"b", b"c")
        path.write_text(file("a", "b"))
        has_users(b"a", b"b")
        # As when the same sync replaces the pods.
        cluster.proxy.stop()
        path.write_text(file("a"))
        cluster.proxy.start()
        has_users(b"a")
        define(cluster.proxy, "by-hand on")
        path.write_text(path.read_text().replace("user a", "user b"))
        cluster.proxy.wait_log("would undo what was changed elsewhere")


@case(timeout=180)
def numbers_and_digests():
    digest = "sha256:" + "0a" * 32
    for image, name in (({"tag": 20260301}, "ringhold:20260301"), ({"tag": "1.10"}, "ringhold:1.10"), ({"digest": digest}, f"ringhold@{digest}")):
        pods = pods_of(rendered({"image": image, "proxy": {"extraArgs": [0.5, 20000000]}}))
        assert {pod["spec"]["containers"][0]["image"] for pod in pods.values()} == {name}
        assert pods["proxy"]["spec"]["containers"][0]["args"][-2:] == ["0.5", "20000000"]
    assert "in quotes" in helm("template", "rh", CHART, *values_flags({"image": {"tag": 20260301120000123}})).stderr


@case(timeout=180)
def accounts_labels_and_volumes():
    def own(name):
        labels = {"part": name, "app.kubernetes.io/component": "mine"}
        return {"podLabels": labels, "extraVolumes": [{"name": name, "emptyDir": {}}], "extraVolumeMounts": [{"name": name, "mountPath": "/more"}]}

    role = {"eks.amazonaws.com/role-arn": "arn:aws:iam::1:role/backup"}
    values = {"podLabels": {"team": "7"}, "serviceAccount": {"create": True}, "dataServer": own("x"), "proxy": own("y"), "restore": {"from": "s3://b/old"}}
    objects = rendered(values | {"backup": {"to": "s3://b/new", "serviceAccount": {"annotations": role}, **own("z")}})
    assert objects["ServiceAccount", "rh-ringhold-backup"]["metadata"]["annotations"] == role and ("ServiceAccount", "rh-ringhold") in objects
    pods = pods_of(objects)
    assert {pod["metadata"]["labels"]["team"] for pod in pods.values()} == {"7"}
    for name, part, account in (("s0", "x", ""), ("proxy", "y", ""), ("backup", "z", "-backup"), ("restore", "z", "-backup")):
        labels, spec = pods[name]["metadata"]["labels"], pods[name]["spec"]
        assert labels["part"] == part and labels["app.kubernetes.io/component"] != "mine" and spec["serviceAccountName"] == f"rh-ringhold{account}"
        assert own(part)["extraVolumes"][0] in spec["volumes"] and own(part)["extraVolumeMounts"][0] in spec["containers"][0]["volumeMounts"]
        assert "envFrom" not in spec["containers"][0]
    objects = rendered("serviceAccount.name=ours,backup.to=s3://b/new")
    assert {pod["spec"]["serviceAccountName"] for pod in pods_of(objects).values()} == {"ours", "rh-ringhold-certificates"}
    assert ("ServiceAccount", "ours") not in objects


@case(timeout=180)
def values_that_an_earlier_release_lacks():
    """`helm upgrade --reuse-values` does not add their defaults."""
    names = "podLabels serviceAccount image.digest s3.hostStyle s3.kmsKey backup.encryptionSecret backup.serviceAccount backup.podAnnotations".split()
    names += [f"{part}.{name}" for part in ("dataServer", "proxy", "backup") for name in ("podLabels", "extraVolumes", "extraVolumeMounts")]
    values = f"{EVERYTHING},revision=1"
    assert rendered(",".join([values, *(f"{name}=null" for name in names)])) == rendered(values)


@case(timeout=180)
def a_node_that_is_drained_counts_for_replicas():
    """test_chart_scheduler.py shows what the scheduler makes of it."""
    for values, expected in (("shards=1", ("DoNotSchedule", "Ignore", None)), ("spread.nodes=always", ("DoNotSchedule", "Ignore", 3))):
        pods = pods_of(rendered(values))
        for name, rule in (("s0", expected), ("proxy", ("DoNotSchedule", "Honor", None))):
            nodes, _ = pods[name]["spec"]["topologySpreadConstraints"]
            assert (nodes["whenUnsatisfiable"], nodes["nodeTaintsPolicy"], nodes.get("minDomains")) == rule


@case(timeout=180)
def hooks_before_the_first_sync_need_nothing_that_comes_with_it():
    """Argo CD runs the hooks of an install and of an upgrade at every sync."""
    for source in ("cert-manager", "chart"):
        objects = rendered(f"{EVERYTHING},tls.source={source},serviceAccount.create=true,proxy.extraVolumes[0].name=more")
        early = {key: one for key, one in objects.items() if re.search("pre-(install|upgrade)", str(one["metadata"].get("annotations")))}
        assert "resize-upgrade" in pods_of(early)
        for name, pod in pods_of(early).items():
            assert all("emptyDir" in volume or volume["secret"].get("optional") for volume in pod["spec"]["volumes"]), name
            assert "serviceAccountName" not in pod["spec"] or ("ServiceAccount", pod["spec"]["serviceAccountName"]) in early, name
    assert run(pods_of(early)["resize-upgrade"]["spec"]["containers"][0]["command"]).returncode == 0


@case(timeout=180)
def a_sync_changes_neither_cache_nor_domain():
    def sync(installed, wanted):
        shape = rendered(installed)["ConfigMap", "rh-ringhold-servers"]["data"]["shape"]
        *shell, script = pods_of(rendered(wanted))["resize-upgrade"]["spec"]["containers"][0]["command"]
        script = script.replace("/var/tmp", str(workspace.new_folder("hook")))
        return run([*shell, f'ringhold() {{ echo "$@"; }}\n{script}'], env={"SHAPE": shape})

    for installed, wanted in (("cache=false", "cache=true"), ("cache=true", "replicas=1"), ("shards=2", "clusterDomain=cluster")):
        hook = sync(installed, wanted)
        assert hook.returncode == 1 and "cannot be changed" in hook.stderr and not hook.stdout, hook
    assert sync("shards=2", "shards=3").stdout.startswith("cluster apply")


@case(timeout=180)
def the_endpoint_is_only_for_s3():
    pods = pods_of(rendered("backup.to=s3://b/new,restore.from=s3://b/old,backup.serviceAccount.name=role,s3.endpoint=https://s3.example"))
    for name in ("backup", "restore"):
        assert [one["name"] for one in pods[name]["spec"]["containers"][0]["env"] if "ENDPOINT" in one["name"]] == ["AWS_ENDPOINT_URL_S3"]


@contextlib.contextmanager
def kubernetes_api(config_maps):
    """It takes patches of these, by name. Yields a pod's variables, and the folder of its account."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_PATCH(self):
            name = self.path.removeprefix("/api/v1/namespaces/default/configmaps/")
            patch = json.loads(self.rfile.read(int(self.headers["content-length"])))
            is_allowed = name in config_maps and self.headers["authorization"] == "Bearer of-the-pod"
            if is_allowed:
                config_maps[name] |= patch["data"]
            self.send_response(200 if is_allowed else 403)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    account = workspace.new_folder("account")
    shutil.copy(certs.good().ca, account / "ca.crt")
    (account / "token").write_text("of-the-pod")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certs.good().cert("server"), certs.good().key("server"))
    with http.server.HTTPServer(("127.0.0.1", workspace.free_port()), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(server.server_port)}, account
        finally:
            server.shutdown()


@case(timeout=180)
def the_restore_job_brings_keys_and_users_once():
    """With the commands of the rendered pods, from an encrypted archive."""
    values = {"s3": {"secret": "bucket", "hostStyle": True, "kmsKey": "alias/k"}, "backup": {"to": "s3://b/prod", "encryptionSecret": "mine"}}
    pods = pods_of(rendered(values | {"restore": {"from": "s3://b/prod", "extraArgs": ["--replace", "--cluster", "ID"]}}))
    pod_files = workspace.new_folder("pod")
    (pod_files / "key").write_text("k" * 44)
    for ours, theirs in (("ca.crt", "ca.crt"), ("admin.crt", "client.crt"), ("admin.key", "client.key"), ("admin.crt",) * 2, ("admin.key",) * 2):
        shutil.copy(certs.good().folder / ours, pod_files / theirs)
    config_maps = {}

    def command_of(name):
        spec = pods[name]["spec"]
        (key,) = (volume["name"] for volume in spec["volumes"] if volume.get("secret", {}).get("secretName") == "mine")
        (folder,) = (mount["mountPath"] for mount in spec["containers"][0]["volumeMounts"] if mount["name"] == key)
        return [word.replace(folder, str(pod_files)) for word in spec["containers"][0]["command"]]

    with MockAws() as aws, kubernetes_api(config_maps) as (env, account), Cluster(1) as old, Cluster(1) as new:
        env |= aws.env_with_keys() | {"AWS_ENDPOINT_URL": aws.url.replace("127.0.0.1", "localhost")}
        pairs = old.fill(10)
        define(old.proxy, "shop on >secret ~* +@all")
        assert ask(old.proxy, f"ACL REVOKE sha256:{'0a' * 32}") == "OK"
        transferred(old.proxy, *(word for word in command_of("backup")[4:] if word != "--follow"), env=env)
        assert {headers["x-amz-server-side-encryption-aws-kms-key-id"] for method, headers in aws.requests if method == "PUT"} == {"alias/k"}
        assert not any("kms" in word for word in command_of("restore")), "a restore writes no object"
        assert not any(b"value 1" in content for content in aws.objects.values())

        def job():
            own = {"PATH": f"{workspace.BIN}:/usr/bin", "TMPDIR": str(pod_files), "RINGHOLD_CERTS": str(pod_files)}
            own["RINGHOLD_ADDR"] = f"127.0.0.1:{new.proxy.port}"
            for variable in pods["restore"]["spec"]["containers"][0]["env"]:
                if source := variable.get("valueFrom", {}).get("configMapKeyRef"):
                    own[variable["name"]] = config_maps.get(source["name"], {}).get(source["key"], "")
            words = [word.replace("/var/run/secrets/kubernetes.io/serviceaccount", str(account)) for word in command_of("restore")]
            return run([old.status()["cluster"] if word == "ID" else word for word in words], 60, env=env | own)

        assert job().returncode != 0 and ask(new.proxy, "DBSIZE") == 0, "it could not have recorded its success"
        config_maps["rh-ringhold-restore"] = {}
        first = job()
        assert first.returncode == 0, first
        assert AsUser(new.proxy, "shop").redis().get("key:1") == pairs["key:1"].encode()
        assert "0a" * 32 in str(ask(new.proxy, "ACL REVOKED"))
        assert ask(new.proxy, "SET key:1 newer") == "OK"
        transferred(old.proxy, *(word for word in command_of("backup")[4:] if word != "--follow"), env=env)
        assert job().returncode == 0 and ask(new.proxy, "GET key:1") == b"newer"


@case(timeout=180)
def the_restore_job_leaves_out_users_where_they_cannot_go():
    for words, has_users in ((["--tenant", "shop"], True), (["--tenant", "shop=copy"], False), (["--database=3"], False), (["--no-users"], False)):
        pods = pods_of(rendered({"s3": {"secret": "bucket"}, "restore": {"from": "s3://b/old", "extraArgs": words}}))
        assert ("--users" in pods["restore"]["spec"]["containers"][0]["command"]) == has_users, words


@case(timeout=180)
def replicas_are_bound_to_the_architecture_of_their_shard():
    required = "requiredDuringSchedulingIgnoredDuringExecution"
    rules = {required: [{"topologyKey": "rack", "labelSelector": {"matchLabels": {"app": "shop"}}}]}
    objects = rendered({"dataServer": {"affinity": {"podAntiAffinity": rules}}})
    for shard in ("s0", "s1"):
        spec = objects["StatefulSet", f"rh-ringhold-{shard}"]["spec"]
        own = {required: [{"topologyKey": "kubernetes.io/arch", "labelSelector": spec["selector"]}]}
        assert spec["template"]["spec"]["affinity"] == {"podAntiAffinity": rules, "podAffinity": own}
    assert pods_of(rendered({"dataServer": {"affinity": {"podAffinity": rules}}}))["s0"]["spec"]["affinity"] == {"podAffinity": rules}
