"""What the client tells a new user: the help of each subcommand, suggestions, and the options that give access."""

import re
import shlex
import shutil

from harness import certs as certificates
from harness import workspace
from harness.case import case
from harness.cluster import Cluster
from harness.processes import run
from harness.users import define


def client(*words, cwd=None, **variables):
    """Without an address in `words`, the client reaches no server, not even a cluster that `cluster/up` has started in this checkout."""
    environment = {"XDG_CONFIG_HOME": "/nonexistent", "RINGHOLD_ADDR": "127.0.0.1:1", **variables}
    return run([workspace.CLIENT, *words], cwd=cwd or workspace.folder(), env=environment)


def subcommands():
    names = list(dict.fromkeys(re.findall(r"^ringhold (?:\[OPTIONS\] )?([a-z][a-z-]+) ", client("--help").stdout, re.MULTILINE)))
    cluster = "add apply balance drain forget pause plan remove resume show undrain".split()
    tenant = client("--complete", "tenant ").stdout.split()
    assert len(names) >= 14 and len(tenant) == 5, (names, tenant)
    return [*names, *(f"cluster {verb}" for verb in cluster), *(f"tenant {verb}" for verb in tenant)]


@case()
def each_has_its_own_help_with_an_example():
    texts = set()
    for name in subcommands():
        done = client(*name.split(), "--help", RINGHOLD_ADDR="nonsense")
        assert done.returncode == 0 and not done.stderr and done.stdout == client(*name.split(), "-h").stdout, done
        assert client("help", *name.split()).stdout == done.stdout, name
        lines_max = 32 if "--help-all" in done.stdout else 20
        assert done.stdout.count("\n") <= lines_max, done.stdout
        assert re.search(rf"^Examples?:\n  ringhold {name}\b", done.stdout, re.MULTILINE), done.stdout
        texts.add(done.stdout)
    assert len(texts) == len(subcommands())


@case()
def the_full_help_explains_what_the_short_one_only_names():
    for name in ("backup", "restore", "undo-flush", "import", "verify", "export"):
        named = re.findall(r"--[\w-]+", client(name, "--help").stdout.partition("--help-all explains:")[2])
        explained = re.findall(r"^  (?:-\w,)?(--[\w-]+)", client(name, "--help-all", RINGHOLD_ADDR="nonsense").stdout, re.MULTILINE)
        assert "--addr" in named and set(named) < set(explained), (name, named, explained)


@case()
def an_incomplete_command_gets_help():
    assert client("help").stdout == client("--help").stdout
    bare = client("cluster")
    assert bare.returncode == 2 and bare.stderr == client("cluster", "--help").stdout, bare
    for typed, meant in (("lst", "list"), ("lst archive", "list"), ("chek archive", "check")):
        done = client("backup", *typed.split())
        assert done.returncode == 2 and f"did you mean 'ringhold backup {meant}" in done.stderr, done
    for folder in ("last", "./lst"):
        assert client("backup", folder).returncode == 1, "the word is taken for a folder, and the backup fails to connect"


@case()
def the_examples_are_accepted():
    """None is refused as bad usage. They get no further, because the CA's certificate and the archive are missing."""
    for name in subcommands():
        for example in re.findall(r"^  ringhold (.*)", client(*name.split(), "--help").stdout, re.MULTILINE):
            example = re.sub(r"/mnt/\S+|s3://\S+", "missing/archive", example.split(" >")[0]).replace("old-redis:6379", "127.0.0.1:1")
            done = client("--addr", "127.0.0.1:1", "--ca", "missing.crt", *shlex.split(example))
            assert done.returncode in (0, 1) and "--help" not in done.stderr and "no effect" not in done.stderr, done


@case()
def a_mistyped_one_gets_a_suggestion():
    with Cluster(1) as cluster:
        for typed, meant in (("staus", "status"), ("STATUS", "status"), ("bakcup dir", "backup"), ("undoflush", "undo-flush"), ("tenants", "tenant"),
                             ("cluster ad d x:1", "cluster add"), ("clster show", "cluster"), ("tenant lst", "tenant list")):
            for done in (cluster.proxy.ringhold(*typed.split()), client(*typed.split())):
                assert done.returncode != 0 and done.stderr.endswith(f"ringhold: did you mean 'ringhold {meant}'?\n"), done
        for typed in ("EXPIRE k", "expir k 1", "cluster info x", "cluster meet x 1", "bf.add k v", "xyzzy"):
            assert cluster.proxy.ringhold(*typed.split()).stderr == "", typed
        incomplete = cluster.proxy.ringhold("cluster", "add", "d")
        assert incomplete.returncode == 2 and incomplete.stderr.startswith("Usage: ringhold cluster add "), incomplete


@case()
def the_advised_options_give_access():
    folder = workspace.new_folder("my files")
    shutil.copytree(certificates.good().folder, folder / "my certs")
    with Cluster(1) as cluster:
        def follow(certificate, *words):
            place = ["-p", cluster.proxy.port, "--ca", "my certs/ca.crt"]
            refused = client(*place, *certificate, *words, cwd=folder)
            advice = re.search(r"start ringhold with .*(--cert .*)", refused.stderr)
            assert refused.returncode == 1 and advice and (refused.stdout + refused.stderr).count("--cert") == 1, refused
            done = client(*place, *shlex.split(advice[1]), *words, cwd=folder)
            assert done.returncode == 0, done

        as_client = ["--cert", "my certs/client.crt", "--key", "my certs/client.key"]
        follow(["--cert", "", "--key", ""], "PING")
        follow(["--cert", ""], "PING")
        for words in ("ACL LIST", "cluster resume", "tenant list"):
            follow(as_client, *words.split())
        define(cluster.proxy, "default off")
        for words in ("DBSIZE", "status", "events"):
            follow(as_client, words)
