"""Dockerfile, .dockerignore, docker-compose.yml and containers/: what can be seen without a container engine."""

import json
import os
import re
import stat

import yaml
from harness import workspace
from harness.case import case
from harness.processes import run

ROOT = workspace.ROOT
# Whatever else a file of docker-compose may say, 1.29 and v2 both know these.
TOP_LEVEL = {"services", "volumes"}
SERVERS = {f"dataserver{number}": "a" if number <= 3 else "b" for number in range(1, 7)}
MORE = {f"dataserver{number}": "c" for number in (7, 8, 9)}  # started on demand
SECOND_DOOR = "proxy-1"  # for applications that were written for one Redis
PROXIES = {"proxy-1": "${RINGHOLD_PORT:-9443}", "proxy-2": "${RINGHOLD_PORT_2:-9444}"}
ONE_BUILDER_ONLY = re.compile(r"--mount|<<|^# *syntax *=", re.MULTILINE)


def compose_file():
    return yaml.safe_load((ROOT / "docker-compose.yml").read_text())


def servers_of(name):
    servers = json.loads((ROOT / "containers" / name).read_text())["servers"]
    return {server["name"]: server["replicas"] for server in servers}


def dockerfile():
    return (ROOT / "Dockerfile").read_text()


@case()
def services():
    compose = compose_file()
    assert {key for key in compose if not key.startswith("x-")} == TOP_LEVEL
    assert set(compose["services"]) == {"certificates", "backup", *PROXIES, *SERVERS, *MORE}
    for name, service in compose["services"].items():
        assert (service["image"], service["pull_policy"]) == ("ringhold:latest", "never"), name
        assert service.get("build") == ("." if name == "certificates" else None), "builds of one tag at the same time can fail"
        assert service["read_only"] and service["cap_drop"] == ["ALL"] and not service.get("privileged"), name
        # The image's user, but for the one that hands out what belongs to different users, and reaches no network.
        assert service.get("user") == ("0:0" if name == "certificates" else None), name
        assert (service.get("network_mode") == "none") == (name == "certificates"), name


@case()
def only_the_proxies_are_published_and_only_here():
    for name, service in compose_file()["services"].items():
        expected = [f"127.0.0.1:{PROXIES[name]}:9443"] if name in PROXIES else None
        if name == SECOND_DOOR:
            expected.append("127.0.0.1:${RINGHOLD_ONE_REDIS_PORT:-6380}:6380")
        assert service.get("ports") == expected, name
        if name in PROXIES:
            assert f"--advertise 127.0.0.1:{PROXIES[name]}" in " ".join(service["command"]), name


@case()
def servers_start_in_order():
    services = compose_file()["services"]
    for name in (*SERVERS, *MORE):
        assert services[name].get("profiles") == (["shard-c"] if name in MORE else None), name
        assert services[name]["depends_on"] == {"certificates": {"condition": "service_completed_successfully"}}
    for name in PROXIES:
        assert services[name]["depends_on"] == list(SERVERS), "a data server that does not come up holds up no proxy"


@case()
def keys_stay_where_they_belong():
    services = compose_file()["services"]
    for name in (*PROXIES, *SERVERS, *MORE):
        mounts = dict(volume.split(":", 1) for volume in services[name]["volumes"])
        assert "./certs" not in mounts, f"{name} would see the CA's key"
        assert "admin-certs" not in mounts, f"{name} would see the key of the role admin"
        assert mounts["certs"].endswith(":ro"), mounts
    for name in PROXIES:
        mounts = [volume.split(":")[0] for volume in services[name]["volumes"]]
        assert "./containers" in mounts, "a file that is mounted by itself cannot be replaced"
    assert (ROOT / "containers").is_dir()


@case()
def the_backup_runs_on_demand_and_as_admin():
    compose = compose_file()
    backup = compose["services"]["backup"]
    assert backup["profiles"] == ["backup"] and backup["command"][:2] == ["ringhold", "backup"] and "--follow" in backup["command"]
    mounts = dict(volume.split(":")[:2] for volume in backup["volumes"])
    assert mounts["admin-certs"] == "/ringhold/certs" and set(mounts) < set(compose["volumes"]), mounts
    # A volume belongs to the image's user only if the image has its folder.
    folders = re.search(r"install -d -o ringhold .*", dockerfile()).group().split()
    assert {*mounts.values(), "/ringhold/admin-certs"} <= set(folders), folders


@case()
def servers_json_names_the_services():
    compose = compose_file()
    listed = servers_of("servers.example.json")
    assert {address: shard for shard, replicas in listed.items() for address in replicas} == {
        f"{name}:9443": shard for name, shard in SERVERS.items()
    }
    volumes = set()
    for name, shard in {**SERVERS, **MORE}.items():
        service = compose["services"][name]
        command = " ".join(service["command"])
        assert f"--name {shard} " in command and f"--advertise {name}:9443 " in command, command
        assert command.endswith(f"--memory-shared-by {len(SERVERS) + (len(MORE) if name in MORE else 0)}"), command
        volume, target = service["volumes"][1].split(":")
        assert "--data-dir data " in command and target == "/ringhold/data", name
        volumes.add(volume)
    assert len(volumes) == len(SERVERS) + len(MORE) and volumes < set(compose["volumes"]), "each has a volume of its own"


