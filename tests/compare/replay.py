"""Times prepared pipelines at one system, through replay.cpp, and counts what they cost there."""

import contextlib
import json
import subprocess
import time

import client_tls
import measure
import wire
from harness import workspace
from processes import Failed, pinned_to


class Traffic:
    """Pipelines, each a list of commands (tuples of words), in the file that replay.cpp reads."""

    def __init__(self, pipelines):
        self.path = workspace.new_folder("traffic") / "pipelines"
        with open(self.path, "wb") as file:
            for pipeline in pipelines:
                encoded = b"".join(wire.encode(*words) for words in pipeline)
                file.write(b"%d %d\n%s" % (len(pipeline), len(encoded), encoded))


class Replay:
    """The clients of one system. They stay connected until `close`, or until a run fails; the next run then connects anew."""

    def __init__(self, bench, system):
        self.bench, self.system = bench, system
        self.process = None
        self.selected = None  # the database of all clients

    def close(self):
        if self.process:
            self.process.kill()
            self.process.communicate()
        self.process = self.selected = None

    def measure(self, traffic, clients, seconds, database=0, waits=False):
        """A sample. `commits` are those of the busiest shard while one client waits for one pipeline. With `waits`, WAITAOF follows each pipeline."""
        self._select(database)
        system = self.system
        commits = system.commits()
        with measure.usage_of(system) as usage:
            started, own_cpu = time.monotonic_ns(), measure.cpu_ns([self.process.pid])
            seen = self._run(traffic, clients, seconds, waits)
            own_share = (measure.cpu_ns([self.process.pid]) - own_cpu) / (time.monotonic_ns() - started)
        sample = {
            "ops_per_s": seen["ops_per_s"],
            "cpu_us": usage.cpu_ns / 1000 / seen["commands"],
            "core_us": usage.core_ns / 1000 / seen["commands"],
            "io_calls": usage.io_calls / seen["commands"],
            "p50_ms": seen["p50_ms"],
            "p99_ms": seen["p99_ms"],
            "load_share": 100 * own_share,
        }
        if system.front_pids:
            sample["front_cpu_us"] = usage.front_cpu_ns / 1000 / seen["commands"]
        if commits:
            sample["commits"] = max(after - before for before, after in zip(commits, system.commits())) * clients / seen["pipelines"]
        return sample

    def _select(self, database):
        if self.selected != database:
            self._run(Traffic([[("SELECT", database)]]), self.bench.connections, 0)
            self.selected = database

    def _run(self, traffic, clients, seconds, waits=False):
        if not self.process:
            self._start()
        with contextlib.suppress(BrokenPipeError):  # it has ended, and says why below
            self.process.stdin.write(f"{clients} {seconds} {waits:d} {traffic.path}\n".encode())
        line = self.process.stdout.readline().decode(errors="replace")
        if not line.startswith("{"):
            self.close()
            raise Failed(line.strip() or "replay ended without a word")
        return json.loads(line)

    def _start(self):
        certs = self.bench.certs
        command = (self.bench.tool("replay"), str(self.system.port), certs.cert("client"), certs.key("client"), certs.ca)
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "bufsize": 0}
        self.process = subprocess.Popen(command, **pipes, env=client_tls.environment(), preexec_fn=pinned_to(self.bench.load_core))


@contextlib.contextmanager
def replaying(bench, kind, prepare, **options):
    """A started system of this kind with its clients. `prepare(system)` writes its keys before these connect."""
    with kind(bench, **options) as system:
        prepare(system)
        yield system.replay
