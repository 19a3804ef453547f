"""docker-compose.yml, really run: from the tarball and from a clean checkout to `down -v`, used from the host by stock clients.

The commands that start, show and end the cluster are read from the README."""

import contextlib
import json
import os
import signal
import stat
import time

from redis.cluster import ClusterNode, RedisCluster

from harness import readme, tarball, workspace
from harness.case import case, note
from harness.certs import CertSet
from harness.cluster import Node
from harness.containers import Composed, Engine, clean_checkout, give_to, require_engine
from harness.debian import bootstrap, essential_root, lend_micromamba, require_root_on_debian
from harness.namespaces import loopback_only
from harness.wait import eventually

# Neither root nor the user in the image.
HOST_USER = 12345
DATASERVERS = {"a": ["dataserver1", "dataserver2", "dataserver3"], "b": ["dataserver4", "dataserver5", "dataserver6"]}
PROXIES = ["proxy-1", "proxy-2"]
PUBLISHED = {"proxy-1": ["9443/tcp", "6380/tcp"], "proxy-2": ["9443/tcp"]}
SERVERS = [*PROXIES, *DATASERVERS["a"], *DATASERVERS["b"]]
KEYS = 300


@case(timeout=600, alone=True)
def a_cluster_from_the_tarball():
    """Nothing is compiled or downloaded."""
    with loopback_only():
        require_engine()
        with demo(give_to(HOST_USER, tarball.unpacked()), essential_root()) as (cluster, _):
            # What the chart's job and backups to S3 need.
            cluster.execute("proxy-1", "curl --version && openssl version && ringhold-transfer --version && test -s /etc/ssl/certs/ca-certificates.crt")


@case(timeout=2700, full_only=True, alone=True)
def a_cluster_from_a_clean_checkout():
    require_engine()
    require_root_on_debian("debootstrap")
    root = workspace.new_folder("debian") / "root"
    bootstrap("bookworm", root)
    lend_micromamba(root)
    with demo(clean_checkout(owner=HOST_USER), root) as (cluster, host):
        started = time.monotonic()
        cluster.compose(*readme.compose_commands()[0], timeout=300)
        note(f"up -d --build when all is there: {time.monotonic() - started:.1f} s")
        restarts_keep_the_data(cluster, host)


@contextlib.contextmanager
def demo(folder, base_root):
    """Up, writes, a killed leader and two edits; then the caller's steps, and down."""
    up, status, down = readme.compose_commands()
    with Engine() as engine:
        base = engine.import_base(base_root, folder / "Dockerfile")
        with Composed(engine, folder) as cluster:
            started = time.monotonic()
            cluster.compose(*up, timeout=2000)
            note(f"up -d --build: {time.monotonic() - started:.0f} s")
            host = host_side(cluster)
            stock_and_own_client_work(host)
            # -T: there is no terminal.
            eventually(lambda: "2 shards, 6 of 6 servers up" in cluster.compose(status[0], "-T", *status[1:]), "the status shows all servers", 30)
            the_second_door_is_open(cluster, host)
            host_files_belong_to_the_host_user(folder)
            containers_can_do_little(cluster)
            a_killed_leader_is_replaced(cluster, host)
            an_edit_on_the_host_takes_effect(host, folder)
            yield cluster, host
            image = json.loads(engine.docker("image", "inspect", "ringhold:latest", base))
            note(f"image: {(image[0]['Size'] - image[1]['Size']) / 1e6:.1f} MB on top of the base")
            cluster.compose(*down, timeout=180)
            nothing_is_left(cluster)
    assert not engine.mounts() and not engine.folder.exists()


def host_side(cluster):
    """Clients on the host, with the certificates that the cluster made."""
    certs = CertSet(cluster.checkout / "certs")
    for port in (cluster.port + 1, cluster.port):
        host = Node("proxy", "", [], workspace.new_folder("host"), certs)
        host.port = port
        eventually(lambda host=host: host.redis_cli("DBSIZE").stdout.strip() == "0", "every shard answers through the proxy", 60)
    return host


def stock_and_own_client_work(host):
    assert host.redis_cli("PING").stdout.strip() == "PONG"
    assert host.redis_cli("SET", "greeting", "hello", "EX", "600").stdout.strip() == "OK"
    assert host.redis_cli("GET", "greeting").stdout.strip() == "hello"
    with host.redis() as client:
        assert client.mset({f"key:{number}": number for number in range(KEYS)})
        assert client.dbsize() == KEYS + 1
    expected = {name: [f"{service}:9443" for service in services] for name, services in DATASERVERS.items()}
    listed = lambda: {shard["name"]: sorted(replica["addr"] for replica in shard["replicas"]) for shard in shards_of(host)}  # noqa: E731
    eventually(lambda: listed() == expected, "the shards have the replicas of the example", 30, 0.2)
    eventually(lambda: all_are_up(host), "all replicas are there", 30, 0.2)
    # The proxy asks for these figures now and then.
    eventually(lambda: sum(shard["keys"] for shard in shards_of(host)) == KEYS + 1, "the status counts the keys", 10)
    assert "NOPERM" in host.redis_cli("SHUTDOWN").stdout
    # It goes on with the address that it is told, which must be one of the host's.
    node = ClusterNode("127.0.0.1", host.port)
    with contextlib.closing(RedisCluster(startup_nodes=[node], socket_timeout=15, **host.certs.redis_py())) as aware:
        assert aware.get("greeting") == b"hello"


