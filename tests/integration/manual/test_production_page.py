"""docs/production.md, followed in order: no step may break a later one. And the first example of docs/users.md."""

import contextlib
import os
import re
import shlex

import yaml
from harness import certs as certificates
from harness import npm, workspace
from harness.case import case
from harness.processes import Server, run
from harness.replicas import ReplicatedCluster
from harness.users import logged_in, says
from harness.wait import eventually

DOCS = workspace.ROOT / "docs"


class FirstMachine:
    """A folder that stands for /etc/ringhold, and a shell with the packages' commands."""

    def __init__(self):
        self.folder, self.mounts = workspace.new_folder("etc"), workspace.new_folder("mnt")
        (self.mounts / "safe").mkdir()
        (self.folder / "certs").mkdir()
        self.certs = certificates.make_certs(self.folder / "certs")
        self.aliases = ""
        self.env = {"PATH": f"{workspace.BIN}:{os.environ['PATH']}", "XDG_CONFIG_HOME": "/nonexistent", "no_proxy": "*"}

    def script(self, block, cluster):
        own = {
            "/etc/ringhold": self.folder,
            "/mnt": self.mounts,
            "ringhold-make-certs": f"{workspace.ROOT}/certs/make-certs --dir certs",
            "127.0.0.1:9443": f"127.0.0.1:{cluster.proxy.port}",
            "/usr/bin/ringhold": workspace.CLIENT,
            "10.0.0.2": cluster.address("a2"),
        }
        block = re.sub("|".join(map(re.escape, own)), lambda found: str(own[found[0]]), block)
        self.aliases += "".join(re.findall(r"^alias .*\n", block, re.MULTILINE))
        return f"set -e; shopt -s expand_aliases; cd {self.folder}; export RINGHOLD_ADDR=127.0.0.1:{cluster.proxy.port}\n{self.aliases}{block}"

    def must_run(self, script):
        done = run(["bash", "-c", script], 60, env=self.env)
        assert done.returncode == 0, done
        return done.stdout


@case(timeout=90)
def the_steps_work_in_order():
    installation, *blocks = re.findall(r"```sh\n(.*?)```", (DOCS / "production.md").read_text(), re.DOTALL)
    assert "ringhold-setup" in installation, "test_debian_packages.py runs that command"
    machine = FirstMachine()
    with ReplicatedCluster(flags=("--max-memory", "100mb"), certs=machine.certs) as cluster, contextlib.ExitStack() as running:
        assert cluster.proxy.redis().set("shop:first", "kept")
        said = ""
        for block in blocks:
            script = machine.script(block, cluster)
            if "--follow" in block:
                command = ["-c", "alias exec='exec '\n" + script.replace("\nringhold", "\nexec ringhold")]
                backup = Server("backup", "/bin/bash", command, workspace.new_folder("backup"), machine.env).start(wait=False)
                running.callback(backup.stop)
                backup.wait_log("following", timeout=30)
            elif "status --check" in block:
                eventually(lambda script=script: machine.must_run(script) is not None, block, 20, 0.3)
            elif "drain" in block:
                machine.must_run(script)
                cluster["a2"].stop()
                with logged_in(cluster.proxy, "shop") as shop:
                    assert shop.command("SET", "shop:first", "changed", "GET") == b"kept"
                cluster["a2"].start()
            else:
                said += machine.must_run(script)
        assert "ringhold_build_info" in said and not (machine.folder / "certs" / "ca.key").exists() and backup.alive()
        with cluster.proxy.connect() as nobody, cluster.proxy.connect("monitor") as monitor:
            assert says(nobody.command("FLUSHALL"), "NOAUTH") and says(monitor.command("GET", "shop:first"), "NOPERM")
        # Prometheus also asks the data servers, and containers keep checking their health.
        health_check = yaml.safe_load((workspace.ROOT / "docker-compose.yml").read_text())["x-server"]["healthcheck"]["test"][2:]
        for node in (cluster.proxy, *cluster.servers.values()):
            assert "ringhold_build_info" in node.ringhold("METRICS", who="monitor").stdout
            assert node.ringhold(*health_check).returncode == 0


@case(timeout=60)
def the_user_of_step_five_can_run_the_worker_of_rq():
    """With the commands that the worker sends when it starts and waits."""
    with ReplicatedCluster(1, 2) as cluster:
        for words in re.findall(r"ACL SETUSER (?:shop|default) .*", (DOCS / "production.md").read_text()):
            assert cluster.proxy.ringhold(*shlex.split(words), who="admin").stdout == "OK\n"
        commands = ("CLIENT SETNAME worker", "CLIENT LIST", "INFO server", "HSET rq:worker:1 state idle", "BLPOP rq:queue:mail 0.01", "SUBSCRIBE rq:pubsub")
        with logged_in(cluster.proxy, "shop") as shop:
            assert says(shop.command("FLUSHALL"), "NOPERM")
            assert not [command for command in commands if says(shop.command(*command.split()), "NOPERM")]


QUEUE = """
const { Queue, QueueEvents, Worker } = require('bullmq');
const { connection, main } = require(process.env.COMMON);
const options = { connection: { ...connection, username: 'shop', password: 'secret' }, prefix: 'shop' };
main(async () => {
  const events = new QueueEvents('{mails}', { ...options, lastEventId: '0' });
  new Worker('{mails}', async (job) => `sent to ${job.data.to}`, options);
  const job = await new Queue('{mails}', options).add('mail', { to: 'ann' });
  return job.waitUntilFinished(events, 20000);
});
"""


@case(timeout=240)
def the_first_user_of_the_manual_can_run_bullmq():
    folder = workspace.APPLICATIONS
    environment = {"NODE_PATH": str(npm.modules(folder)), "COMMON": str(folder / "common.cjs")}
    program = workspace.new_folder("queue") / "queue.cjs"
    program.write_text(QUEUE)
    with ReplicatedCluster(1, 2) as cluster:
        for words in re.findall(r"ACL SETUSER (?:shop|default) .*", (DOCS / "users.md").read_text())[:2]:
            assert cluster.proxy.ringhold(*shlex.split(words), who="admin").stdout == "OK\n"
        certs = cluster.certs
        done = run(["node", program, f"127.0.0.1:{cluster.proxy.port}", certs.ca, certs.cert("client"), certs.key("client")], 40, env=environment)
        assert (done.stdout, done.stderr) == ('"sent to ann"\n', ""), done
