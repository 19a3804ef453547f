"""What docs/kubernetes.md promises, with running pods. The cases share one release, and each begins with what the last has left."""

import base64
import collections
import contextlib
import functools
import json
import ssl
import time

from harness import certs, workspace
from harness.case import case, note
from harness.control_plane import is_kept_waiting
from harness.namespaces import HUB
from harness.resp import Connection, ReplyError
from harness.s3 import S3, weed
from harness.wait import eventually, holds_for
from kube import Kubernetes
from release import CHART, PATIENCE, Counting, Release

LIMIT = 4 * PATIENCE


@functools.cache
def kubernetes():
    kube = Kubernetes()
    # There is no way to download it once the network is the test's own.
    with contextlib.suppress(Exception):
        weed()
    return kube.start()


@functools.cache
def installed():
    release = Release(kubernetes(), "rh")
    with explained():
        release.notes = release.helm("install", "--wait")
        release.look_up()
        release.wait_calm()
        release.fill(5000)
    return release


@contextlib.contextmanager
def explained():
    try:
        yield
    except BaseException:
        note(kubernetes().describe())
        raise


@contextlib.contextmanager
def operation(may_fail=False):
    """Under counting clients, until the release is calm again."""
    release = installed()
    with explained(), Counting(release, may_fail):
        yield release
        release.wait_calm()


def leaders(release):
    """Node → how many."""
    replicas = [replica for shard in release.status()["shards"] for replica in shard["replicas"]]
    return collections.Counter(replica["machine"] for replica in replicas if replica["role"] == "leader")


def a_secret(name, files):
    data = {file: base64.b64encode(content).decode() for file, content in files.items()}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data}


def files_of(made, who):
    return {name: (made.folder / name.replace("tls", who)).read_bytes() for name in ("tls.crt", "tls.key", "ca.crt")}


@case(timeout=LIMIT)
def install():
    with operation() as release:
        assert "rh-ringhold.default.svc.cluster.local:9443" in release.notes
        assert "written" in release.kube.must("helm", "test", release.name, "--logs", timeout=PATIENCE)
        for shard in release.status()["shards"]:
            places = sorted((replica["machine"], replica["zone"]) for replica in shard["replicas"])
            assert places == [(f"node{number}", f"zone-{number}") for number in (1, 2, 3)], places
            assert shard["max_bytes"] == 512 << 20, "5/8 of the pod's limit, less 128 MB"
        eventually(lambda: set(leaders(release).values()) == {1}, "each node has one leader", 60, 1)
        assert release.ringhold("status", "--check") == "nothing needs attention\n"


@case(timeout=LIMIT)
def from_three_to_four_shards():
    with operation() as release:
        release.helm("upgrade", shards=4)


@case(timeout=LIMIT)
def no_pod_is_deleted_while_it_has_keys():
    """The moves are paused, so the upgrade fails. Then it is taken back."""
    with operation() as release:
        before = {pod["metadata"]["uid"] for pod in release.pods().values()}
        release.ringhold("cluster", "pause")
        failed = release.kube.attempt("helm", "upgrade", release.name, CHART, "--reuse-values", "--set=shards=1", "--timeout=20s")
        assert failed.returncode != 0 and "pre-upgrade" in failed.stderr, failed
        assert release.status()["migration"]["paused"] and before == {pod["metadata"]["uid"] for pod in release.pods().values()}
        release.kube.must("helm", "rollback", release.name, timeout=PATIENCE)
        release.ringhold("cluster", "resume")


@case(timeout=LIMIT)
def from_four_to_two_shards():
    with operation() as release:
        release.helm("upgrade", shards=2)
        assert [shard["name"] for shard in release.status()["shards"]] == ["s0", "s1"]


@case(timeout=LIMIT)
def another_image_together_with_a_resize():
    """The new shard finds the volumes of one that has left."""
    with operation() as release:
        release.helm("upgrade", "--wait", shards=3, image={"tag": "next"})
        assert {pod["spec"]["containers"][0]["image"] for pod in release.pods().values()} == {"ringhold:next"}


@case(timeout=LIMIT)
def fewer_replicas_and_more_again():
    for replicas in (1, 3):
        with operation() as release:
            release.helm("upgrade", replicas=replicas)


@case(timeout=LIMIT)
def a_drained_node():
    """One of its replicas loses its volume meanwhile, so that only the spread keeps it from joining another."""
    with operation() as release:
        nodes = [pod["spec"]["nodeName"] for name, pod in release.pods().items() if "-proxy-" in name]
        release.kube.kubectl("drain", nodes[0], "--force", "--delete-emptydir-data", timeout=PATIENCE)
        assert nodes[0] not in leaders(release) and "replica-down" in [warning["kind"] for warning in release.status()["warnings"]]
        (pod,) = eventually(lambda: [name for name, pod in release.pods().items() if "-s0-" in name and "nodeName" not in pod["spec"]], "it is back", 60, 1)
        # A claim may stay until its pod has gone, and another takes its name at once.
        lost = release.claim_id(pod)
        release.kube.kubectl("delete", "persistentvolumeclaim", f"data-{pod}", "--wait=false")
        release.kube.kubectl("delete", "pod", pod, timeout=PATIENCE)
        eventually(lambda: release.claim_id(pod) not in (lost, ""), f"{pod} has a new claim", 120, 1)
        eventually(lambda: is_kept_waiting(release.pods()[pod]), f"{pod} waits for a node of its own", 120, 1)
        release.check_apart()
        release.kube.kubectl("uncordon", nodes[0])
        release.wait_calm()
        eventually(lambda: nodes[0] in leaders(release), "it gets a leader again", 60, 1)