def the_second_door_is_open(cluster, host):
    door = Node("door", "", [], host.folder, host.certs)
    door.port = cluster.port + 2
    with door.redis() as client:
        assert client.set("one", "value") and client.rename("one", "of another slot") and client.getdel("of another slot") == "value"


def shards_of(host):
    return json.loads(host.ringhold("status", "--json").stdout)["shards"]


def all_are_up(host):
    return all(replica["state"] == "up" and replica["lag"] == 0 for shard in shards_of(host) for replica in shard["replicas"])


def host_files_belong_to_the_host_user(checkout):
    made = [path for path in (checkout / "certs").iterdir() if path.name != "make-certs"]
    assert len(made) == 9, made
    for path in made:
        known = path.stat()
        assert (known.st_uid, known.st_gid, stat.S_IMODE(known.st_mode)) == (HOST_USER, HOST_USER, 0o600), path
    assert (checkout / "containers" / "servers.json").stat().st_uid == HOST_USER


def containers_can_do_little(cluster):
    containers = cluster.containers()
    assert set(containers) == {"certificates", *SERVERS}
    assert containers["certificates"]["State"]["ExitCode"] == 0
    healthy = lambda: all(  # noqa: E731
        container["State"]["Health"]["Status"] == "healthy"
        for service, container in cluster.containers().items()
        if service != "certificates"
    )
    eventually(healthy, "the health checks of all servers succeed", 120, 0.5)
    assert cluster.execute("proxy-1", "ringhold PING").strip() == "PONG"
    for service in SERVERS:
        user, *listed, root = cluster.execute(service, "id -u; touch /x /usr/x certs/x 2>&-; ls certs; ls /x || echo sealed").split()
        assert (user, root) == ("10001", "sealed")
        assert listed == ["ca.crt", "client.crt", "client.key", "server.crt", "server.key"]
        published = containers[service]["HostConfig"]["PortBindings"] or {}
        hosts = {port: [binding["HostIp"] for binding in bindings] for port, bindings in published.items()}
        assert hosts == {port: ["127.0.0.1"] for port in PUBLISHED.get(service, [])}, published


def a_killed_leader_is_replaced(cluster, host):
    """By another replica; and its container comes back (`docker kill` would count as being stopped by hand)."""
    leader = eventually(lambda: next(replica["addr"] for replica in shards_of(host)[0]["replicas"] if replica["role"] == "leader"), "a leads")
    os.kill(cluster.containers()[leader.split(":")[0]]["State"]["Pid"], signal.SIGKILL)
    with host.redis() as client:
        assert client.mget([f"key:{number}" for number in range(KEYS)]) == [str(number) for number in range(KEYS)]
        assert client.mset({f"key:{number}": number for number in range(KEYS)})
    eventually(lambda: all_are_up(host), "the killed replica is back", 60, 0.2)


def an_edit_on_the_host_takes_effect(host, checkout):
    file = checkout / "containers" / "servers.json"
    content = json.loads(file.read_text())
    content["servers"][1]["replicas"].remove("dataserver6:9443")

    def replicas():
        return [len(shard["replicas"]) for shard in shards_of(host)]

    aside = file.with_name(".servers.json.swp")
    aside.write_text(json.dumps(content))
    aside.chmod(0o644)
    os.replace(aside, file)
    started = time.monotonic()
    eventually(lambda: replicas() == [3, 2], "a replica less after a file was renamed into place", 15)
    note(f"an edit took effect after {time.monotonic() - started:.2f} s")
    content["servers"][0]["replicas"].remove("dataserver3:9443")
    file.write_text(json.dumps(content))
    eventually(lambda: replicas() == [2, 2], "another one less after it was written in place", 15)


def restarts_keep_the_data(cluster, host):
    with host.redis() as client:
        assert client.mset({f"key:{number}": number for number in range(KEYS)})
        before = client.dbsize()
    for step in (("restart",), ("stop",), ("up", "-d"), ("down",), ("up", "-d")):
        cluster.compose(*step, timeout=300)
        if step != ("stop",) and step != ("down",):
            size = lambda: host.redis_cli("DBSIZE").stdout.strip() == str(before)  # noqa: E731
            eventually(size, f"after {step[0]} all {before} keys are there", 120, 0.2)
    with host.redis() as client:
        assert client.mget([f"key:{number}" for number in range(KEYS)]) == [str(number) for number in range(KEYS)]


def nothing_is_left(cluster):
    """After `down -v`."""
    assert not cluster.containers()
    assert not cluster.engine.docker("volume", "ls", "--quiet").split()
    networks = cluster.engine.docker("network", "ls", "--format", "{{.Name}}").split()
    assert set(networks) <= {"bridge", "host", "none"}, networks
