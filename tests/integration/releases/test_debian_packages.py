"""scripts/package: what the Debian packages hold, unpacked to a folder and started from there, and installed on a fresh system."""

import functools
import gzip
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

from harness import workspace
from harness.case import Skip, case
from harness.cluster import standalone
from harness.debian import FreshSystem, essential_root, run_inside
from harness.namespaces import own_network
from harness.processes import Server, run
from harness.wait import eventually

ROOT = workspace.ROOT
BUILD = workspace.BIN.parent
MAKE_DEBS = (ROOT / "scripts" / "package", "--only", "debs", "--build", BUILD, "--fast")
PACKAGES = ("ringhold-server", "ringhold-tools", "libringhold-dev", "ringhold-dbgsym")
SETTINGS = ("proxy.toml", "dataserver-a.toml", "servers.json", "single.env")
PROGRAMS = ("ringhold", "ringhold-transfer", "ringhold-proxy", "ringhold-dataserver", "ringhold-check-backup", "ringhold-make-certs", "ringhold-setup")
PLAIN = {"XDG_CONFIG_HOME": "/nonexistent"}


def must(*command, **options):
    result = run(command, 120, **options)
    assert result.returncode == 0, f"{command}: {result.stdout[-3000:]}{result.stderr[-3000:]}"
    return result.stdout


@functools.cache
def made():
    """Package → its file."""
    for tool in ("dpkg-deb", "dpkg-shlibdeps", "objcopy"):
        if not shutil.which(tool):
            raise Skip(f"needs {tool}, of Debian's packages dpkg-dev and binutils")
    if not (BUILD / "client" / "library" / "libringhold-client.a").exists():
        raise Skip(f"{BUILD} has no client library: builds with sanitizers have none")
    folder = workspace.new_folder("packages")
    files = must(*MAKE_DEBS, "--out", folder).split()
    return {os.path.basename(file).split("_")[0]: file for file in files}


@functools.cache
def unpacked():
    """A folder that has what / would have with all packages installed."""
    tree = workspace.new_folder("installed")
    for file in made().values():
        must("dpkg-deb", "--extract", file, tree)
    return tree


@functools.cache
def control(package):
    """The folder with what dpkg itself reads."""
    folder = workspace.new_folder("control")
    must("dpkg-deb", "--control", made()[package], folder)
    return folder


def fields(package):
    return dict(re.findall(r"^([\w-]+): (.*)$", (control(package) / "control").read_text(), re.MULTILINE))


@case(timeout=180)
def fields_of_the_packages():
    assert tuple(made()) == PACKAGES
    for package in PACKAGES:
        has = fields(package)
        assert has["Package"] == package and re.match(r"\d+\.\d+\.\d+\+\w", has["Version"]), has
        assert has["Maintainer"] == "Ringhold maintainers" and int(has["Installed-Size"]) > 0, has
        assert must("dpkg-deb", "--field", made()[package], "Architecture").strip() == must("dpkg", "--print-architecture").strip()
        owners = {line.split()[1] for line in must("dpkg-deb", "--contents", made()[package]).splitlines()}
        assert owners == {"root/root"}, owners
    server = fields("ringhold-server")
    assert f"ringhold-tools (= {server['Version']})" in server["Depends"] and "adduser" in server["Depends"], server
    for package, libraries in (("ringhold-server", ("libssl3", "libuv1", "libjemalloc2")), ("ringhold-tools", ("libssl3", "libcurl4"))):
        for library in libraries:
            assert re.search(rf"\b{library}", fields(package)["Depends"]), (package, library)
    assert {"openssl", "ca-certificates"} <= set(fields("ringhold-tools")["Depends"].split(", ")) and "curl" not in server["Depends"]
    # None of them makes another one necessary for who wants a client only.
    assert "ringhold-server" not in fields("ringhold-tools")["Depends"]
    assert fields("libringhold-dev")["Depends"] == "libssl-dev"


