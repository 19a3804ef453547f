"""What administrators do stands in the log of the process that they did it at; values and secrets do not."""

import re

from harness import workspace
from harness.case import case
from harness.cluster import Cluster, standalone
from harness.resp import encode
from harness.wait import eventually


def lines_of(node):
    """From "audit: " on, with PORT for the client's."""
    return [re.sub(r":\d+$", ":PORT", line) for line in re.findall(r"audit: (.*)", node.log())]


def expect(node, *lines):
    def missing():
        absent = set(lines) - set(lines_of(node))
        assert not absent, f"{absent} is not among {lines_of(node)}"
        return True

    eventually(missing, f"what was done stands in the log of {node.name}")


@case()
def of_a_cluster():
    with Cluster(2) as cluster:
        with cluster.proxy.connect("admin") as admin, cluster["a"].connect("admin") as direct, cluster.proxy.connect() as client:
            admin.command("CONFIG", "SET", "slowlog-max-len", "77")
            admin.command("FLUSHALL")
            admin.command("CLUSTER", "PAUSE")
            admin.command("CLUSTER", "RESUME")
            admin.command("SCRIPT", "FLUSH", "ASYNC")
            admin.command("GET", "key")
            admin.command("CONFIG", "GET", "*")
            direct.command("CONFIG", "SET", "maxmemory", "99mb")
            client.command("SHUTDOWN")
            client.command("FLUSHDB")
        who = "certificate 'ringhold-admin', role admin, from 127.0.0.1:PORT"
        other = "certificate 'ringhold-client', role client, from 127.0.0.1:PORT"
        here = ["CONFIG SET slowlog-max-len", "FLUSHALL", "CLUSTER PAUSE", "CLUSTER RESUME", "SCRIPT FLUSH ASYNC"]
        expected = [f"{what}; {who}" for what in here]
        expected += [f"refused SHUTDOWN, which needs the role admin; {other}", f"FLUSHDB; {other}"]
        expect(cluster.proxy, *expected)
        assert set(lines_of(cluster.proxy)) == set(expected), lines_of(cluster.proxy)
        expect(cluster["a"], f"CONFIG SET maxmemory; {who}")
        assert "99mb" not in cluster["a"].log() and not lines_of(cluster["b"])


@case()
def in_a_loop():
    with standalone() as node:
        with node.connect("admin") as admin:
            # A period of the log may end even within a pipeline, so wait until one has just begun.
            for _ in range(50):
                admin.command("FLUSHDB")
            eventually(lambda: "more FLUSHDB were left out" in node.log(), "the end of a period", 20)
            admin.send(encode("CLIENT", "KILL", "ID", "123456") * 50)
            assert [admin.reply() for _ in range(50)] == [0] * 50
            admin.command("SLOWLOG", "RESET")
        eventually(lambda: "40 more CLIENT KILL were left out" in lines_of(node), "the number of the others", 20)
        assert sum(line.startswith("CLIENT KILL ID 123456") for line in lines_of(node)) == 10
        assert any(line.startswith("SLOWLOG RESET") for line in lines_of(node))


@case()
def by_password():
    users = workspace.new_folder("users") / "passwords"
    users.write_text("backup:admin:hunter2\n")
    users.chmod(0o600)
    with standalone("--client-auth", "optional", "--password-file", users) as node:
        with node.connect(None) as client:
            client.command("AUTH", "backup", "hunter2")
            client.command("CONFIG", "SET", "maxmemory", "98mb")
        expect(node, "CONFIG SET maxmemory; no certificate, user 'backup', role admin, from 127.0.0.1:PORT")
        assert "hunter2" not in node.log()
