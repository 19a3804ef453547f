"""A fresh Debian in a folder, made by debootstrap, and its systemd booted in a container that has no way out."""

import contextlib
import copy
import os
import platform
import re
import shutil
import signal
import subprocess
from pathlib import Path

from harness import workspace
from harness.case import Skip
from harness.cgroups import joining, own_control_groups
from harness.processes import run
from harness.wait import eventually

# What this machine has to tell apt so that it reaches its packages, the new system's apt must be told, too.
APT_SETTINGS = ("Acquire::Check-", "Acquire::http", "Acquire::https", "Acquire::Retries")
CLEAN_ENVIRONMENT = ("env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "LANG=C.UTF-8", "DEBIAN_FRONTEND=noninteractive")


def mirror():
    """Where this machine has Debian's packages from. A mirror has every release."""
    targets = run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"])
    return targets.stdout.split()[:1] if targets.returncode == 0 else []


def bootstrap(suite, root, packages=()):
    """The smallest system of that release, with these packages added."""
    include = [f"--include={','.join(packages)}"] if packages else []
    result = run(["debootstrap", "--variant=minbase", *include, suite, root, *mirror()], 600)
    assert result.returncode == 0, f"debootstrap: {result.stdout[-2000:]}{result.stderr}"
    settings = run(["apt-config", "dump"]).stdout.splitlines()
    lines = [line for line in settings if line.startswith(APT_SETTINGS)]
    (root / "etc/apt/apt.conf.d/80host").write_text("\n".join([*lines, ""]))
    # Debian's installer or a container engine would write this file.
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n::1 localhost\n")


def lend_micromamba(root):
    """Gives the system in `root` this machine's micromamba, with the certificates and settings by which it reaches conda-forge."""
    program = shutil.which("micromamba")
    if not program:
        raise Skip("needs micromamba, to install GCC and CMake from conda-forge")
    shutil.copy(program, root / "bin")
    for path in map(Path, ("/etc/conda", "/usr/local/share/ca-certificates")):
        if path.exists():
            shutil.copytree(path, root / path.relative_to("/"), dirs_exist_ok=True)


def essential_packages(*others):
    """Those that every Debian has and these, with the installed ones that they depend on."""
    listed = run(["dpkg-query", "--show", "--showformat=${Architecture};${Package};${Essential};${Pre-Depends}, ${Depends}\n"]).stdout
    native = ("all", run(["dpkg", "--print-architecture"]).stdout.strip())
    rows = [row for line in listed.splitlines() if (row := line.split(";"))[0] in native]
    installed = {name: (architecture, re.findall(r"(?:^|, )([\w.+-]+)", depends)) for architecture, name, _, depends in rows}
    packages = [name for _, name, essential, _ in rows if essential == "yes"] + list(others)
    for name in packages:
        packages += [needed for needed in installed[name][1] if needed in installed and needed not in packages]
    return [f"{name}:{installed[name][0]}" for name in packages]


def essential_root(*others):
    """A system with less than bootstrap() gives, copied from this machine's packages: that takes a second, and no network."""
    probe = run(["unshare", "--mount-proc", "--pid", "--fork", "true"])
    if probe.returncode != 0 or not shutil.which("dpkg-query"):
        raise Skip(f"needs a Debian of its own (as root): {probe.stderr.strip() or 'this is another system'}")
    root = workspace.new_folder("debian") / "root"
    for folder in ("dev", "proc", "sys", "etc", "tmp", "var/tmp"):
        (root / folder).mkdir(parents=True)
        (root / folder).chmod(0o1777 if folder.endswith("tmp") else 0o755)
    listed = run(["dpkg-query", "--listfiles", *essential_packages("mawk", "passwd", "libstdc++6", *others)]).stdout.splitlines()
    paths = (Path(line) for line in listed if re.match(r"/(?!usr/share/|.*/(perl|gconv))", line))
    files = {path.parent.resolve().relative_to("/") / path.name for path in paths if path.is_symlink() or path.is_file()}
    copied = run(["cp", "--parents", "--no-dereference", "--preserve=mode", "--target-directory", root, *files], 120, cwd="/")
    assert copied.returncode == 0, copied.stderr
    # The packages' scripts would make these.
    assert run(["ldconfig", "-r", root]).returncode == 0
    (root / "usr/bin/awk").symlink_to("mawk")
    (root / "etc/passwd").write_text("root:*:0:0::/:/bin/sh\n")
    (root / "etc/group").write_text("root:*:0:\n")
    return root


def require_root_on_debian(*programs):
    if os.geteuid() != 0 or platform.freedesktop_os_release()["ID"] != "debian":
        raise Skip("needs root on Debian")
    missing = [name for name in programs if not shutil.which(name)]
    if missing:
        raise Skip(f"{' '.join(missing)} not installed (tests/run all installs them, as root)")


def run_inside(root, script, timeout):
    """Runs lines of bash in a system that is not booted, on this machine's network. Its mounts and processes end with the script."""
    mounts = 'mount --bind "$0" "$0" && mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && mount --rbind /sys "$0/sys"'
    # The folder becomes the root of the mount namespace, as in a container. After a plain chroot, user namespaces do not work.
    enter = 'cd "$0" && mount --move . / && exec chroot . "$@"'
    command = ["unshare", "--mount", "--pid", "--kill-child", "sh", "-c", f"{mounts} && {enter}", root]
    # The last word keeps bash as process 1, which collects the servers that tests leave to it.
    return run([*command, *CLEAN_ENVIRONMENT, "HOME=/root", "bash", "-e", "-c", f"{script}\ntrue"], timeout)


class FreshSystem:
    """A new installation of this machine's release of Debian, with systemd and man. Its / is the folder `root`."""

    def __init__(self, *packages):
        require_root_on_debian("debootstrap", "systemd-nspawn")
        self.root = workspace.new_folder("debian") / "root"
        self.init = None
        bootstrap(platform.freedesktop_os_release()["VERSION_CODENAME"], self.root, ("systemd", "man-db", *packages))

    def copy(self):
        """Precondition: it is not booted."""
        other = copy.copy(self)
        other.root = workspace.new_folder("debian") / "root"
        assert run(["cp", "--archive", self.root, other.root], 120).returncode == 0
        return other

    def download_dependencies(self, *files):
        """Into apt's cache, because the booted system has no network. `files` are packages below `root`."""
        inside = [f"/{file.relative_to(self.root)}" for file in files]
        for words in (["update"], ["install", "--yes", "--download-only", *inside]):
            result = run(["chroot", self.root, *CLEAN_ENVIRONMENT, "apt-get", *words], 300)
            assert result.returncode == 0, f"apt-get {words[0]}: {result.stdout[-2000:]}{result.stderr}"

    @contextlib.contextmanager
    def booted(self, host=None):
        """Shut down in order at the end. Its mounts are in its own namespace, and go with it. `host`: one of own_network()."""
        console = self.root.with_name("console.log")
        command = ["systemd-nspawn", "--boot", "--directory", self.root, "--machine", self.root.parent.name.replace("_", "0")]
        command += [f"--network-namespace-path=/run/netns/{host}" if host else "--private-network"]
        command += ["--register=no", "--keep-unit", "--link-journal=no", "--console=read-only"]
        with own_control_groups("name=systemd", "") as groups, open(console, "wb") as log:
            process = subprocess.Popen([*joining(groups.values()), *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            try:
                eventually(lambda: process.poll() is not None or self._is_up(process), "systemd has booted", 120, 0.1)
                if process.poll() is not None:
                    raise Skip(f"systemd-nspawn does not boot here: {console.read_text(errors='replace')[-300:]}")
                yield
            finally:
                process.send_signal(signal.SIGTERM)
                try:
                    process.wait(120)
                except subprocess.TimeoutExpired:
                    process.kill()
                    process.wait(10)

    def _is_up(self, process):
        self.init = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()[0]
        # Until systemd-nspawn has changed its child's root, a command would run on the host.
        if not os.path.samefile(f"/proc/{self.init}/root", self.root):
            return False
        return self.attempt("systemctl is-system-running").stdout.strip() in ("running", "degraded")

    def attempt(self, script):
        """Runs lines of bash as root in the booted system, up to the first that fails."""
        return run(["nsenter", "--all", "--target", self.init, *CLEAN_ENVIRONMENT, "bash", "-e", "-o", "pipefail", "-c", script], 180)

    def shell(self, script):
        """Like `attempt`, but all lines must succeed. Returns their output."""
        result = self.attempt(script)
        if result.returncode != 0:
            journal = self.attempt("journalctl --no-pager --lines=30").stdout
            raise AssertionError(f"{script}: {result.stdout[-2000:]}{result.stderr[-2000:]}\n--- end of the journal:\n{journal}")
        return result.stdout.strip()