@case(timeout=180)
def settings_are_conffiles():
    """dpkg keeps what the administrator has changed in them."""
    listed = [line for package in PACKAGES if (control(package) / "conffiles").exists()
              for line in (control(package) / "conffiles").read_text().split()]  # fmt: skip
    present = [f"/{path.relative_to(unpacked())}" for path in (unpacked() / "etc").rglob("*") if path.is_file() and not path.is_symlink()]
    assert sorted(listed) == sorted(present) and {f"/etc/ringhold/{name}" for name in SETTINGS} <= set(listed), listed


def symbol_sections(program):
    """Every build has the names of functions. That of scripts/package also has lines."""
    return set(re.findall(r"\.symtab|\.debug_info", must("readelf", "--sections", "--wide", program)))


@case(timeout=180)
def debug_symbols_stand_apart():
    for name in ("ringhold", "ringhold-proxy", "ringhold-dataserver"):
        program = unpacked() / "usr" / "bin" / name
        assert not symbol_sections(program), f"{name} has debug symbols"
        identity = re.search(r"Build ID: (\w+)", must("readelf", "--notes", program)).group(1)
        symbols = unpacked() / "usr" / "lib" / "debug" / ".build-id" / identity[:2] / f"{identity[2:]}.debug"
        assert symbol_sections(symbols) == symbol_sections(workspace.BIN / name) >= {".symtab"}, symbols


@case(timeout=180, full_only=True)
def two_runs_give_the_same_bytes():
    again = must(*MAKE_DEBS, "--out", workspace.new_folder("again")).split()
    for file in again:
        package = os.path.basename(file).split("_")[0]
        same = subprocess.run(["cmp", file, made()[package]], capture_output=True, check=False)
        assert same.returncode == 0, same.stdout


@case(timeout=180)
def units():
    """What systemd says of them, and that what they start is there."""
    folder = unpacked() / "usr" / "lib" / "systemd" / "system"
    for name in ("ringhold-proxy.service", "ringhold-dataserver@.service", "ringhold-single.service"):
        text = (folder / name).read_text()
        program, _, file = re.search(r"^ExecStart=(\S+) (\S+) (\S+)", text, re.MULTILINE).groups()
        assert (unpacked() / program[1:]).exists() and (unpacked() / file.replace("%i", "a")[1:]).exists(), (program, file)
        for line in ("Type=notify", "User=ringhold", "NoNewPrivileges=yes", "ProtectSystem=strict", "CapabilityBoundingSet="):
            assert f"\n{line}\n" in text, f"{name} lacks {line}"
        # A cache asks for more time as long as its last backup grows; a limit of our own would only be in its way.
        assert "TimeoutStopSec" not in text
    assert (unpacked() / "etc" / "ringhold" / "backup.env").stat().st_mode & 0o077 == 0, "it gets the keys of a bucket"
    if not shutil.which("systemd-analyze"):
        raise Skip("needs systemd-analyze")
    # In / the programs are missing, and the manual: only what is wrong with the units themselves counts.
    for name in ("ringhold-proxy.service", "ringhold-dataserver@a.service", "ringhold-single.service", "ringhold-backup.service"):
        copy = workspace.new_folder("units") / name
        text = (folder / name.replace("@a", "@")).read_text()
        copy.write_text(re.sub(r"^Documentation=.*\n", "", text, flags=re.MULTILINE).replace("=/usr/bin/ringhold", f"={workspace.BIN}/ringhold"))
        result = run(["systemd-analyze", "verify", "--man=no", copy])
        assert result.returncode == 0 and name not in result.stderr, result.stderr
        rating = run(["systemd-analyze", "security", "--offline=true", "--no-pager", "--threshold=15", copy])
        assert rating.returncode == 0, rating.stdout[-300:] + rating.stderr


def relocate(ports):
    """Settings as they are, for another place than / and other ports than the usual ones."""
    etc = unpacked() / "etc" / "ringhold"
    for name in (*SETTINGS, "client.toml"):
        text = re.sub(r'"/(etc|var)/', rf'"{unpacked()}/\1/', (etc / name).read_text())
        for usual, port in ports.items():
            text = text.replace(f"127.0.0.1:{usual}", f"127.0.0.1:{port}")
        (etc / name).write_text(text)