@case(timeout=LIMIT)
def a_node_cut_off():
    """For longer than Kubernetes takes to notice. The clients' way to the Service leads through the first node."""
    with operation(may_fail=True) as release:
        node = next(node for node in leaders(release) if node != "node1")
        with release.kube.cut_off(node):
            release.kube.kubectl("wait", "node", node, "--for=condition=Ready=Unknown", "--timeout=120s", timeout=130)
            eventually(lambda: all(release.ask("READY") for _ in range(20)), "the Service has only proxies that serve", 60)
            with Counting(release):
                holds_for(lambda: node not in leaders(release), "the others lead", 5, 1)


@case(timeout=LIMIT)
def a_lost_volume():
    with operation() as release:
        (leader,) = (replica for replica in release.status()["shards"][0]["replicas"] if replica["role"] == "leader")
        pod = leader["addr"].partition(".")[0]
        release.kube.kubectl("delete", "persistentvolumeclaim", f"data-{pod}", "--wait=false")
        release.kube.kubectl("delete", "pod", pod, timeout=PATIENCE)
        release.wait_calm()
        assert release.ringhold("--addr", leader["addr"], "READY", "SELF") == "READY\n"
        assert "kept:1" in release.ringhold("--scan", "--pattern", "kept:1")


@case(timeout=LIMIT)
def a_renewed_certificate():
    with operation() as release:
        before, old = release.pods(), release.secret("server")["tls.crt"]
        release.helm("upgrade", tls={"extraHosts": ["redis.example.org", "192.0.2.7"]})
        new = release.secret("server")["tls.crt"]
        assert new != old

        def shows_it(pod):
            with Connection(9443, release.context, host=pod["status"]["podIP"]) as connection:
                return connection.socket.getpeercert(binary_form=True) == ssl.PEM_cert_to_DER_cert(new.decode())

        eventually(lambda: all(map(shows_it, before.values())), "every pod shows the new certificate", 120, 2)
        assert all(pod["status"]["containerStatuses"] == before[name]["status"]["containerStatuses"] for name, pod in release.pods().items())
        release.helm("upgrade")
        assert release.secret("server")["tls.crt"] == new, "a good certificate is kept"


@case(timeout=LIMIT)
def backup_and_restore():
    release = installed()
    with explained(), S3(HUB) as s3:
        keys = {name: s3.env()[name].encode() for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")}
        release.kube.apply(a_secret("bucket", keys))
        bucket = {"secret": "bucket", "endpoint": s3.endpoint, "region": s3.region}
        with operation():
            release.helm("upgrade", "--wait", s3=bucket, backup={"to": s3.url("prod")})
            eventually(lambda: release.status()["backup"]["follows"], "the archive follows", 120, 1)
        last_write = time.monotonic()
        eventually(lambda: release.status()["backup"]["age_ms"] < 1000 * (time.monotonic() - last_write - 1), "all is archived", 60, 1)

        other = Release(release.kube, "restored")
        other.helm("install", shards=2, replicas=1, s3=bucket, restore={"from": s3.url("prod")})
        other.look_up()
        other.check_keys(release.kept)
        assert release.kube.get("configmaps")["restored-ringhold-restore"]["data"] == {"state": "restored"}
        release.kube.must("helm", "uninstall", other.name)

        release.ask("FLUSHALL")
        undo = ("restore", s3.url("prod"), "--to", "before-flush", "--replace")
        eventually(lambda: release.ringhold(*undo, at="backup"), "the archive has the flush", 120, 3)
        release.check_keys(release.kept)
        release.helm("upgrade", backup={"to": ""})


@case(timeout=LIMIT)
def caches_with_passwords_and_secrets_of_ones_own():
    kube = kubernetes()
    release = Release(kube, "own")
    made = certs.make_certs(workspace.new_folder("own"), *(f"--host={name}.default.svc.cluster.local" for name in ("own-ringhold", "*.own-ringhold-data")))
    names = {who: f"my-{who}" for who in ("server", "client", "admin")}
    kube.apply(*(a_secret(name, files_of(made, who)) for who, name in names.items()), a_secret("users", {"passwords": b"shop:client:one\n"}))

    def logs_in(password):
        with Connection(9443, made.context(who=None), host=release.address) as connection:
            return not isinstance(connection.command("AUTH", "shop", password), ReplyError)

    with explained():
        release.helm("install", "--wait", cache=True, shards=2, tls={"source": "secrets", "secrets": names}, passwordSecret="users")
        release.look_up(files_of(made, "client"))
        release.wait_calm()
        release.fill(1000)
        assert logs_in("one") and not logs_in("two")
        kube.apply(a_secret("users", {"passwords": b"shop:client:two\n"}))
        with Counting(release):
            release.helm("upgrade", shards=1)
            release.wait_calm()
        eventually(lambda: all(logs_in("two") for _ in range(10)), "both proxies have the new password", 120, 2)
        kube.kubectl("delete", "pod", "own-ringhold-s0-0", timeout=PATIENCE)
        release.wait_calm()
        time.sleep(3)  # One link has the pod's new address. docs/machines.md gives the others this long.
        release.check_keys(release.kept)
        refused = kube.attempt("helm", "upgrade", release.name, CHART, "--reuse-values", "--set=cache=false")
        assert "cannot be changed" in refused.stderr, refused
        assert json.loads(release.ringhold("status", "--json"))["total"]["keys"] >= len(release.kept)

        kube.apply(a_secret("shop", {"password": b"three\n"}))
        for rate in (100, 200):
            release.helm("upgrade", "--wait", tenants={"shop": f"rate={rate}"}, users={"shop": {"rules": "on tenant=shop", "passwordSecret": "shop"}})
            eventually(lambda rate=rate: release.status()["tenants"][0]["max_ops"] == rate, "the cluster has the tenant of the values", 120, 2)
        assert logs_in("three") and not logs_in("two")
