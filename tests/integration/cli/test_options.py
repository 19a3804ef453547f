"""An option that is empty, or has no effect in the chosen mode, is bad usage or gets a warning."""

import re
import shutil

from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.processes import run
from harness.terminal import Prompt

TRANSFER = workspace.BIN / "ringhold-transfer"
# Each of these commands gets past its options, and then fails on a certificate that does not exist.
NO_CA = ["--ca", "missing.crt"]
COMMANDS = {
    "dataserver": ([workspace.DATASERVER], []),
    "proxy": ([workspace.PROXY], []),
    "client": ([workspace.CLIENT], ["PING"]),
    **{verb: ([TRANSFER, verb], ["place"]) for verb in ("backup", "restore", "undo-flush", "export")},
    **{verb: ([TRANSFER, verb], ["rediss://127.0.0.1:1"]) for verb in ("import", "verify")},
}
MEANINGFUL = {"--cert", "--key", "--delimiter", "--terminator"}


def said(*command, status=1, env=None):
    result = run(command, env=env)
    assert result.returncode == status, result
    return result.stderr


def config(text):
    path = workspace.new_folder("config") / "options.toml"
    path.write_text(text)
    return path


def warned_of(text):
    return set(re.findall(r" warning (\S+) (?:has no effect|is empty)", text))


def expect_warnings(program, table):
    """`table` maps a command line to the options that it must warn of, and no others."""
    for line, options in table.items():
        text = said(*program, *(word.replace("''", "") for word in line.split()))
        assert warned_of(text) == set(options.split()), (line, text)


@case(variants=COMMANDS)
def no_empty_value_is_taken_silently(command):
    program, arguments = command
    text = run([*program, "--help"]).stdout
    if "--help-all" in text:
        text = run([*program, "--help-all"]).stdout
    options = set(re.findall(r"^  (?:-\w,)?(--[\w-]+)", text, re.MULTILINE)) - {"--help", "--help-all", "--version"}
    assert len(options) > 15, options
    for option in options - (MEANINGFUL if arguments else set()):
        others = ["--cert", "missing.crt"] if option == "--ca" else NO_CA
        ways = [[f"{option}="]] if option == "--config" else [[f"{option}="], ["--config", config(f'{option[2:]} = ""')]]
        for words in ways:
            result = run([*program, *words, *others, *arguments])
            is_refused = result.returncode == 2 and "is empty" in result.stderr and option[2:] in result.stderr
            assert is_refused or option in warned_of(result.stderr), (option, result)


@case()
def an_unset_variable_does_not_make_a_cache():
    for words in (["--data-dir", ""], ["--data-dir="], ["--config", config('data-dir = ""')], ["--config", ""], ["--backup", ""],
                  ["--check-backup", ""], ["--force-new-group", ""], ["--acl-file", ""]):
        assert "empty" in said(workspace.DATASERVER, *words, *NO_CA, status=2)
    assert "--zone needs a value" in said(workspace.DATASERVER, *NO_CA, "--zone", "--data-dir=data", status=2)
    assert "--config is given more than once" in said(workspace.DATASERVER, *NO_CA, "--config", config('data-dir = "d"'), "--config", config(""))


@case()
def options_of_servers():
    expect_warnings([workspace.DATASERVER, *NO_CA], {
        "--backup-interval 60s": "",
        "--no-backup --backup-interval 60s": "--backup-interval",
        "--data-dir d --no-backup": "--no-backup",
        "--data-dir d --backup-interval 60s": "--backup-interval",
        "--backup b --backup-interval 60s --eviction volatile --zone east": "",
        "--keep-flushed 1d --archive-log-max 1gb --election-timeout 1s --reads lease --leader-zones east":
            "--keep-flushed --archive-log-max --election-timeout --reads --leader-zones",
        "--data-dir d --keep-flushed 1d --archive-log-max 1gb --election-timeout 1s --reads lease --leader-zones east": "",
        "--data-dir d --value-bytes-max 129mb": "--value-bytes-max",
        "--data-dir d --backup '' --zone '' --join ''": "--backup --zone --join",
        f"--config {config('keep-flushed = 1d')}": "--keep-flushed",
        f"--check-backup b --max-memory 1gb --config {config('name = a')}": "--ca --max-memory",
    })
    assert "--bootstrap has no effect" in said(workspace.DATASERVER, "--check-backup", "b", "--bootstrap", status=2)
    expect_warnings([workspace.PROXY, *NO_CA], {"--sentinel-name mymaster": "--sentinel-name", "--conns 2": ""})