@case(timeout=180)
def a_cluster_of_one_machine():
    """The installed programs with the installed settings: certificates, two services, and a client that needs no option."""
    bin_folder = unpacked() / "usr" / "bin"
    first = workspace.free_port(3)
    relocate({"9442": first, "9443": first + 1, "9444": first + 2})
    absent = run([bin_folder / "ringhold", "PING"], env=PLAIN)
    assert absent.returncode == 1 and "ringhold-make-certs" in absent.stderr, absent
    certs = unpacked() / "etc" / "ringhold" / "certs"
    assert str(certs) in must(bin_folder / "ringhold-make-certs")
    assert (certs / "ca.key").stat().st_mode & 0o077 == 0 and (certs / "admin.key").stat().st_mode & 0o077 == 0
    (unpacked() / "var" / "lib" / "ringhold").mkdir(parents=True, exist_ok=True)
    etc = unpacked() / "etc" / "ringhold"
    folder = workspace.new_folder("services")
    dataserver = Server("dataserver", bin_folder / "ringhold-dataserver", ["--config", etc / "dataserver-a.toml"], folder).start()
    proxy = Server("proxy", bin_folder / "ringhold-proxy", ["--config", etc / "proxy.toml"], folder).start()
    assert (proxy.port, dataserver.port) == (first + 1, first + 2)
    eventually(lambda: run([bin_folder / "ringhold", "SET", "greeting", "hello"], env=PLAIN).returncode == 0, "the cluster serves")
    assert must(bin_folder / "ringhold", "GET", "greeting", env=PLAIN) == "hello\n"
    assert must(bin_folder / "ringhold", "-p", first, "GET", "greeting", env=PLAIN) == "\n", "the second address has databases of its own"
    admin = ["--cert", certs / "admin.crt", "--key", certs / "admin.key"]
    must(bin_folder / "ringhold", *admin, "cluster", "apply", etc / "servers.json", env=PLAIN)
    must(bin_folder / "ringhold", "backup", folder / "archive", env=PLAIN)
    assert "backup: the newest is" in must(bin_folder / "ringhold", "status", env=PLAIN)
    proxy.stop()
    dataserver.stop()
    assert (unpacked() / "var" / "lib" / "ringhold" / "a" / "data").is_dir()
    # The command line of ringhold-single serves the same keys at the same address.
    unit = (unpacked() / "usr" / "lib" / "systemd" / "system" / "ringhold-single.service").read_text()
    words = re.search(r"^ExecStart=\S+ (.*)$", unit, re.MULTILINE).group(1).replace("/etc/ringhold", str(etc))
    options = re.search(r"^RINGHOLD_PROXY_OPTIONS=(.*)$", (etc / "single.env").read_text(), re.MULTILINE).group(1)
    single = Server("single", bin_folder / "ringhold-dataserver", words.replace("$RINGHOLD_PROXY_OPTIONS", options).split(), folder).start()
    eventually(lambda: run([bin_folder / "ringhold", "GET", "greeting"], env=PLAIN).stdout == "hello\n", "the single process serves")
    single.stop()


@case(timeout=180)
def manual_and_completion():
    """Both have every option that --help has."""
    share = unpacked() / "usr" / "share"
    for name in PROGRAMS:
        said = must(unpacked() / "usr" / "bin" / name, "--help", env=PLAIN)
        options = set(re.findall(r"^  (?:-\w,\s*)?(--[\w-]+)", said, re.MULTILINE))
        assert options, said
        page = gzip.decompress((share / "man" / "man1" / f"{name}.1.gz").read_bytes()).decode()
        bash = share / "bash-completion" / "completions" / name
        zsh = (share / "zsh" / "vendor-completions" / f"_{name}").read_text()
        for option in options:
            assert rf"\fB{option}\fR".replace("-", r"\-") in page, f"the page of {name} lacks {option}"
            assert re.search(rf"{option}\b", bash.read_text()) and re.search(rf"{option}\b", zsh), f"the completion of {name} lacks {option}"
        assert str(unpacked()) not in page + zsh and "certs/make-certs" not in page, f"the page of {name} names another place"
        must("bash", "-n", bash)
    page = gzip.decompress((share / "man" / "man1" / "ringhold.1.gz").read_bytes()).decode()
    assert ".SH RINGHOLD BACKUP" in page and r"\-\-dry\-run" in page


