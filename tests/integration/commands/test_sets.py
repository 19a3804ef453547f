"""Sets that are stored or popped lose no member and repeat none, whatever their size and form."""

from harness.case import case
from harness.cluster import standalone


@case()
def a_stored_union_has_every_member():
    with standalone() as server, server.redis() as client:
        members = set()
        # Long members make a table at every size. The order in which it is filled depends on the size's divisors.
        for count in (*range(1, 40), 210, 1024, 2310):
            for number in range(len(members), count):
                members.add(f"{number:070}")
            client.sadd("all", *members)
            client.sadd("some", min(members), max(members))
            assert client.sunionstore("union", "all", "some") == count and client.smembers("union") == members, count


@case()
def a_cache_pops_each_member_once():
    with standalone() as server, server.redis() as client:
        for prefix in ("", "m"):
            members = [f"{prefix}{number}" for number in range(60)]
            client.sadd("set", *members)
            popped = [member for _ in range(10) for member in (client.spop("set"), *client.spop("set", 5))]
            assert sorted(popped) == sorted(members) and popped != members and not client.exists("set"), popped
