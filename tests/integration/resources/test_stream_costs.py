"""Commands on streams beside many pending entries, in instructions: the same on a busy machine."""

from harness import instructions
from harness.case import SANITIZED, Skip, case, note
from harness.cluster import dataserver

PENDING = 20_000
# Command → the most instructions for each pending entry. Those that must pass over all of them take one step for each.
COMMANDS = {
    "XADD s ACKED MAXLEN 10 * f v": 400,
    "XTRIM s MINID 99999 ACKED": 400,
    "XPENDING s g0 IDLE 99999999 - + 10": 500,
    "XPENDING s g0 IDLE 99999999 - + 10 worker": 500,
    "XAUTOCLAIM s g1 other 99999999 0 COUNT 2000": 600,
    "XDELEX s ACKED IDS 2 5-1 19000-1": 20,
    "XDELEX s DELREF IDS 2 6-1 19001-1": 20,
    "XACKDEL s g0 ACKED IDS 2 7-1 19002-1": 20,
    "XADD s DELREF MAXLEN ~ 10 LIMIT 1 * f v": 20,
    "XAUTOCLAIM s g1 other 99999999 10000-0 COUNT 1": 20,
}


@case(timeout=240)
def many_pending_entries():
    if not instructions.VALGRIND or SANITIZED:
        raise Skip("needs valgrind, and a build without sanitizers")
    server = dataserver("alone", shard=False)
    counted = instructions.Counted(server)
    server.start()
    with server.redis(socket_timeout=120) as client:
        with client.pipeline(transaction=False) as pipe:
            for number in range(1, PENDING + 1):
                pipe.xadd("s", {"f": "v"}, id=f"{number}-1")
            pipe.execute()
        for group in ("g0", "g1", "g2"):
            client.xgroup_create("s", group, 0)
            client.xreadgroup(group, "worker", {"s": ">"})
    costs = {}
    with server.connect(timeout=120) as connection:
        for command in COMMANDS:
            counted.begin()
            reply = connection.command(*command.split())
            costs[command] = counted.end() // PENDING
            assert not isinstance(reply, Exception), (command, reply)
        assert connection.command("XLEN", "s") == PENDING + 2 - 3, "only DELREF has removed entries"
    server.stop()
    note(str(costs))
    assert not {command: cost for command, cost in costs.items() if cost > COMMANDS[command]}, costs