def tab(line):
    """What bash offers behind this line."""
    name = line.split()[0]
    script = (
        'source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))\n'
        'function_of=$(complete -p "$(basename "$1")" | sed "s/.*-F \\([^ ]*\\).*/\\1/")\n'
        '"$function_of" && printf "%s\\n" "${COMPREPLY[@]}"'
    )
    program = unpacked() / "usr" / "bin" / name
    words = [str(program), *re.findall(r"=|[^\s=]+|(?<=\s)$", line)[1:]]
    file = unpacked() / "usr" / "share" / "bash-completion" / "completions" / name
    return must("bash", "-c", script, "bash", file, *words, env=PLAIN).split()


@case(timeout=180)
def completion_in_bash():
    assert {"--color", "--config", "--count"} == set(tab("ringhold --co"))
    assert tab("ringhold --color a") == ["auto", "always"] and tab("ringhold --color=n") == ["never"]
    assert tab("ringhold --color=") == ["auto", "always", "never"]
    assert {"set", "setex", "setnx"} <= set(tab("ringhold set"))
    assert tab("ringhold --addr localhost:9443 --json SET k v N") == ["NX"]
    assert tab("ringhold -n 3 --timeout=5s cluster pla") == ["plan"]
    assert tab("ringhold -p 1 impo") == ["import"] and tab("ringhold backup dir --fol") == ["--follow"]
    assert tab(f"ringhold restore {unpacked()}/et") == [str(unpacked() / "etc")]
    assert tab("ringhold-dataserver --eviction volatile-t") == ["volatile-ttl"]
    assert str(unpacked() / "etc" / "ringhold" / "proxy.toml") in tab(f"ringhold-proxy --config {unpacked()}/etc/ringhold/")


@case(timeout=180)
def nothing_names_what_is_not_installed():
    tree = unpacked()
    texts = [path for folder in ("etc", "usr/lib/systemd", "usr/share/man") for path in (tree / folder).rglob("*.*") if path.parent.name != "certs"]
    texts += [control(package) / script for package in PACKAGES for script in ("postinst", "prerm", "postrm") if (control(package) / script).exists()]
    for path in texts:
        text = (gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()).decode().replace("\\", "")
        for word in ("cluster/up", "build/"):
            assert word not in text, f"{path} names {word}"
        for named in set(re.findall(r"(?<![\w.}])/(?:usr|etc)/[\w./@%-]*ringhold[\w./@%-]*\w", text)):
            # Certificates are made later, and so are the units and settings of further instances, and the proxy's hidden files.
            if not re.search(r"/certs/\w+\.|/systemd/system/|NAME|%i|/\.servers\.json\.", named):
                assert (tree / named[1:]).exists(), f"{path} names {named}"
    # The pages refer to each other by links that work.
    readme = tree / "usr" / "share" / "doc" / "ringhold" / "README.md"
    for link in set(re.findall(r"\]\(([\w./-]+)", readme.read_text())):
        assert (readme.parent / link).exists(), f"README.md links to {link}"


@case(slow=True)
def scripts_of_the_packages():
    if not shutil.which("shellcheck"):
        raise Skip("needs shellcheck")
    scripts = [ROOT / "scripts" / "package", ROOT / "packaging" / "make-certs", *sorted((ROOT / "packaging" / "debian").iterdir())]
    must("shellcheck", "--exclude=SC1091,SC2154", *scripts)
    assert run([ROOT / "scripts" / "package", "--nosuch"]).returncode == 2
    assert run([ROOT / "scripts" / "package", "--only", "rpm"]).returncode == 2
    assert "--build" in must(ROOT / "scripts" / "package", "--help")
    nothing = run([ROOT / "scripts" / "package", "--build", workspace.new_folder("empty")])
    assert nothing.returncode == 1 and "no build tree" in nothing.stderr, nothing