@case()
def options_of_the_client():
    expect_warnings([workspace.CLIENT, *NO_CA], {
        "-n 3 -e -r 2 -i 1 -d , -D '' --cert '' --key '' PING": "",
        "-n 3 --stat": "--database",
        "-n 0 status": "",
        "-n 3 -e --raw status": "--database --stop-at-error --raw",
        "-i 1 PING": "--interval",
        "-r 2 SUBSCRIBE news": "--count",
        "-r 2 -i 1 cluster pause": "--count --interval",
        "cluster show --wait": "--wait",
        "--json tenant list": "--json",
        "--json -d , --color always GET k": "--delimiter --color",
        "--pipe -D ;": "--terminator",
        "--hotkeys --duration 1 --count 5": "--count",
        "-a secret --password-file f PING": "--password-file",
        "-a '' PING": "--pass",
        f"--config {config('database = 3')} status": "",
    })
    assert "does not limit 'export'" in said(workspace.CLIENT, *NO_CA, "--config", config("database = 3"), "export", "file")
    for words in (["-h", "", "FLUSHALL"], ["-p", "", "FLUSHALL"], ["--user", "", "FLUSHALL"], ["--scan", "--type", ""], ["cluster", "drain", ""],
                  ["-n", "3", "tenant", "drop", "shop"], ["-x", "tenant", "list"]):
        assert re.search("is empty|has no effect", said(workspace.CLIENT, *NO_CA, *words, status=2))
    empty = {"RINGHOLD_ADDR": "", "RINGHOLD_CERTS": "", "RINGHOLD_PASSWORD": ""}
    assert warned_of(said(workspace.CLIENT, "--cert", "missing.crt", "PING", env=empty)) == set(empty)
    assert not warned_of(said(workspace.CLIENT, *NO_CA, "--addr", "127.0.0.1:1", "-a", "secret", "PING", env=empty))


@case()
def options_of_transfers():
    file = config("")
    for verb, table in {
        "backup": {"dir --follow --keep 7d": "", "dir --s3-region r --work-dir w": "--s3-region --work-dir", "dir --abort --keep 7d": "--keep",
                   "s3://b --s3-region r --s3-kms-key k": "", "dir --user joe": "--user"},
        "restore": {"s3://b --s3-kms-key k": "--s3-kms-key", f"{file} --cluster ab --encryption-key k": "--cluster --encryption-key",
                    "dir --abort --database 3 --replace": "--replace", "--no-users --replace": "--replace"},
        "undo-flush": {"--list --replace": "--replace", "--forget --again": "--again"},
        "import": {"file --source-ca c --allow-cut-end --work-dir w": "--source-ca", "rediss://joe:secret@127.0.0.1:1 --source-ca c": "",
                   "redis://127.0.0.1:1 --source-ca c --source-user joe --allow-cut-end": "--source-ca --source-user --allow-cut-end"},
        "export": {"file --s3-host-style": "--s3-host-style"},
    }.items():
        expect_warnings([TRANSFER, verb, *NO_CA], table)
    assert "would not be encrypted" in said(TRANSFER, "backup", "dir", "--s3-kms-key", "k", *NO_CA, status=2)
    assert "--replace: the value is empty" in said(TRANSFER, "restore", "dir", "--replace=", *NO_CA, status=2)
    assert "an argument is empty" in said(TRANSFER, "restore", "dir", "", *NO_CA, status=2)


@case()
def the_prompt_passes_no_useless_option_to_a_subcommand():
    with standalone() as server, Prompt(server, "--json") as prompt:
        for line in ("status", "tenant list"):
            lines = prompt.enter(line)
            assert not re.search("is empty|has no effect", "\n".join(lines)), lines


@case()
def options_of_scripts():
    """The scripts run from a copy, so that a failure of this case cannot touch the checkout's own cluster."""
    root = workspace.new_folder("checkout")
    for script in ("cluster/up", "cluster/start", "cluster/add", "cluster/kill", "cluster/down", "scripts/cluster.sh", "scripts/build.sh",
                   "scripts/install.sh", "certs/make-certs"):
        (root / script).parent.mkdir(exist_ok=True)
        shutil.copy(workspace.ROOT / script, root / script)
    assert "RINGHOLD_CLUSTER_DIR is empty" in said(root / "cluster/down", "--wipe", status=2, env={"RINGHOLD_CLUSTER_DIR": ""})
    assert "RINGHOLD_CERTS is empty" in said(root / "cluster/down", status=0, env={"RINGHOLD_CERTS": ""})
    for script, *words in (("start", ""), ("add", "")):
        assert "NAME must be" in said(root / "cluster" / script, *words, status=2)
    assert "needs a value" in said(root / "cluster/kill", "--leader", "", status=2)
    assert "needs a value" in said(root / "certs/make-certs", "--host", "--force", status=2)
    assert "no effect" in said(root / "cluster/up", "--build-only", "--cache", status=0, env={"RINGHOLD_BIN": str(workspace.BIN)})
    assert "--days has no effect" in said(root / "certs/make-certs", "--days", "90", status=0)
    assert "no effect" not in said(root / "certs/make-certs", "--days", "90", "--user", "joe", status=0)
