"""The scripts in cluster/, on ports of their own and in a folder of their own: a cluster that a developer
runs in build/cluster is not touched."""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path

from harness import cgroups, workspace
from harness.case import Skip, case, note
from harness.certs import CertSet
from harness.cluster import Node
from harness.keyspace import ask, send
from harness.processes import run
from harness.replicas import Counting
from harness.resp import encode
from harness.wait import eventually

SCRIPTS = workspace.ROOT / "cluster"


class Place:
    """A cluster folder; whatever a case leaves running there is ended."""

    def __init__(self, servers=8):
        self.folder = workspace.new_folder("up") / "state"
        self.port = workspace.free_port(servers + 1)
        self.certs = workspace.new_folder("up-certs")
        self.prefix = []  # the words before each script
        self.env = {
            "RINGHOLD_CLUSTER_DIR": str(self.folder),
            "RINGHOLD_BIN": str(workspace.BIN),
            "RINGHOLD_CERTS": str(self.certs),
            "OMP_NUM_THREADS": "2",  # what nproc says, which decides the number of the proxy's threads
        }

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.script("down")

    def script(self, name, *arguments, timeout=90):
        return run([*self.prefix, SCRIPTS / name, *arguments], timeout, env=self.env)

    def up(self, *arguments):
        result = self.script("up", "--port", self.port, "--detach", *arguments)
        assert result.returncode == 0, result
        assert result.stdout.splitlines()[-1] == f"ready addr=127.0.0.1:{self.port}", result.stdout
        return result

    def node(self):
        node = Node("proxy", "", [], self.folder, CertSet(self.certs))
        node.port = self.port
        return node

    def pids(self):
        return {path.stem: int(path.read_text().split()[0]) for path in self.folder.glob("*.pid")}

    def running(self):
        """Processes whose command line names this folder's certificates: those that may not be left."""
        found = []
        for path in Path("/proc").glob("[0-9]*/cmdline"):
            try:
                if str(self.certs).encode() in path.read_bytes():
                    found.append(int(path.parent.name))
            except OSError:
                pass
        return found


def status(place):
    return json.loads(place.node().ringhold("status", "--json").stdout)


def edit(file, change):
    content = json.loads(file.read_text())
    change(content["servers"])
    file.write_text(json.dumps(content))


@case(timeout=150)
def up_start_resize_down():
    with Place() as place:
        output = place.up().stdout
        file = place.folder / "servers.json"
        assert str(file) in output
        assert set(place.pids()) == {"proxy", "a", "b", "c"}
        assert json.loads(file.read_text())["servers"][2]["name"] == "c"
        # One more server, by the entry that is printed.
        result = place.script("start", "d")
        assert result.returncode == 0, result
        entry = json.loads(next(line for line in result.stdout.splitlines() if line.startswith("{")))
        assert entry["name"] == "d" and str(file) in result.stdout
        edit(file, lambda servers: servers.append(entry))
        eventually(lambda: len(status(place)["shards"]) == 4, "four shards", 10, 0.2)
        assert place.script("start", "d").returncode == 0  # it runs already, and says so
        assert len(place.running()) == 5
        # The printed lines work as they stand.
        line = re.search(r"redis-cli --tls .*", output).group(0)
        assert run(["bash", "-c", line + " SET k v"]).stdout == "OK\n"
        line = re.search(r"\S*/ringhold --addr .*", output).group(0)
        assert run(["bash", "-c", line + " GET k"]).stdout == "v\n"
        assert f"{line} dashboard\n" in output and f"{line} tunnel -- COMMAND\n" in output
        result = place.script("down")
        assert result.returncode == 0 and not place.running(), result
        # The file that was edited is used again, and so are the data.
        assert set(place.up() and place.pids()) == {"proxy", "a", "b", "c", "d"}
        assert place.node().redis_cli("GET", "k").stdout == "v\n"
        assert place.script("down", "--wipe").returncode == 0
        assert not place.running() and not place.folder.exists()
        assert place.script("down").returncode == 0


@case(timeout=150)
def the_scripts_work_with_the_default_user_off():
    with Place() as place:
        place.up("--shards", "1")
        assert place.node().ringhold("ACL", "SETUSER", "default", "off", who="admin").returncode == 0
        place.script("down")
        assert "NOAUTH" not in place.up().stderr
        assert "NOAUTH" in place.node().redis_cli("GET", "k").stdout
        for words in (("kill", "--leader", "a"), ("start",), ("add",)):
            result = place.script(*words)
            assert result.returncode == 0, result
        # As cluster/add advises: without naming a certificate.
        result = run([workspace.CLIENT, "-p", place.port, "cluster", "remove", "b"], env=place.env)
        assert result.returncode == 0, result


