"""The rows and systems whose figures the manual quotes (--manual). A page that quotes another one needs a line here."""

from dataclasses import dataclass

from systems import Chain, RingholdOnTwoCores, RingholdWithTheirTls

VALKEY = ("valkey",)
REDIS = ("redis",)
BOTH = (*VALKEY, *REDIS)


@dataclass(frozen=True)
class Quoted:
    rows: str  # patterns, as for --rows
    peers: tuple = ()
    once: bool = False  # one round, because it is slow or hardly varies
    short: bool = False  # half of the requests; only for CPU time, from which handshakes are subtracted


QUOTED = (
    # docs/comparison.md, its chart, and README.md
    Quoted("direct.[gs]et.*.v64", ("floor", *BOTH), short=True),
    Quoted("direct.mget.d1.v64,many.*.d64.v64,types.*", VALKEY, short=True),
    Quoted("proxied.get.*.v64", (Chain.name,), short=True),
    Quoted("cluster.*", BOTH, short=True),
    Quoted("replicated.*", REDIS, short=True),
    Quoted("paced.*", REDIS),
    Quoted("slow.*"),
    Quoted("mixed.*,programs.*", REDIS),  # docs/scaling.md, too
    Quoted("clients.*", VALKEY),
    Quoted("memory.*,idle.direct", (*BOTH, "memcached"), once=True),
    Quoted("idle.proxied", (Chain.name,), once=True),
    Quoted("durable.set.d1", ("etcd",), once=True),
    Quoted("durable.set.d16", once=True),  # etcd's check has no depth, so its figure above serves both rows
    Quoted("leader.*.d16", ("ringhold-leader",), short=True),
    Quoted("backup.*", BOTH, once=True),
    Quoted("handshakes.*.direct", (RingholdWithTheirTls.name, *VALKEY)),
    Quoted("transfer.*", VALKEY, once=True),
    # docs/scaling.md
    Quoted("cores.get.d1.v64,cores.get.d16.v64", (RingholdOnTwoCores.name,)),
    Quoted("resize.*", VALKEY, once=True),
    # docs/databases.md and docs/scripts.md
    Quoted("applications.*", VALKEY),
    # docs/queues-and-messages.md
    Quoted("messages.xadd,messages.group,messages.publish*", VALKEY),
    Quoted("messages.waiting*,messages.wake"),
)
