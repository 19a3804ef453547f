"""The backup file that a cache has by default, and --no-backup."""

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, dataserver
from harness.keyspace import ask, send
from harness.processes import run
from harness.resp import encode


def bare(name, folder, address=None, *flags, **options):
    server = dataserver(name, *flags, folder=folder, shard=False, **options)
    server.has_default_backup = True
    if address:
        server.command[server.command.index("--addr") + 1] = address
    return server


def backups_in(folder):
    return sorted(path.name for path in folder.glob("*.rh"))


@case(variants={"signal": False, "shutdown_save": True})
def a_bare_cache_keeps_its_keys(by_command):
    folder = workspace.new_folder("bare")
    server = bare("a", folder).start()
    send(server, ("SET", "key", "kept"))
    if by_command:
        with server.connect("admin") as admin:
            admin.send(encode("SHUTDOWN", "SAVE"))
            assert server.wait_end() == 0
    server.stop()
    assert backups_in(folder) == [f"cache-127.0.0.1-{server.port}.rh"]
    assert ask(server.start(), "GET", "key") == b"kept"


@case()
def caches_in_one_folder_have_their_own_files():
    folder, port = workspace.new_folder("bare"), workspace.free_port()
    servers = [bare("a", folder, port=port), bare("b", folder), bare("c", folder, "127.0.0.1:0")]
    for server in servers:
        send(server.start(), ("SET", "owner", server.name))
    # These have the same port as one of the others.
    for other in (bare("d", folder, f"127.0.0.2:{port}", "--advertise", "localhost:1"), bare("e", folder, "127.0.0.1:0", "--name", "e")):
        assert "does not exist yet" in other.start().log()
        other.stop()
    twin = run(servers[2].command, cwd=folder)
    assert twin.returncode == 1 and "give each server its own --backup" in twin.stderr, twin
    for server in servers:
        server.stop()
    for server in reversed(servers):
        assert ask(server.start(), "GET", "owner") == server.name.encode()


@case()
def the_state_directory_replaces_the_working_directory():
    state = workspace.new_folder("state")
    env, port = {"STATE_DIRECTORY": f"{state}:/nonexistent"}, workspace.free_port()
    first = bare("a", workspace.new_folder("here"), port=port, env=env).start()
    send(first, ("SET", "key", "kept"))
    first.stop()
    assert backups_in(state) and not backups_in(first.folder)
    assert ask(bare("a", workspace.new_folder("there"), port=port, env=env).start(), "GET", "key") == b"kept"


@case()
def a_cache_that_could_not_save_does_not_start():
    command = bare("a", workspace.new_folder("bare")).command
    result = run(command, cwd="/proc")  # not even root can create a file there
    assert result.returncode == 2 and "--backup FILE" in result.stderr and "--no-backup" in result.stderr, result
    assert run([*command, "--no-backup", "--backup", "a.rh"]).returncode == 2


@case()
def shutdown_save_is_refused_where_nothing_can_be_saved():
    with Cluster(1, dataserver_flags=("--no-backup",)) as cluster:
        send(cluster.proxy, ("SET", "key", "kept"))
        for node in (cluster["a"], cluster.proxy):
            with node.connect("admin") as admin:
                assert str(admin.command("SHUTDOWN", "SAVE")).startswith("ERR Errors trying to SHUTDOWN")
        assert send(cluster.proxy, ("APPEND", "key", "!")) == [5]
    assert not list(cluster.folder.glob("*.rh*"))
