"""A container engine of the tests' own: its data, its socket and its images are under a temporary folder, and it leaves the
machine's network rules alone."""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import stat
import subprocess
import time
from pathlib import Path

from harness import workspace
from harness.case import Skip
from harness.cgroups import hierarchies, own_control_groups
from harness.processes import run

PROGRAMS = ("dockerd", "docker", "docker-compose")


def require_engine():
    """Skips the case where no engine can be run."""
    if os.geteuid() != 0:
        raise Skip("no container engine: it needs root")
    missing = [name for name in PROGRAMS if not shutil.which(name)]
    if missing:
        raise Skip(f"no container engine: {' '.join(missing)} not installed (tests/run slow installs them, as root)")
    if "docker0" in dict(socket.if_nameindex()).values():
        raise Skip("another container engine is at work here; its network rules would hold up this one's")


class Engine:
    """`with Engine() as engine:` starts a dockerd; at the end, what is left of it and of its containers goes."""

    def __init__(self):
        self.folder = workspace.new_folder("engine")
        self.socket = f"unix://{self.folder}/docker.sock"
        self.process = None
        self.groups = contextlib.ExitStack()
        self.env = {
            "DOCKER_HOST": self.socket,
            # Neither the settings nor the credentials of whoever runs the tests.
            "DOCKER_CONFIG": str(self.folder / "config"),
            "DOCKER_CONTEXT": "",
        }

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.end()
            raise
        return self

    def __exit__(self, *_):
        self.end()

    def start(self):
        # Containers reach each other over a bridge, and the host by docker's own relay, without a single rule of iptables.
        command = ["dockerd", "--storage-driver=overlay2", "--bridge=none", "--iptables=false", "--ip6tables=false"]
        command += ["--ip-forward=false", "--ip-masq=false", "--data-root", self.folder / "data"]
        command += ["--exec-root", self.folder / "exec", "--pidfile", self.folder / "pid", "--host", self.socket]
        # With a relative name, the containers stay within the limits of this process's control groups.
        [name] = {group.name for group in self.groups.enter_context(own_control_groups(*hierarchies())).values()}
        command += ["--exec-opt", "native.cgroupdriver=cgroupfs", "--cgroup-parent", name]
        # It shares neither settings nor containers with an engine of the machine, whose containerd it may find.
        (self.folder / "daemon.json").write_text("{}")
        command += ["--config-file", self.folder / "daemon.json", "--containerd-namespace", name, "--containerd-plugins-namespace", f"{name}-plugins"]
        with open(self.folder / "dockerd.log", "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        limit = time.monotonic() + 60
        while run(["docker", "info"], env=self.env).returncode != 0:
            if self.process.poll() is not None or time.monotonic() > limit:
                lines = (self.folder / "dockerd.log").read_text(errors="replace").splitlines()
                raise Skip(f"no container engine: dockerd does not start: {lines[-1] if lines else 'it says nothing'}")
            time.sleep(0.1)

    def end(self):
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(60)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait(10)
        for mount in self.mounts():
            subprocess.run(["umount", "--lazy", mount], check=False, capture_output=True, timeout=30)
        self.groups.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def mounts(self):
        """What is mounted below the folder, the innermost first."""
        paths = [line.split()[1] for line in Path("/proc/self/mounts").read_text().splitlines()]
        return sorted((path for path in paths if path.startswith(f"{self.folder}/")), reverse=True)

    def docker(self, *arguments, timeout=120):
        result = run(["docker", *arguments], timeout, env=self.env)
        assert result.returncode == 0, f"docker {' '.join(map(str, arguments))}: {result.stdout}{result.stderr}"
        return result.stdout

    def import_base(self, root, dockerfile):
        """Makes the system in `root` every image that this Dockerfile starts from, so that no registry is needed. Returns the first name.

        Skips the case unless a container of it starts, publishes a port, and is found by its name."""
        base, *others = re.findall(r"^ARG \w+=(.*)", dockerfile.read_text(), re.MULTILINE)
        archive = self.folder / "base.tar"
        subprocess.run(["tar", "-C", root, "--exclude=*.deb", "-cf", archive, "."], check=True, timeout=120)
        probe = ["--network=probe", "--name=probe", f"--publish=127.0.0.1:{workspace.free_port()}:9443"]
        try:
            self.docker("import", "-c", 'CMD ["bash"]', archive, base)
            for name in others:
                self.docker("tag", base, name)
            self.docker("network", "create", "probe")
            self.docker("run", "--rm", *probe, base, "getent", "ahostsv4", "probe")
            self.docker("network", "rm", "probe")
        except AssertionError as error:
            raise Skip(f"no container engine: {' '.join(str(error).split())}") from None
        return base


def clean_checkout(owner):
    """What a clone has, uncommitted changes included, as given to `owner`."""
    folder = workspace.new_folder("checkout") / "ringhold"
    names = subprocess.run(
        ["git", "-c", f"safe.directory={workspace.ROOT}", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
        cwd=workspace.ROOT,
        capture_output=True,
        check=True,
    ).stdout.decode()
    for name in filter(None, names.split("\0")):
        source = workspace.ROOT / name
        if source.is_file() and not source.is_symlink():
            target = folder / name
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, target)
    return give_to(owner, folder)


def give_to(owner, folder):
    """As if another user had made it, whose umask is as strict as can be."""
    for path in [folder, *folder.rglob("*")]:
        executable = path.is_dir() or path.stat().st_mode & stat.S_IXUSR
        path.chmod(0o700 if executable else 0o600)
        os.chown(path, owner, owner)
    return folder


class Composed:
    """The cluster of docker-compose.yml in a checkout; at the end `down -v`."""

    def __init__(self, engine, checkout):
        self.engine = engine
        self.checkout = checkout
        self.port = workspace.free_port(3)
        self.project = f"ringhold-test-{os.getpid()}"
        # The engine's own network has no way out, so the image is built on the host's.
        self.override = engine.folder / "build-network.yml"
        names = ("RINGHOLD_PORT", "RINGHOLD_PORT_2", "RINGHOLD_ONE_REDIS_PORT")
        ports = {name: str(port) for port, name in enumerate(names, self.port)}
        self.env = {**engine.env, **ports, "COMPOSE_PROJECT_NAME": self.project}

    def __enter__(self):
        services = self.compose("config", "--services").split()
        build = f"    build: {{context: {self.checkout}, network: host}}\n"
        self.override.write_text("services:\n" + "".join(f"  {name}:\n{build}" for name in services))
        return self

    def __exit__(self, kind, error, trace):
        with contextlib.ExitStack() as stack:
            if kind is not None:
                stack.enter_context(contextlib.suppress(Exception))  # the case's own failure is the one to tell
            self.compose("down", "-v", timeout=180)

    def compose(self, *arguments, timeout=120):
        files = ["-f", "docker-compose.yml"]
        if self.override.exists():
            files += ["-f", self.override]
        result = run(["docker-compose", *files, *arguments], timeout, env=self.env, cwd=self.checkout)
        assert result.returncode == 0, f"docker-compose {' '.join(arguments)}: {(result.stdout + result.stderr)[-4000:]}"
        return result.stdout

    def execute(self, service, script):
        """The output of a line of sh in that container. docker-compose would take longer to start than it runs."""
        return self.engine.docker("exec", self.containers()[service]["Id"], "sh", "-c", script)

    def containers(self):
        """Service → what the engine knows of its container."""
        label = "com.docker.compose"
        ids = self.engine.docker("ps", "--all", "--quiet", "--filter", f"label={label}.project={self.project}").split()
        if not ids:
            return {}
        known = json.loads(self.engine.docker("inspect", *ids))
        return {container["Config"]["Labels"][f"{label}.service"]: container for container in known}