@case(timeout=150)
def a_killed_leader_is_replaced():
    """And so are its process, and one replica by another."""
    with Place() as place:
        place.up("--shards", "1", "--replicas", "3")
        assert set(place.pids()) == {"proxy", "a1", "a2", "a3"}
        names = {f"127.0.0.1:{place.port + number}": f"a{number}" for number in (1, 2, 3)}

        def replicas():
            return {replica["addr"]: replica for replica in status(place)["shards"][0]["replicas"]}

        def all_are_up():
            return all(replica["state"] == "up" and replica["lag"] == 0 for replica in replicas().values())

        assert set(replicas()) == set(names)
        with place.node().redis() as client:
            client.set("before", "x")
            leader = next(names[address] for address, replica in replicas().items() if replica["role"] == "leader")
            os.kill(place.pids()[leader], signal.SIGKILL)
            for number in range(100):
                client.set(f"key:{number}", number)
            assert client.get("before") == "x" and client.dbsize() == 101
            assert leader in place.up().stdout, "a second `up` says who is missing"
            result = place.script("start", leader)
            assert result.returncode == 0 and "already" in result.stdout, result
            eventually(all_are_up, "the killed replica is back", 15, 0.2)

            result = place.script("start", "a4", "--shard", "a")
            assert result.returncode == 0, result
            address = json.loads(next(line for line in result.stdout.splitlines() if line.startswith('"')))
            edit(place.folder / "servers.json", lambda servers: servers[0].update(replicas=[address, *list(names)[1:]]))
            eventually(lambda: address in replicas() and all_are_up(), "another replica in place of the first", 15, 0.2)
            assert client.dbsize() == 101
        assert place.script("start", "a4", "--shard", "b").returncode == 1, "its data are of shard a"


@case(slow=True)
def add_and_kill_with_one_replica():
    """test_start_page.py has them with three."""
    with Place() as place:
        assert "cluster/up" in place.script("add").stderr and place.script("kill", "a").returncode == 1
        place.up("--shards", "1")
        for words, refusal in ((("add", "a"), "has a shard a already"), (("kill", "--leader", "b"), "no shard b"), (("kill", "b"), "b is not running")):
            result = place.script(*words)
            assert result.returncode == 1 and refusal in result.stderr, result
        result = place.script("add")
        assert result.returncode == 0, result
        assert [(shard["name"], shard["slots"]) for shard in status(place)["shards"]] == [("a", 8192), ("b", 8192)]
        assert place.script("kill", "--leader", "b").returncode == 0 and len(place.running()) == 2
        assert "has no leader" in place.script("kill", "--leader", "b").stderr
        assert place.script("start").returncode == 0 and len(place.running()) == 3


@case(timeout=90)
def caches_stay_caches():
    with Place() as place:
        place.up("--cache", "--shards", "1")
        assert place.node().redis_cli("SET", "k", "v").stdout == "OK\n"
        assert place.script("start", "a2", "--shard", "a").returncode == 1, "a cache has one replica"
        assert place.script("down").returncode == 0
        assert [path.name for path in (place.folder / "data").glob("*.rh")] == ["a.rh"]
        place.up()
        assert place.node().redis_cli("GET", "k").stdout == "v\n"


