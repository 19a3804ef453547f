"""A full server evicts its idle keys, in whichever database or slot they are."""

from harness import workspace
from harness.case import case
from harness.cluster import standalone
from harness.keyspace import ask, send
from harness.wait import eventually

SESSIONS = 4000
PAGE = "p" * 1000
# Whether the server is durable, the databases of the sessions and of the pages, and the prefix of the sessions.
LAYOUTS = {
    "two_databases": (False, 1, 2, "session:"),
    "one_tag": (False, 0, 0, "{session}:"),
    "durable": (True, 1, 2, "session:"),
}


def durable_flags():
    return ("--data-dir", workspace.new_folder("data"), "--eviction", "lru")


def write_pages(server, prefix, count, database):
    names = [f"{prefix}:{number}" for number in range(count)]
    for first in range(0, count, 1000):
        assert set(send(server, *(("SET", name, PAGE) for name in names[first : first + 1000]), database=database)) == {"OK"}
    return names


@case(variants=LAYOUTS)
def sessions_in_use_outlast_idle_pages(layout):
    is_durable, of_sessions, of_pages, prefix = layout
    with standalone("--max-memory", "8mb", *(durable_flags() if is_durable else ())) as server:
        eventually(lambda: ask(server, "DEL", "nothing") == 0, "the server takes writes")
        sessions = [f"{prefix}{number}" for number in range(SESSIONS)]
        send(server, *(("SET", name, "s" * 200) for name in sessions), database=of_sessions)
        idle = write_pages(server, "idle", 5000, of_pages)
        assert set(send(server, *(("STRLEN", name) for name in sessions), database=of_sessions)) == {200}
        write_pages(server, "new", 3500, of_pages)
        if is_durable:  # It commits its last evictions after it has answered the writes.
            eventually(lambda: server.redis().info()["used_memory"] <= 8 << 20, "the server is within its bound")
        assert 1000 < ask(server, "EXISTS", *idle, database=of_pages) < 4000
        assert SESSIONS - ask(server, "EXISTS", *sessions, database=of_sessions) <= 10


@case()
def a_durable_shard_evicts_from_many_databases_at_once():
    """The oldest keys are spread over all databases, and a lower bound takes them from each."""
    databases = range(1, 16)
    with standalone("--max-memory", "8mb", *durable_flags()) as server:
        eventually(lambda: ask(server, "DEL", "nothing") == 0, "the server takes writes")
        for prefix in ("idle", "new"):
            for database in databases:
                write_pages(server, prefix, 100, database)
        bound = server.redis().info()["used_memory"] * 2 // 3
        assert server.redis("admin").config_set("maxmemory", bound)
        eventually(lambda: server.redis().info()["used_memory"] <= bound, "the server is within its new bound")
        kept = [len(ask(server, "KEYS", "new:*", database=database)) for database in databases]
        assert min(kept) >= 98, kept