@case(timeout=180)
def backups_are_checked_without_a_server():
    """ringhold-check-backup says what ringhold-dataserver --check-backup says."""
    check = unpacked() / "usr" / "bin" / "ringhold-check-backup"
    backup = workspace.new_folder("backup") / "backup.rh"
    with standalone("--backup", backup) as server, server.redis() as client:
        client.mset({f"key:{number}": "value" for number in range(100)})
        client.save()
        assert must(check, backup) == must(workspace.DATASERVER, "--check-backup", backup)
        damaged = backup.with_name("damaged.rh")
        damaged.write_bytes(backup.read_bytes()[:-20])
    refused = run([check, damaged])
    assert refused.returncode == 1 and str(damaged) in refused.stderr, refused
    assert run([check]).returncode == 2 and run([check, "--nosuch", backup]).returncode == 2


@case()
def mistakes_in_the_command_for_three_machines():
    mistakes = [(["a:9444"], "leave out the port"), (["a", "A"], "twice"), ([], "name the machines"), (["--shard=a/b"], "letters")]
    mistakes += [(["--balancer", "lb:9443", "a"], "leave out the port"), (["--balancer", "lb", "--shard", "b"], "does not go with")]
    for words, says in mistakes:
        result = run([ROOT / "packaging" / "setup", *words])
        assert result.returncode == 2 and says in result.stderr, result


def root_without_services():
    """A system with the files of the packages, in which systemctl does nothing."""
    root = essential_root("openssl")
    for package in ("ringhold-server", "ringhold-tools"):
        must("dpkg-deb", "--extract", made()[package], root)
    (root / "usr" / "bin" / "systemctl").symlink_to("true")
    return root


@case(timeout=180)
def setup_keeps_keys_private():
    """On the first machine and on one that joins, whatever root's umask is."""
    root = root_without_services()
    script = """useradd --system --user-group ringhold; groupadd --system ringhold-client; cp -a /etc/ringhold /unused
        umask 0; export OPENSSL_CONF=/dev/null
        ringhold-setup --self one one two; ringhold-setup --bundle >/bundle.tar
        mv /etc/ringhold /first; mv /unused /etc/ringhold
        ringhold-setup --self two --from /bundle.tar one two; mv /etc/ringhold /second
        find /first /second /bundle.tar ! -type l -printf '%p %m %u:%g\\n'"""
    result = run_inside(root, script, 120)
    assert result.returncode == 0, result
    modes = dict(re.findall(r"^/(\S+) (.*)", result.stdout, re.MULTILINE))
    assert not [name for name, mode in modes.items() if int(mode.split()[0], 8) & 0o022], modes
    assert {name: mode for name, mode in modes.items() if name.endswith((".key", ".p12", ".tar"))} == {
        **dict.fromkeys(("bundle.tar", "first/certs/ca.key", "first/certs/admin.key"), "600 root:root"),
        **dict.fromkeys(("first/certs/server.key", "second/certs/server.key"), "600 ringhold:ringhold"),
        **dict.fromkeys(("first/certs/client.key", "first/certs/client.p12", "second/certs/client.key"), "640 root:ringhold-client"),
    }, modes


# `on N WORDS` runs a command as the machine 10.0.0.N, whose /etc/ringhold is kept in /machineN. A bundle stands in for ssh.
MACHINES = """useradd --system --user-group ringhold; groupadd --system ringhold-client; export OPENSSL_CONF=/dev/null
    for n in 1 2 3 4; do cp -a /etc/ringhold /machine$n; done; rm -r /etc/ringhold
    on() { mv /machine$1 /etc/ringhold; "${@:2}" || exit; mv /etc/ringhold /machine$1; }
    first() { on 1 "$@" --self 10.0.0.1; on 1 ringhold-setup --bundle >/bundle.tar; }
    other() { on "$@" --self 10.0.0.$1 --from /bundle.tar; }
"""


def setup_command(page):
    return re.search(r"^ringhold-setup .*", (ROOT / "docs" / page).read_text(), re.MULTILINE)[0]


