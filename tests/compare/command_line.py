"""What the programs of this folder share: options, complaints, and a bench that is cleared away afterwards.

They import this first. Modules that know where Ringhold's programs are may be imported only after `use_programs`.
"""

import argparse
import fnmatch
import os
import resource
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import client_tls

HERE = Path(__file__).resolve().parent
PROGRAM = f"tests/compare/{Path(sys.argv[0]).name}"
sys.path.insert(1, str(HERE.parent / "integration"))
client_tls.apply_here()


class Parser(argparse.ArgumentParser):
    def __init__(self, description, details):
        super().__init__(prog=PROGRAM, description=description, epilog=details, formatter_class=argparse.RawDescriptionHelpFormatter)

    def add_sources(self):
        """Where the measured programs come from."""
        self.add_argument("--bin", type=Path, metavar="DIR", help="where Ringhold's programs are (default: build/bin)")
        unpacked = HERE.parents[1] / "build" / "compare"
        self.add_argument("--cache", type=Path, default=unpacked, metavar="DIR", help="where to unpack the others (default: build/compare)")
        self.add_argument("--suite", default="sid", help="the release of Debian to take them from (default %(default)s), else this machine's")
        self.add_argument("--no-download", action="store_true", help="only what this machine has installed")

    def error(self, message):
        sys.exit(complain(f"{message}; see --help", 2))


def words(text):
    return [word for word in text.split(",") if word]


def count(text):
    if not text.isdigit() or not 1 <= int(text) <= 1000:
        raise argparse.ArgumentTypeError(f"must be a number from 1 to 1000, not '{text}'")
    return int(text)


def matches(name, patterns):
    return not patterns or any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)


def complain(message, status):
    print(f"{PROGRAM}: {message}", file=sys.stderr)
    return status


def say(line):
    print(line, flush=True)


def use_programs(arguments):
    if arguments.bin:
        os.environ["RINGHOLD_TEST_BIN"] = str(arguments.bin.resolve())


def measured(arguments, outputs, measure):
    """What `measure(bench)` returns. If it cannot measure, or could not write these files afterwards, the program ends with the reason."""
    import processes
    from bench import Bench
    from harness import workspace
    from peers import Library, Missing

    if problem := unusable(outputs):
        sys.exit(complain(problem, 1))
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)  # for idle connections
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        library = Library(arguments.cache.resolve(), arguments.suite, not arguments.no_download, say)
        bench = Bench(library, arguments.rounds, arguments.quick, arguments.cache.resolve(), library.program("redis-benchmark"))
        if bench.server_core == bench.load_core:
            say("only one core may be used here: servers and load generator share it, and only CPU time means something")
        return measure(bench)
    except KeyboardInterrupt:
        sys.exit(complain("interrupted; what was measured is in the file of --json, if one was given", 130))
    except (Missing, processes.Failed, OSError, subprocess.SubprocessError) as error:
        sys.exit(complain(f"cannot measure: {error}", 1))
    finally:
        processes.end_all()
        workspace.remove()


def unusable(outputs):
    """What is missing before anything can be measured, or None."""
    from harness import workspace

    if not shutil.which("redis-benchmark"):
        return "redis-benchmark is not installed; run: apt-get install --no-install-recommends redis-tools"
    for path in (workspace.DATASERVER, workspace.PROXY):
        if not path.exists():
            return f"{path} is not there; build it (cluster/up --build-only), or name its folder with --bin"
    for path in filter(None, outputs):
        if not path.resolve().parent.is_dir():
            return f"cannot write {path}: its folder does not exist"
    return None
