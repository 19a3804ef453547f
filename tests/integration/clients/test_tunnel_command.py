"""`ringhold tunnel -- COMMAND` runs a program that knows only REDIS_URL."""

import contextlib
import re
import socket
import sys
import urllib.parse

from harness import certs as certificates
from harness import npm, workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.processes import Server, run
from harness.resp import Connection, encode
from harness.terminal import Terminal
from harness.users import add_tenant, define, logged_in, says
from harness.wait import eventually

PYTHON = "import os, redis, signal, sys, time\nclient = redis.from_url(os.environ['REDIS_URL'])\n"
NODE = """
const url = process.env.REDIS_URL;
(async () => {
  await new (require('ioredis'))(url).incr('n');
  await (await require('redis').createClient({url}).connect()).incr('n');
  for (const RESP of [2, 3]) {
    const client = await require('redis').createClient({url, RESP}).connect();
    await client.reset();
    await client.incr('n');
  }
  process.exit(0);
})();
"""


def tunnel(node, *flags):
    return [workspace.CLIENT, "-p", node.port, *node.certs.client_flags(), *flags, "tunnel", "--"]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def url_of_program(node, *flags):
    """The REDIS_URL of a program that waits, and is killed at the end."""
    client, *words = tunnel(node, *flags)
    program = Server("program", client, [*words, "sh", "-c", 'echo "$REDIS_URL"; exec sleep 60'], workspace.new_folder("program")).start(wait=False)
    url = urllib.parse.urlsplit(eventually(lambda: program.output_path.read_text().strip(), "the program runs"))
    yield url
    program.kill()
    eventually(lambda: not is_listening(url.port), "the tunnel ends with its program")
    assert all(line.startswith("ringhold: ") for line in program.log().splitlines()), program.log()


@case(timeout=240)
def stock_clients_need_only_the_url():
    environment = {"NODE_PATH": str(npm.modules(workspace.ROOT / "tests" / "integration" / "clients" / "node"))}
    python = PYTHON + "client.incr('n'); value = os.urandom(5 << 20); assert client.echo(value) == value"
    shell = 'redis-cli -u "$REDIS_URL" INCR n && redis-cli -3 -u "$REDIS_URL" INCR n'
    with Cluster(1) as cluster:
        add_tenant(cluster.proxy, "shop", "databases=0,1")
        for flags, login in ((["-n", 1], {}), (["-u", "rediss://shop:secret@/1"], {"username": "shop", "password": "secret"})):
            for program in ([sys.executable, "-c", python], ["sh", "-c", shell], ["node", "-e", NODE]):
                done = run([*tunnel(cluster.proxy, *flags), *program], env=environment)
                assert done.returncode == 0 and "ringhold" not in done.stderr, done
            assert int(cluster.proxy.redis(db=1, **login).get("n")) == 7


@case()
def the_password_keeps_others_out():
    with standalone() as server, url_of_program(server) as url, url_of_program(server) as other, Connection(url.port, plain=True) as program:
        assert says(program.command("AUTH", other.password), "WRONGPASS") and says(program.command("INCR", "n"), "NOAUTH")
        assert program.command("HELLO", 3, "AUTH", url.username, url.password)[b"proto"] == 3
        program.send(encode("INCR", "n") + encode("RESET") + encode("AUTH", url.password) + encode("INCR", "n"))
        assert [program.reply() for _ in range(4)] == [1, "RESET", "OK", 2]


@case(slow=True)
def only_a_connection_without_the_password_times_out():
    with standalone() as server, url_of_program(server) as url, Connection(url.port, plain=True) as program, Connection(url.port, plain=True) as silent:
        assert program.command("AUTH", url.password) == "OK"
        assert silent.closed_within(20)
        assert program.command("PING") == "PONG"