@case(timeout=180)
def setup_prepares_a_load_balancer_and_a_new_machine():
    """With the commands of production.md and replace-a-server.md. The second machine had joined before there was a load balancer."""
    root, three, replaced = root_without_services(), setup_command("production.md"), setup_command("replace-a-server.md")
    balancer = re.search(r"--balancer (\S+)", three)[1]
    before = three.replace(f"--balancer {balancer}", "")
    steps = [f"first {before}", f"other 2 {before}", f"first {three}", f"other 2 {three}", f"other 3 {three}"]
    steps += ["sed -i s/10.0.0.3:/10.0.0.4:/ /machine1/servers.json", f"first {replaced}", f"other 4 {replaced}", f"other 2 {before}"]
    result = run_inside(root, MACHINES + "\n".join(steps), 120)
    assert result.returncode == 0, result
    for number in range(1, 5):
        folder = root / f"machine{number}"
        names = run(["openssl", "x509", "-in", folder / "certs" / "server.crt", "-noout", "-ext", "subjectAltName"]).stdout
        assert f"DNS:{balancer}" in names and f"Address:10.0.0.{number}" in names, names
        settings = (folder / "proxy.toml").read_text().splitlines()
        for line in (f'advertise = "{balancer}:9443"', 'health-addr = "0.0.0.0:9441"', 'stop-delay = "10s"'):
            assert settings.count(line) == 1, settings
        assert f'advertise = "10.0.0.{number}:9444"' in (folder / "dataserver-a.toml").read_text()


# --- Installed by apt, and run by systemd ---

SERVICES = "ringhold-proxy ringhold-dataserver@a ringhold-dataserver@b"
KEYS = 100


@case(timeout=900, full_only=True)
def from_install_to_purge_on_a_fresh_system():
    """The commands of docs/install.md, as they stand there."""
    packages = made()
    system = FreshSystem()
    first, later = system.root / "srv" / "first", system.root / "srv" / "later"
    first.mkdir()
    for package in ("ringhold-server", "ringhold-tools"):
        shutil.copy(packages[package], first)
    # As if from a later commit.
    must(*MAKE_DEBS, "--out", later, env={"SOURCE_DATE_EPOCH": str(int(time.time()) + 1)})
    system.download_dependencies(*first.iterdir())
    system.root.joinpath("etc/apt/apt.conf.d/90yes").write_text('APT::Get::Assume-Yes "true";\n')
    with system.booted():
        an_unused_installation_leaves_nothing(system)
        certificates_may_be_older_than_the_user_of_the_servers(system)
        one_machine(system)
        one_process_and_back(system)
        another_shard_with_its_data_elsewhere(system)
        the_continuous_backup_undoes_a_flushall(system)
        system.shell(f"systemctl restart {SERVICES}")
        all_keys_are_there(system)
    with system.booted():
        all_keys_are_there(system)
        an_upgrade_keeps_the_settings(system)
        remove_keeps_the_settings(system)
        purge_keeps_keys_and_certificates(system)


@case(timeout=900, full_only=True, variants={"new": False, "from_one": True})
def three_machines(has_run_alone):
    """The commands of docs/install.md, on three hosts that have a network of their own."""
    first, second, third = (system_with_ssh().copy() for _ in range(3))
    with first.booted("h1"), second.booted("h2"), third.booted("h3"):
        for system in (first, third) if has_run_alone else ():
            system.shell("cd /srv\n" + documented("One machine"))
            eventually(lambda: system.shell("ringhold SET greeting hello"), "one machine serves", 20, 0.2)
        command = documented("Three machines").strip()
        assert "Run the command there first" in second.attempt(command).stderr
        first.shell(command)
        second.shell(command)
        if has_run_alone:
            assert "--set-aside" in third.attempt(command).stderr and third.shell("ringhold GET greeting") == "hello"
        third.shell(command + " --set-aside" * has_run_alone)
        eventually(lambda: third.shell("ringhold status --check") and "3 of 3 servers up" in third.shell("ringhold status"), "all is well", 30, 0.5)
        third.shell(f"seq {KEYS} | sed 's/.*/SET key:& &/' | ringhold" + ("" if has_run_alone else "; ringhold SET greeting hello"))
        for system in (second, first, third):
            system.shell(documented("More shards", 1))
        for system in (first, second, third):
            eventually(lambda: system.shell("""grep -q '"b"' /etc/ringhold/servers.json && ringhold status --check"""), "each file has b", 30, 0.5)
            processes = system.shell(f"systemctl show --value --property=MainPID {SERVICES}")
            system.shell(command)
            assert system.shell(f"systemctl show --value --property=MainPID {SERVICES}") == processes, "repeated, it restarts nothing"
            all_keys_are_there(system)
        assert "may be stopped" in first.shell("cd /etc/ringhold; ringhold --cert certs/admin.crt --key certs/admin.key cluster drain 10.0.0.1")
        first.shell(f"systemctl stop {SERVICES}")
        all_keys_are_there(second)