class Traffic(threading.Thread):
    """Writes and reads keys of its own until it is told to end. Errors are expected while servers are down."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.ends, self.served = node, threading.Event(), 0

    def run(self):
        for number in range(10**7):
            if self.ends.is_set():
                return
            try:
                send(self.node, *(command for at in range(50) for command in (("SET", f"busy:{at}", number), ("GET", f"busy:{at}"))))
                self.served += 1
            except (AssertionError, OSError, EOFError):
                self.ends.wait(0.05)

    def wait_served(self):
        before = self.served
        eventually(lambda: self.served > before + 1, "the traffic is served", 30)


@case(timeout=150)
def caches_keep_every_saved_key_through_a_resize_new_ports_and_a_crash():
    keys = {f"key:{number}": str(number).encode() for number in range(20000)}
    with Place(servers=12) as place:
        place.up("--cache")
        node, servers_file = place.node(), place.folder / "servers.json"

        def expect_keys():
            assert eventually(lambda: send(node, ("MGET", *keys)), "the keys can be read", 30, 0.2) == [list(keys.values())]
            traffic.wait_served()

        def script(*arguments):
            result = place.script(*arguments)
            assert result.returncode == 0, result

        send(node, *(("SET", *pair) for pair in keys.items()))
        for port in range(place.port + 1, place.port + 4):
            assert node.redis_cli("-p", str(port), "SAVE").stdout == "OK\n"
        traffic = Traffic(node)
        traffic.start()
        traffic.wait_served()
        script("add")
        eventually(lambda: [shard["slots"] for shard in json.loads(ask(node, "CLUSTER", "STATUS"))["shards"]] == [4096] * 4, "the move", 30)
        for name in "abcd":
            script("kill", name)
        listed = json.loads(servers_file.read_text())
        for port, shard in enumerate(listed["servers"], place.port + 6):
            script("start", shard["name"], "--port", str(port))
            shard["replicas"] = [f"127.0.0.1:{port}"]
        servers_file.write_text(json.dumps(listed))
        expect_keys()
        for name in "abcd":
            script("kill", name)
        script("down")
        place.up()
        expect_keys()
        traffic.ends.set()
        traffic.join(70)


@case(timeout=90)
def up_twice():
    with Place() as place:
        place.up("--shards", "1")
        before = place.pids()
        again = place.up()
        assert "already running" in again.stdout and "1 shard with 1 replica" in again.stdout and not again.stderr, again
        # What it does not do, it says.
        other = place.up("--shards", "1", "--replicas", "3")
        assert "'--port" in other.stderr and "--replicas 3' changes nothing" in other.stderr, other
        assert "1 shard with 1 replica" in other.stderr and "--wipe" in other.stderr, other
        assert place.pids() == before


@case()
def last_backups_are_waited_for():
    """As long as they grow. The scripts' own functions, in a made-up time."""
    made_up = """
        set -euo pipefail; root=$1; source "$root/scripts/cluster.sh"; unset SECONDS; SECONDS=0
        sleep() { SECONDS=$((SECONDS + 5)); }
        ask_all_to_end() { :; }
        recorded_names() { :; }
        running_pid() { return 1; }
        running_names() { if ((SECONDS < 300)); then echo a; fi; }
        last_backups() { if ((SECONDS < $2)); then echo "a ($SECONDS MB so far)"; else echo "a ($2 MB so far)"; fi; }
        stop_all; echo "$SECONDS"
    """
    result = run(["bash", "-c", made_up.replace("$2", "250"), "bash", workspace.ROOT])
    assert int(result.stdout) == 300 and "killed" not in result.stderr, result
    assert "waiting for the last backup of a (100 MB so far)" in result.stderr, result
    result = run(["bash", "-c", made_up.replace("$2", "100"), "bash", workspace.ROOT])
    assert "a has got no further for 60 s and is killed" in result.stderr and "(100 MB" in result.stderr, result


@case(timeout=90)
def busy_ports_are_named():
    with Place() as place:
        for port in (place.port, place.port + 2):
            with socket.socket() as other:
                other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                other.bind(("127.0.0.1", port))
                other.listen()
                result = place.script("up", "--port", place.port, "--detach")
            assert result.returncode == 1 and str(port) in result.stderr and str(os.getpid()) in result.stderr, result
            assert not place.running() and not place.pids()
        place.up("--shards", "1")


@case(timeout=90)
def the_port_of_a_data_server():
    with Place() as place:
        place.up("--shards", "1")
        assert place.script("down").returncode == 0
        result = place.script("up", "--port", place.port + 1, "--detach")
        assert result.returncode == 1 and f"port {place.port + 1} is that of data server a" in result.stderr, result
        assert not place.running()


@case(timeout=120, full_only=True)
def a_lost_shard_does_not_keep_the_others():
    """The default of one replica: who loses its directory loses its keys, not those of the others."""
    with Place() as place:
        place.up("--shards", "2")
        with place.node().redis() as client:
            for number in range(20):
                client.set(f"key:{number}", "v")
        assert place.script("down").returncode == 0
        shutil.rmtree(place.folder / "data" / "a")
        result = place.up()
        assert "note: some keys are not available: " in result.stderr and "CLUSTERDOWN shard 'a'" in result.stderr, result
        found = [place.node().redis_cli("GET", f"key:{number}").stdout for number in range(20)]
        assert 0 < found.count("v\n") < 20, found


@case(timeout=60)
def a_server_that_does_not_start_is_shown():
    with Place() as place:
        place.script("up", "--build-only")
        (place.certs / "server.key").write_bytes((place.certs / "client.key").read_bytes())
        result = place.script("up", "--port", place.port, "--detach")
        assert result.returncode == 1 and "server.key" in result.stderr and "a.log" in result.stderr, result
        assert not place.running() and not place.pids()


