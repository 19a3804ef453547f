"""What all rows share: settings, cores, certificates, programs."""

import ssl
import subprocess
from dataclasses import asdict, dataclass, field
from pathlib import Path

import client_tls
import measure
from harness import certs as certificates
from harness import workspace
from peers import Library, Program
from processes import Failed, pinned_to

HERE = Path(__file__).resolve().parent
ROUND_SECONDS = 2  # how long each system is loaded in one round of the rows choice.*


@dataclass(frozen=True)
class Counts:
    """How much is done in one measurement."""

    requests: dict  # depth → requests
    keys: int  # that exist while requests are measured
    many_keys: int  # the same, where there are many
    memory_keys: int
    idle_connections: int
    handshakes: int
    backup_keys: int


FULL = Counts({1: 100_000, 16: 800_000, 64: 1_600_000}, 100_000, 5_000_000, 1_000_000, 2_000, 500, 2_000_000)
QUICK = Counts({1: 4_000, 16: 32_000, 64: 64_000}, 2_000, 20_000, 20_000, 200, 50, 50_000)


@dataclass
class Bench:
    library: Library
    rounds: int
    quick: bool
    cache: Path
    redis_benchmark: Program
    before: Path = None  # programs of another build of Ringhold
    replays: bool = False  # replay.cpp takes the place of redis-benchmark
    choices: bool = False  # this is a run of --choices
    programs: bool = False  # this is a run of --programs
    round_seconds: float = ROUND_SECONDS
    checked: dict = field(default_factory=dict)  # system → what it is, once its TLS has been found to be the agreed one
    _tools: dict = field(default_factory=dict)
    _context: ssl.SSLContext = None

    def __post_init__(self):
        self.server_core, self.load_core = measure.cores()
        self.counts = QUICK if self.quick else FULL
        # With tiny counts, the handshakes of 50 connections would vary by more than all requests cost.
        self.connections = 10 if self.quick else 50
        pinned_to(self.load_core)()
        said = subprocess.run([workspace.DATASERVER, "--version"], capture_output=True, text=True, check=True).stdout
        self.version = said.split()[-1] if said.split() else ""

    def settings(self):
        return {
            "rounds": self.rounds,
            "quick": self.quick,
            "choices": self.choices,
            "programs": self.programs,
            "round_seconds": self.round_seconds,
            "connections": self.connections,
            "tls": "TLSv1.3",
            "cipher": client_tls.CIPHER,
            "group": client_tls.GROUP,
            "certificate": "ECDSA P-256, clients verified",
            "server_core": self.server_core,
            "load_core": self.load_core,
            "load_generator": "replay.cpp" if self.replays else f"redis-benchmark {self.redis_benchmark.version}",
            "counts": asdict(self.counts),
        }

    @property
    def certs(self):
        return certificates.good()

    def context(self):
        """One context for all of our own connections, so that sessions can be resumed."""
        if self._context is None:
            self._context = self.certs.context("client")
        return self._context

    def tool(self, name, shared=False):
        if name not in self._tools:
            self._tools[name] = compiled(name, self.cache / "tools", shared)
        return self._tools[name]


def compiled(name, folder, shared=False):
    """A program or a shared library of this folder, compiled into `folder` once, and again when its source has changed."""
    source, program = HERE / f"{name}.cpp", folder / name
    if not program.exists() or program.stat().st_mtime < max(path.stat().st_mtime for path in (source, *HERE.glob("*.h"))):
        program.parent.mkdir(parents=True, exist_ok=True)
        flags = ["-std=c++23", "-O2", "-Wall", "-Wextra", "-o", program, source]
        flags += ["-shared", "-fPIC"] if shared else ["-lssl", "-lcrypto", "-ljemalloc"]
        ended = subprocess.run(["c++", *flags], capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise Failed(f"{name}.cpp does not compile: {ended.stderr.strip().splitlines()[0]}")
    return program