@case()
def the_writes_of_a_tenant_stay_in_the_tenant():
    with Cluster(1) as cluster:
        add_tenant(cluster.proxy, "shop")
        with url_of_program(cluster.proxy, "--user", "shop", "-a", "secret") as url:
            login, write = encode("AUTH", url.password), encode("INCR", "n")
            with Connection(url.port, plain=True) as program:
                program.send((login + write + encode("RESET")) * 2 + write)
                assert [program.reply() for _ in range(6)] == ["OK", 1, "RESET", "OK", 2, "RESET"] and says(program.reply(), "NOAUTH")
            define(cluster.proxy, "shop resetpass >changed")
            with Connection(url.port, plain=True) as program:
                program.send(login + write)
                assert says(program.reply(), "WRONGPASS") and program.closed_within(5)
        assert cluster.proxy.redis().dbsize() == 0


@case()
def a_failed_login_after_reset_runs_nothing_as_another_user():
    with Cluster(1) as cluster:
        add_tenant(cluster.proxy, "shop")
        with url_of_program(cluster.proxy, "--user", "shop", "-a", "secret") as url, Connection(url.port, plain=True) as program:
            assert program.command("AUTH", url.password) == "OK"
            program.send(encode("RESET") + encode("HELLO", 4, "AUTH", "default", url.password) + encode("ACL", "WHOAMI"))
            assert program.reply() == "RESET" and says(program.reply(), "NOPROTO")
            assert program.reply() == b"shop"
            define(cluster.proxy, "shop resetpass >changed")
            program.send(encode("RESET") + encode("AUTH", url.password) + encode("INCR", "n"))
            assert program.reply() == "RESET" and says(program.reply(), "WRONGPASS") and program.closed_within(5)
        assert cluster.proxy.redis().dbsize() == 0


@case()
def no_reply_is_skipped_at_a_reset():
    value = b"v" * 300_000
    with standalone() as server:
        define(server, "joe on >secret ~* &* +@all")
        with url_of_program(server, "--user", "joe", "-a", "secret") as url, Connection(url.port, plain=True) as program:
            login = encode("AUTH", url.password)
            again = encode("RESET") + login
            program.send(login + encode("SET", "k", value) + encode("GET", "k") * 30 + encode("MULTI") + again + encode("CLIENT", "REPLY", "OFF") + again)
            assert [program.reply() for _ in range(37)] == ["OK", "OK", *[value] * 30, "OK", "RESET", "OK", "RESET", "OK"]
            # The server gives up the pop without a reply, so the program would take the next reply for it.
            program.send(encode("BLPOP", "jobs", 0) + again + encode("DEL", "k"))
            assert program.closed_within(5) and server.redis().exists("k")


@case(variants={"default_on": "default on", "default_off": "default off"})
def the_lines_of_tenant_add_work_as_printed(default):
    with Cluster(1, certs=certificates.make_certs(workspace.new_folder("certs"), "--user", "shop")) as cluster:
        define(cluster.proxy, default)
        environment = {"RINGHOLD_CERTS": str(cluster.certs.folder)}
        added = run([workspace.CLIENT, "-p", cluster.proxy.port, "tenant", "add", "shop"], env=environment).stdout
        direct, tunnelled = re.findall(r"^  (.+)$", added, re.MULTILINE)
        password = re.search(r"^password +(\w+)", added, re.MULTILINE)[1]
        assert "admin." not in added and "client." not in added and password not in direct + tunnelled
        environment.update({name: password for name in ("REDISCLI_AUTH", "RINGHOLD_PASSWORD") if name in added})
        assert run(["sh", "-c", direct + " INCR n"], env=environment).stdout == "1\n"
        assert run(["sh", "-c", tunnelled.replace("COMMAND", "sh -c 'env -u REDISCLI_AUTH redis-cli -u $REDIS_URL INCR n'")], env=environment).stdout == "2\n"
        with logged_in(cluster.proxy, "shop", password) as shop:
            assert shop.command("GET", "n") == b"2"