def foreground_ends(place, output, ready, ask):
    """cluster/up in the foreground, with `output` as its terminal; ready() once it has said so, and ask(process) ends it."""
    process = subprocess.Popen(
        [SCRIPTS / "up", "--port", str(place.port), "--shards", "2"],
        env={**os.environ, **place.env},
        stdin=subprocess.DEVNULL,
        stdout=output,
        stderr=subprocess.STDOUT,
        start_new_session=True,
        # Whoever runs the tests in the background has it ignored.
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    )
    try:
        eventually(ready, "the cluster is ready", 60)
        time.sleep(0.5)
        assert process.poll() is None and len(place.running()) == 3
        ask(process)
        process.wait(30)
        assert not place.running()
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)


@case(timeout=90)
def foreground_ends_with_ctrl_c():
    with Place() as place, open(workspace.new_folder("foreground") / "output", "w+") as output:
        ready = f"ready addr=127.0.0.1:{place.port}"
        foreground_ends(place, output, lambda: ready in Path(output.name).read_text(),
                        lambda process: os.killpg(process.pid, signal.SIGINT))


@case(timeout=90)
def foreground_ends_though_nobody_reads():
    """As when `cluster/up | tee log` is interrupted, and tee goes first; or when the terminal is closed."""
    with Place() as place:
        reader, output = os.pipe()
        said = bytearray()

        def ready():
            os.set_blocking(reader, False)
            with contextlib.suppress(BlockingIOError):
                said.extend(os.read(reader, 65536))
            return b"ready addr=" in said

        def hang_up(process):
            os.close(output)
            os.close(reader)
            os.killpg(process.pid, signal.SIGTERM)

        foreground_ends(place, output, ready, hang_up)


@case(timeout=90)
def down_leaves_other_processes_alone():
    """A pid that now belongs to somebody else, and servers that have died or stand still."""
    with Place() as place:
        place.up("--shards", "2")
        unrelated = subprocess.Popen(["sleep", "60"])
        pids = place.pids()
        os.kill(pids["a"], signal.SIGKILL)
        (place.folder / "a.pid").write_text(f"{unrelated.pid} 1 /bin/sleep\n")
        os.kill(pids["b"], signal.SIGSTOP)
        result = place.script("down")
        assert result.returncode == 0 and not place.running(), result
        assert unrelated.poll() is None
        unrelated.kill()
        unrelated.wait()


@case(timeout=60)
def bad_usage():
    with Place() as place:
        for name, words in (
            ("up", ["--shards", "0"]), ("up", ["--shards", "x"]), ("up", ["--port", "99999"]), ("up", ["--nosuch"]),
            ("up", ["--port"]), ("up", ["--replicas", "8"]), ("up", ["--replicas", "3", "--cache"]),
            ("start", ["a b"]), ("start", ["../x"]), ("start", ["proxy"]),
            ("start", ["d", "--port", "0"]), ("start", ["d", "--shard", "a b"]), ("down", ["--nosuch"]),
            ("add", ["d", "e"]), ("add", ["--nosuch"]), ("add", ["a b"]),
            ("kill", []), ("kill", ["--leader"]), ("kill", ["a", "b"]), ("kill", ["../x"]),
        ):  # fmt: skip
            result = place.script(name, *words)
            assert result.returncode == 2 and len(result.stderr.splitlines()) == 1, (name, words, result)
        for name in ("up", "down", "start", "add", "kill"):
            assert "usage:" in place.script(name, "--help").stdout
        assert place.script("start").returncode == 2, "there is no cluster, so it needs a name"
        assert not place.running()


@case(variants={"1": (1, 1), "2": (2, 1), "16": (16, 13), "192": (192, 16)})
def every_machine_gets_three_shards(cores_and_threads):
    """The proxy gets the cores that they leave."""
    cores, threads = cores_and_threads
    with Place() as place:
        place.env["OMP_NUM_THREADS"] = str(cores)
        place.up("--cache")
        assert [shard["name"] for shard in status(place)["shards"]] == ["a", "b", "c"]
        names = [path.read_text() for path in Path(f"/proc/{place.pids()['proxy']}/task").glob("*/comm")]
        assert sum(name.startswith("worker-") for name in names) == threads, names


