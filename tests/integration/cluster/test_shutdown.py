"""SIGTERM under load: whatever was received is answered, and then the connections end."""

import contextlib
import signal
import socket
import threading
import time

from harness import workspace
from harness.case import case, expect_limit, note
from harness.cluster import Cluster, keys_of, standalone
from harness.resp import ReplyError, encode


class Incrementer(threading.Thread):
    """Sends batches of INCR, and counts the replies until the server ends the connection."""

    def __init__(self, node, key, batch=50):
        super().__init__(daemon=True)
        self.connection = node.connect(timeout=15)
        self.batch = encode("INCR", key) * batch
        self.size = batch
        self.acknowledged = 0
        self.problem = None

    def run(self):
        try:
            while True:
                self.connection.send(self.batch)
                for _ in range(self.size):
                    reply = self.connection.reply()
                    if isinstance(reply, ReplyError):
                        self.problem = f"error reply: {reply}"
                        return
                    self.acknowledged += 1
                    if reply != self.acknowledged:
                        self.problem = f"reply {reply} at {self.acknowledged}"
                        return
        except (EOFError, OSError):
            return  # the end that was to come
        finally:
            self.connection.close()


@case(timeout=90)
def proxy_answers_what_it_took():
    """Each INCR that took effect was acknowledged: the counters equal the replies."""
    with Cluster(2) as cluster:
        clients = [Incrementer(cluster.proxy, f"counter:{number}") for number in range(8)]
        for client in clients:
            client.start()
        time.sleep(0.5)
        cluster.proxy.stop()
        for client in clients:
            client.join(15)
            assert not client.is_alive() and client.problem is None, client.problem
        cluster.proxy.start()
        with cluster.proxy.redis() as reader:
            for number, client in enumerate(clients):
                counted = int(reader.get(f"counter:{number}"))
                assert counted == client.acknowledged, f"{counted} took effect, {client.acknowledged} were acknowledged"
                assert counted > 0
        note(f"{sum(client.acknowledged for client in clients)} commands, none lost")


@case(timeout=60)
def dataserver_answers_what_it_took():
    """A batch of one write, of which the first reply has come, was received whole."""
    with standalone() as server:
        connections = [server.connect(timeout=15) for _ in range(10)]
        for connection in connections:
            connection.send(encode("INCR", "n") * 200)
        first = [connection.reply() for connection in connections]
        assert all(isinstance(reply, int) for reply in first)
        server.stop()
        for connection in connections:
            for _ in range(199):
                assert isinstance(connection.reply(), int)
            assert connection.closed_within(5)
            connection.close()


@case(timeout=60)
def proxy_waits_for_a_slow_shard():
    """What is in flight to a shard that hesitates is still answered."""
    with Cluster(2) as cluster:
        owners = cluster.owners()
        slow, fast = keys_of(owners, "b", 1)[0], keys_of(owners, "a", 1)[0]
        with cluster.proxy.connect(timeout=15) as connection:
            assert connection.command("SET", slow, "1") == "OK"
            cluster["b"].pause()
            connection.send(encode("INCR", slow) + encode("SET", fast, "x") + encode("INCR", slow))
            time.sleep(0.2)
            stopper = threading.Thread(target=cluster.proxy.stop)
            stopper.start()
            time.sleep(0.3)
            cluster["b"].resume()
            assert [connection.reply() for _ in range(3)] == [2, "OK", 3]
            stopper.join(15)
            assert not stopper.is_alive()


@case(timeout=60)
def a_client_that_always_has_more():
    """What it sends after the stop has begun is not executed: or else the stop would never come to its end."""
    with standalone() as server, server.connect("admin", timeout=15) as connection:
        command = encode("DEBUG", "SLEEP", "0.05")
        connection.send(command * 10)
        assert connection.reply() == "OK"
        server.signal(signal.SIGTERM)
        replies = 1
        with contextlib.suppress(EOFError, OSError):
            while connection.reply() == "OK":
                replies += 1
                connection.send(command)
        assert 10 <= replies < 40, f"{replies} replies"
        assert server.wait_end() == 0


@case()
def systemd_is_told():
    """Type=notify: when a server is ready, and that its end may take longer than usual."""
    path = workspace.new_folder("notify") / "socket"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(path))
        manager.settimeout(10)
        with standalone(env={"NOTIFY_SOCKET": str(path)}) as server:
            assert manager.recv(1000).startswith(b"EXTEND_TIMEOUT_USEC=") and manager.recv(1000) == b"READY=1"
            server.signal(signal.SIGTERM)
            assert manager.recv(1000) == b"STOPPING=1" and manager.recv(1000) == b"EXTEND_TIMEOUT_USEC=15000000"
            assert server.wait_end() == 0


@case(timeout=60)
def asked_more_than_once():
    """Several may ask a server to end: its work is cut short by a second Ctrl-C alone."""
    for again, status, replies in ((signal.SIGTERM, 0, 10), (signal.SIGINT, 1, 0)):
        with standalone() as server, server.connect("admin", timeout=15) as connection:
            connection.send(encode("DEBUG", "SLEEP", "0.1") * 10)
            assert connection.reply() == "OK"
            server.signal(signal.SIGTERM)
            time.sleep(0.3)
            server.signal(again)
            if replies:
                assert [connection.reply() for _ in range(replies - 1)] == ["OK"] * (replies - 1)
            assert server.wait_end() == status


@case(timeout=60)
def shutdown_command():
    with standalone() as server:
        with server.redis("admin") as admin:
            try:
                admin.execute_command("SHUTDOWN", "NOSAVE")
            except Exception:  # noqa: BLE001: the connection ends without a reply, as with Redis
                pass
        assert server.wait_end() == 0


@case(timeout=60)
def idle_clients_do_not_hold_it_up():
    with standalone() as server:
        connections = [server.connect() for _ in range(50)]
        half_open = [server.connect(timeout=5) for _ in range(5)]
        for connection in half_open:
            connection.send(b"*2\r\n$3\r\nGET\r\n$100\r\nhalf")
        started = time.monotonic()
        server.stop()
        expect_limit(time.monotonic() - started < 8)
        for connection in connections + half_open:
            assert connection.closed_within(2)
            connection.close()