@case()
def the_program_runs_as_it_would_alone():
    state = 'grep -E "^Sig(Ign|Blk)" /proc/self/status; ulimit -n; ls /proc/self/fd; echo "$@"; cat; exit 42'
    with standalone() as server:
        for program in (["sh", "-c", state, "sh", "--help", "-p", "--", ""], ["sh", "-c", "kill -TERM $$"], [sys.executable, "-c", "import os; os.wait()"]):
            alone, done = (run([*before, *program], input="typed") for before in ([], tunnel(server)))
            assert (done.returncode, done.stdout, done.stderr) == (alone.returncode, alone.stdout, alone.stderr)
        define(server, "joe on >swordfish +@all")
        variables = run([*tunnel(server, "--user", "joe"), "printenv", "REDIS_URL", "RINGHOLD_PASSWORD"], env={"RINGHOLD_PASSWORD": "swordfish"}).stdout
        assert variables.startswith("redis://") and "swordfish" not in variables


@case()
def the_tunnel_outlives_ctrl_c():
    script = PYTHON + "signal.signal(signal.SIGINT, lambda *_: sys.exit(client.incrby('n', 7)))\nprint('got', input('name? '))\ntime.sleep(30)"
    with standalone() as server, Terminal([*tunnel(server), sys.executable, "-c", script]) as terminal:
        terminal.shows("name?")
        terminal.type("ann\r")
        terminal.shows("got ann")
        terminal.type("\x03")
        assert terminal.wait() == 7


@case()
def the_last_commands_of_a_program_are_delivered():
    script = r'login=${REDIS_URL%@*}; printf "AUTH %s\r\nSET k v\r\n" "${login##*:}" | cat >"/dev/tcp/127.0.0.1/${REDIS_URL##*:}"'
    with standalone() as server:
        assert run([*tunnel(server), "bash", "-c", script]).returncode == 0
        eventually(lambda: server.redis().exists("k"), "the write has arrived")


@case()
def a_mistake_starts_no_program():
    with standalone() as server:
        for status, told, words in ((127, "cannot start", "-- ./missing"), (126, "cannot start", "-- /"), (2, "COMMAND", "--"),
                                    (2, "COMMAND", "--socket s -- echo"), (1, "SELECT 99", "-n 99 -- echo"), (1, "WRONGPASS", "--user joe -a x -- echo")):
            done = server.ringhold("tunnel", *words.split())
            assert (done.returncode, done.stdout) == (status, "") and told in done.stderr, done
        assert "the role client" in server.ringhold("tunnel", "--", "echo", who="admin").stderr
        define(server, "default off")
        assert "give --user" in server.ringhold("tunnel", "--", "echo").stderr


# `unshare` makes its command the first process of a container. A shell with a further command stays as that process, like an init.
CONTAINER = ["unshare", "--map-root-user", "--pid", "--fork", "--kill-child"]
CONTAINERS = {"first_process": CONTAINER, "below_an_init": [*CONTAINER, "--mount", "sh", "-c", 'mount -t tmpfs none /run; "$@"; exit $?', "sh"]}
LAST_WRITE = r"""
import os, socket, urllib.parse
url = urllib.parse.urlsplit(os.environ["REDIS_URL"])
socket.create_connection((url.hostname, url.port)).sendall(f"AUTH {url.password}\r\nINCR n\r\n".encode())
os._exit(3)
"""


@case(variants=CONTAINERS)
def a_container_ends_after_the_last_commands(container):
    with standalone() as server:
        for _ in range(5):
            assert run([*container, *tunnel(server), sys.executable, "-c", LAST_WRITE]).returncode == 3
        eventually(lambda: int(server.redis().get("n") or 0) == 5, "all writes have arrived", 3)


@case()
def the_first_process_passes_on_signals_and_the_exit_status():
    with standalone() as server:
        def outcome(*program):
            done = run([*CONTAINER, *tunnel(server), *program], 10)
            return done.returncode, done.stdout

        assert outcome("sh", "-c", 'trap "echo stopped; exit 5" TERM; kill -TERM 1; sleep 8 & wait') == (5, "stopped\n")
        assert outcome("sh", "-c", "kill -KILL $$") == (137, "")
        assert outcome(sys.executable, "-c", "import os\ntry: os.wait()\nexcept ChildProcessError: print('none')") == (0, "none\n")
        assert outcome("no-such-program")[0] == 127
        state = ["grep", "-E", "^Sig(Ign|Blk)", "/proc/self/status"]
        assert outcome(*state) == (0, run([*CONTAINER, *state]).stdout)