@functools.cache
def system_with_ssh():
    """With the packages, and root's ssh from each to each. All downloads come before the network is left."""
    system = FreshSystem("openssh-server")
    files = [Path(shutil.copy(made()[package], system.root / "srv")) for package in ("ringhold-server", "ringhold-tools")]
    system.download_dependencies(*files)
    with system.booted():
        system.shell("apt install --yes /srv/ringhold-*.deb; mkdir -p ~/.ssh; cd ~/.ssh; ssh-keygen -q -N '' -t ed25519 -f id_ed25519")
        system.shell("""cd ~/.ssh; cp id_ed25519.pub authorized_keys; echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts""")
    own_network(("h1", "h2", "h3"), lambda name: f"10.0.0.{name[1:]}")
    return system


def documented(heading, number=0):
    """A block of shell commands below this heading of docs/install.md."""
    below = (ROOT / "docs" / "install.md").read_text().partition(f"# {heading}\n")[2]
    return re.findall(r"^```sh\n(.*?)^```", below, re.MULTILINE | re.DOTALL)[number]


def our_files(system):
    """Without the keys, the packages themselves, and the pages that man has cached."""
    others = "-path '/srv/*' -o -path '/var/lib/ringhold/*/*' -o -path '/var/lib/ringhold-backup/*' -o -path /var/cache/man"
    return set(system.shell(rf"find / -xdev \( {others} \) -prune -o -path '*ringhold*' -print").split())


def all_keys_are_there(system):
    eventually(lambda: system.shell("ringhold DBSIZE") == str(KEYS + 1), "all shards have their keys", 30, 0.2)
    assert system.shell("ringhold GET greeting") == "hello"


def an_unused_installation_leaves_nothing(system):
    assert "ringhold-make-certs" in system.shell("apt install /srv/first/ringhold-*.deb")
    said = system.shell("apt purge ringhold-server") + system.shell("apt purge ringhold-tools")
    assert "kept" not in said and not our_files(system), (said, our_files(system))


def certificates_may_be_older_than_the_user_of_the_servers(system):
    system.shell("deluser --quiet ringhold; apt install /srv/first/ringhold-tools_*.deb; ringhold-make-certs")
    system.shell("apt install /srv/first/ringhold-server_*.deb; runuser -u ringhold -- test -r /etc/ringhold/certs/server.key")
    system.shell("apt purge ringhold-server ringhold-tools; rm -r /etc/ringhold; deluser --quiet ringhold; delgroup --quiet ringhold-client")


def one_machine(system):
    system.shell("cd /srv/first\n" + documented("One machine"))
    assert system.shell("ringhold SET greeting hello") == "OK" and system.shell("ringhold GET greeting") == "hello"
    system.shell(f"seq {KEYS} | sed 's/.*/SET key:& &/' | ringhold")
    for unit in ("ringhold-proxy", "ringhold-dataserver@a"):
        status = system.shell(f"cat /proc/$(systemctl show --value --property=MainPID {unit})/status")
        assert "NoNewPrivs:\t1" in status and "Seccomp:\t2" in status and "Uid:\t0" not in status, status
        assert "ready addr=" in system.shell(f"journalctl --sync; journalctl --unit {unit}")
    for name in PROGRAMS:
        page = system.attempt(f"man --warnings {name}")
        assert "--help" in page.stdout and not page.stderr, page
    system.shell("useradd joe")
    assert "adduser joe ringhold-client" in system.attempt("runuser -u joe ringhold GET greeting").stderr
    assert "as root" in system.attempt("runuser -u joe ringhold-make-certs").stderr
    assert system.shell("adduser --quiet joe ringhold-client; runuser -u joe ringhold GET greeting") == "hello"


