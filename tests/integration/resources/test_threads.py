"""A proxy divides its budgets among its threads. It must work with one thread, with the default's maximum, and with the flag's."""

from harness.case import case
from harness.cluster import Cluster
from harness.wait import eventually

CLIENTS = 48
VALUE = b"x" * 1_000_000


def serve_clients_on_every_thread(threads):
    with Cluster(2, "--threads", threads, "--buffer-memory", "32mb", "--conns", "1") as cluster, cluster.proxy.connect() as writer:
        clients = [cluster.proxy.connect() for _ in range(CLIENTS)]
        for number, client in enumerate(clients):
            assert client.command("SET", f"large:{number}", VALUE) == "OK" and client.command("GETDEL", f"large:{number}") == VALUE
            client.command("HELLO", 3)
            assert client.command("CLIENT", "TRACKING", "ON") == "OK" and client.command("GET", "cached") is None
        assert len({client.command("CLIENT", "ID") for client in clients}) == CLIENTS
        assert writer.command("SET", "cached", "new") == "OK"
        for client in clients:
            assert list(client.reply()) == [b"invalidate", [b"cached"]]
            client.close()

        def is_alone():
            listed = writer.command("CLIENT", "LIST")
            assert listed.count(b"\n") == 1, listed
            return True

        eventually(is_alone, "all threads have closed their clients")


@case(variants={"1": 1, "16": 16})
def a_small_budget_serves_clients_on_every_thread(threads):
    serve_clients_on_every_thread(threads)


@case(alone=True)
def a_small_budget_serves_clients_on_the_most_threads():
    """All threads connect at once. On two slow cores, their handshakes need most of the 2 s that a handshake may take."""
    serve_clients_on_every_thread(64)