@case()
def certificates_cover_the_services():
    folder = workspace.new_folder("certs")
    assert run([ROOT / "certs" / "make-certs", "--dir", folder]).returncode == 0
    for name in (*PROXIES, *SERVERS, *MORE):
        checked = run(["openssl", "x509", "-in", folder / "server.crt", "-noout", "-checkhost", name]).stdout
        assert "does match" in checked, checked


@case()
def dockerfile_works_with_both_builders():
    assert not ONE_BUILDER_ONLY.search(dockerfile()), ONE_BUILDER_ONLY.search(dockerfile())
    stages = re.findall(r"^FROM (\S+)(?: AS (\w+))?$", dockerfile(), re.MULTILINE)
    assert stages == [("${MICROMAMBA}", "micromamba"), ("${BASE}", "build"), ("${BASE}", "")], stages
    assert "ARG BASE=debian:bookworm-slim\n" in dockerfile()
    final = dockerfile().split("FROM ${BASE}\n")[1]
    for line in ("USER ringhold", "STOPSIGNAL SIGTERM", "HEALTHCHECK ", "LABEL "):
        assert f"\n{line}" in "\n" + final, line


@case()
def the_tarball_makes_the_same_image():
    def settings(text):
        final = text.split("FROM ${BASE}\n")[1]
        return re.findall(r"^(?!RUN|COPY)[A-Z]+ .*|(?:org\.opencontainers|groupadd|useradd|install -d).*", final, re.MULTILINE)

    other = (ROOT / "packaging" / "tarball" / "Dockerfile").read_text()
    assert settings(other) == settings(dockerfile()) and not ONE_BUILDER_ONLY.search(other)


@case()
def one_list_of_packages():
    build, final = dockerfile().split("FROM ${BASE}\n")
    assert "apt-get" not in build and '"${RINGHOLD_BUILD_PACKAGES[@]}"' in build
    installed = re.search(r"--no-install-recommends (.*?) &&", final).group(1)
    assert installed == "openssl curl ca-certificates $(cat /usr/share/ringhold/packages)", installed


@case()
def the_build_is_sent_no_secrets():
    lines = [line for line in (ROOT / ".dockerignore").read_text().splitlines() if line and not line.startswith("#")]
    assert lines[0] == "*" and all(re.fullmatch(r"![\w./-]+", line) for line in lines[1:]), lines
    sent = [line[1:] for line in lines[1:]]

    def is_sent(path):
        return any(path == name or path.startswith(name + "/") for name in sent)

    for folder in re.findall(r"add_subdirectory\((\w+)\)", (ROOT / "CMakeLists.txt").read_text()):
        assert is_sent(f"{folder}/CMakeLists.txt") or folder == "tests", f".dockerignore keeps {folder} from the build"
    for path in ("certs/make-certs", "containers/prepare", "containers/make-secrets", "scripts/build.sh", "cmake/ringhold.cmake", "CMakePresets.json"):
        assert is_sent(path) and (ROOT / path).exists(), path
    for path in ("certs/ca.key", "certs/client.p12", "containers/servers.json", ".git/config", "build/bin", ".env", "tests/run"):
        assert not is_sent(path), path


class Prepared:
    """The folders that containers/prepare works on."""

    def __init__(self):
        self.certs, self.containers, self.node, self.admin = (workspace.new_folder(name) for name in ("host", "containers", "node", "admin"))
        (self.containers / "servers.example.json").write_text("example\n")

    def run(self):
        env = {
            "PATH": f"{ROOT / 'certs'}:{os.environ['PATH']}",
            "RINGHOLD_HOST_CERTS": str(self.certs),
            "RINGHOLD_HOST_CONTAINERS": str(self.containers),
            "RINGHOLD_NODE_CERTS": str(self.node),
            "RINGHOLD_ADMIN_CERTS": str(self.admin),
            "RINGHOLD_NODE_OWNER": f"{os.getuid()}:{os.getgid()}",
        }
        result = run([ROOT / "containers" / "prepare"], env=env)
        assert result.returncode == 0, result
        return {path.name: (path.stat().st_ino, path.read_bytes()) for path in self.node.iterdir()}


@case(slow=True)
def prepare_hands_the_servers_their_share():
    place = Prepared()
    first = place.run()
    assert set(first) == {"ca.crt", "server.crt", "server.key", "client.crt", "client.key"}
    assert all(content == (place.certs / name).read_bytes() for name, (_, content) in first.items())
    assert all(stat.S_IMODE((place.node / f"{who}.key").stat().st_mode) == 0o400 for who in ("server", "client"))
    modes = {path.name: stat.S_IMODE(path.stat().st_mode) for path in place.admin.iterdir()}
    assert modes == {"ca.crt": 0o444, "admin.crt": 0o444, "admin.key": 0o400}, modes
    assert (place.containers / "servers.json").read_text() == "example\n"
    assert stat.S_IMODE((place.containers / "servers.json").stat().st_mode) == 0o644

    (place.containers / "servers.json").write_text("edited\n")
    assert place.run() == first, "what has not changed is not replaced under running servers"
    assert (place.containers / "servers.json").read_text() == "edited\n"

    assert run([ROOT / "certs" / "make-certs", "--dir", place.certs, "--force"]).returncode == 0
    renewed = place.run()
    assert all(renewed[name][1] == (place.certs / name).read_bytes() for name in first)
    assert renewed["server.key"] != first["server.key"]