def one_process_and_back(system):
    system.shell(documented("One process"))
    all_keys_are_there(system)
    assert system.attempt("systemctl is-active ringhold-proxy ringhold-dataserver@a").returncode != 0
    system.shell("cd /etc/ringhold; ringhold --cert certs/admin.crt --key certs/admin.key cluster apply servers.json")
    assert "take the place of ringhold-single" in system.shell("ringhold-setup --self 127.0.0.1 127.0.0.1")
    all_keys_are_there(system)


def another_shard_with_its_data_elsewhere(system):
    system.shell(documented("More shards"))
    system.shell(documented("Data on another disk"))
    assert system.shell("ls /srv/ringhold/b/data/raft") and '"b"' in system.shell("cat /etc/ringhold/servers.json")
    all_keys_are_there(system)


def the_continuous_backup_undoes_a_flushall(system):
    assert system.attempt("systemctl is-enabled ringhold-backup").stdout.strip() == "disabled"
    assert "use sudo" in system.attempt("runuser -u joe ringhold backup /tmp/archive").stderr
    system.shell(documented("Continuous backup"))
    eventually(lambda: re.search(r"the continuous backup is [\w ]+ behind$", system.shell("ringhold status"), re.MULTILINE), "the archive follows", 60, 0.5)
    assert "ringhold" in system.shell("cat /proc/$(systemctl show --value --property=MainPID ringhold-backup)/comm")
    system.shell("ringhold FLUSHALL")
    restore = "ringhold restore /var/lib/ringhold-backup --to before-flush --replace"
    eventually(lambda: system.attempt(restore).returncode == 0, "the archive has the flush", 60, 2)
    all_keys_are_there(system)


def an_upgrade_keeps_the_settings(system):
    system.shell("""echo 'max-memory = "1gb"' >>/etc/ringhold/dataserver-a.toml""")
    settings = "cd /etc/ringhold; stat -c '%n %U:%G %a' . *.* certs/*; md5sum *.* certs/*.*"
    processes = f"systemctl show --value --property=MainPID {SERVICES}"
    later_version = system.shell("dpkg-deb --field /srv/later/ringhold-server_*.deb Version")
    before, old = system.shell(settings), set(system.shell(processes).split())
    system.shell("apt install /srv/later/ringhold-*.deb")
    assert system.shell("dpkg-query --show --showformat='${Version}' ringhold-server") == later_version
    new = set(system.shell(processes).split())
    assert len(new) == 3 and not new & {"0", *old}, (old, new)
    assert system.shell(settings) == before
    all_keys_are_there(system)


def remove_keeps_the_settings(system):
    system.shell("apt remove ringhold-server ringhold-tools")
    assert "ringhold" not in system.attempt("cat /proc/[0-9]*/comm").stdout
    assert not [path for path in our_files(system) if path.startswith("/usr/")]
    system.shell(f"apt install /srv/later/ringhold-*.deb; grep '^max-memory' /etc/ringhold/dataserver-a.toml; systemctl start {SERVICES}")
    all_keys_are_there(system)


def purge_keeps_keys_and_certificates(system):
    certificates = system.shell("ls /etc/ringhold/certs/*.*").split()
    said = system.shell("apt purge ringhold-server ringhold-tools")
    assert "kept /var/lib/ringhold" in said and "kept /etc/ringhold/certs" in said, said
    drop_in = "/etc/systemd/system/ringhold-dataserver@b.service.d"
    added = {"/etc/ringhold", "/etc/ringhold/dataserver-b.toml", drop_in, f"{drop_in}/override.conf"}
    data = {"/var/lib/ringhold", "/var/lib/ringhold/a", "/var/lib/ringhold/b", "/var/lib/ringhold-backup"}
    assert our_files(system) == {"/etc/ringhold/certs", *certificates, *added, *data}, our_files(system)
    system.shell(f"apt install /srv/later/ringhold-*.deb; systemctl start {SERVICES}")
    all_keys_are_there(system)