@case(timeout=150, variants={"durable": (), "cache": ("--cache",)})
def a_single_process_crashes_grows_and_restarts(flags):
    with Place() as place:

        def script(*words):
            result = place.script(*words)
            assert result.returncode == 0, result

        assert place.script("up", "--single", "--shards", "2").returncode == 2
        assert "in the process of a" in place.up("--single", *flags).stdout
        assert set(place.pids()) == {"a"} and "already running" in place.up("--single", *flags).stdout
        assert ask(place.node(), "SET", "k", "v") == "OK"
        assert not flags or place.node().redis_cli("-p", str(place.port + 1), "SAVE").stdout == "OK\n"
        script("kill", "a")
        script("start")
        pid = place.pids()["a"]
        script("add")
        assert [shard["slots"] for shard in status(place)["shards"]] == [8192, 8192] and place.pids()["a"] == pid
        script("kill", "a")
        assert "cluster/start a" in place.script("up").stderr
        script("start", "a")
        # The process is still needed for its proxy when its shard has gone.
        eventually(lambda: place.node().ringhold("DBSIZE").returncode == 0, "both shards answer", 20, 0.1)
        result = place.node().ringhold("cluster", "remove", "a", "--wait", who="admin")
        assert result.returncode == 0, result
        script("down")
        place.up()
        assert set(place.pids()) == {"a", "b"} and ask(place.node(), "GET", "k") == b"v"
        script("down", "--wipe")
        assert not place.running() and not place.folder.exists()


@case(timeout=120)
def the_servers_divide_the_memory():
    def limits(count):
        node, found = place.node(), []
        for number in range(1, count + 1):
            node.port = place.port + number
            found.append(node.redis().info("memory")["maxmemory"])
        return found

    with Place() as place:
        place.up("--shards", "1", "--cache")
        [whole] = limits(1)
        assert place.script("add").returncode == 0
        eventually(lambda: len(set(limits(2))) == 1, "both have the same share")
        halves = limits(2)
        assert 0.4 * whole < halves[0] <= whole / 2
        place.script("down")
        place.up()
        assert limits(2) == halves


# Values that grow do not fit into the gaps of evicted ones.
SIZES = (1000, 10_000, 200_000)
GIGABYTE_CLUSTERS = {"durable": ("--shards", "3"), "replicated": ("--shards", "3", "--replicas", "3"), "caches": ("--cache",)}


@case(timeout=900, variants=GIGABYTE_CLUSTERS, full_only=True)
def a_cluster_lives_in_one_gigabyte(shape):
    """With default settings, it is filled past its memory, and then goes through a crash, a restore and a restart."""
    def succeed(*words):
        result = place.script(*words, timeout=300)
        assert result.returncode == 0, result

    def admin(*words):
        result = proxy.ringhold(*words, who="admin", timeout=300)
        assert result.returncode == 0, result

    def fill():
        """Returns the keys that were acknowledged."""
        written = set()
        with proxy.connect(timeout=60) as connection:
            for turn in range(300):
                keys = [f"fill:{turn}:{i}" for i in range(4_000_000 // SIZES[turn // 100])]
                connection.send(b"".join(encode("SET", key, bytes(SIZES[turn // 100])) for key in keys))
                for key in keys:
                    reply = connection.reply()
                    assert reply == "OK" or (not is_cache and str(reply).startswith("OOM")), reply
                    written.update([key] if reply == "OK" else [])
        return written

    def stored():
        return set(proxy.redis().scan_iter("fill:*", 10_000))

    is_cache = "--cache" in shape
    with cgroups.own_control_groups("memory") as groups, Place(10) as place:
        if not groups:
            raise Skip("needs version 1 of cgroups: in version 2, a group with processes cannot limit one below it")
        (groups["memory"] / "memory.limit_in_bytes").write_text(str(1 << 30))
        place.prefix = cgroups.joining(groups.values())
        place.up(*shape)
        proxy = place.node()
        with Counting(proxy, may_fail=True) as load:
            written = fill()
            kept = stored()
            assert 0 < len(kept) and (kept < written if is_cache else kept == written)
            if is_cache:
                first = place.node()
                first.port += 1
                assert first.redis("admin", socket_timeout=120).save()
            succeed("kill", "--leader", "a")
            succeed("start")
            eventually(lambda: len(stored() ^ kept) <= (100 if is_cache else 0), "the keys have survived the crash", 60, 1)
        note(f"{len(kept)} keys; {load.writes} writes beside them")
        archive, kept = workspace.new_folder("archive"), stored()
        admin("backup", archive)
        admin("restore", archive, "--replace", "--yes")
        assert stored() == kept
        succeed("down")
        place.up()
        assert stored() == kept
        assert "oom_kill 0" in (groups["memory"] / "memory.oom_control").read_text()
