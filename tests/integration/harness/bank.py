"""A bank whose tellers move money in transactions and functions, and note when: so a copy of any moment can be audited."""

import bisect
import random
import threading
from dataclasses import dataclass, field

from harness.keyspace import pipelined, select, send
from harness.replicas import SLOWER
from harness.resp import ReplyError, encode
from harness.transfer import now_ms
from harness.wait import eventually

ACCOUNTS = 4
LIBRARY = """#!lua name=bank
redis.register_function('move', function(keys, args)
  redis.call('DECRBY', keys[1], args[1])
  redis.call('INCRBY', keys[2], args[1])
  return redis.call('RPUSH', keys[3], args[2])
end)"""
# An archiver's acknowledgement may set a log's time this far ahead of the clock.
AHEAD_MS = 1
# A leader reads its clock once for each turn of its loop, and a request may come in during that turn.
TURN_MS = 500 * SLOWER


@dataclass
class Branch:
    """Its keys share a slot. The journal has a line for each move, and the accounts must agree with it."""

    database: int
    name: str
    sent: list = field(default_factory=list)  # when, for each attempt
    acknowledged: list = field(default_factory=list)  # (when, length of the journal)

    def __post_init__(self):
        self.accounts = [f"{{{self.name}}}:{number}" for number in range(ACCOUNTS)]
        self.journal = f"{{{self.name}}}:journal"

    def read(self, connection):
        """The journal, once the accounts have been found to agree with it."""
        select(connection, self.database)
        balances, journal = pipelined(connection, [("MGET", *self.accounts), ("LRANGE", self.journal, 0, -1)])
        expected = [0] * ACCOUNTS
        for _, payer, payee, amount in (map(int, line.split()) for line in journal):
            expected[payer] -= amount
            expected[payee] += amount
        assert [int(balance or 0) for balance in balances] == expected, f"{self.name} has {balances}, and its journal says {expected}"
        return journal

    def bounds(self, moment):
        """The least and the most moves of a true copy of that moment."""
        known = bisect.bisect_left(self.acknowledged, (moment - AHEAD_MS, 0))
        return self.acknowledged[known - 1][1] if known else 0, bisect.bisect_right(self.sent, moment + TURN_MS)


class Bank:
    """`with Bank(node) as bank:` errors are allowed; what they leave open may have happened or not."""

    def __init__(self, node, databases=(0, 0, 3), branches=6):
        self.node = node
        self.tellers = [[Branch(database, f"branch {teller}.{i}") for i in range(branches)] for teller, database in enumerate(databases)]
        self.branches = [branch for branches in self.tellers for branch in branches]
        self.final = {}
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=self._work, args=(branches,), daemon=True) for branches in self.tellers]

    def __enter__(self):
        for branches in self.tellers:
            send(self.node, ("FUNCTION", "LOAD", "REPLACE", LIBRARY), database=branches[0].database)
        for thread in self._threads:
            thread.start()
        self.flows()
        return self

    def __exit__(self, kind, *_):
        self._stopping.set()
        for thread in self._threads:
            thread.join(70)
            assert kind or not thread.is_alive(), "a teller hangs"
        if kind is None:
            self.final = self._journals(self.node)

    def flows(self, moves=5):
        """Until each branch has made so many more moves."""
        before = [len(branch.acknowledged) for branch in self.branches]
        eventually(lambda: all(len(b.acknowledged) >= n + moves for b, n in zip(self.branches, before)), "all branches work", 30 * SLOWER)

    def audit(self, copy, earliest, latest=None):
        """After the tellers have stopped: each branch of `copy` is as it was at a moment between these. Returns the number of moves."""
        journals = self._journals(copy)
        for branch in self.branches:
            journal = journals[branch.name]
            least, most = branch.bounds(earliest)[0], branch.bounds(latest or earliest)[1]
            assert least <= len(journal) <= most, f"{branch.name} has {len(journal)} moves as of {earliest}, not {least} to {most}"
            assert journal == self.final[branch.name][: len(journal)], f"{branch.name} has a history that never was"
        return sum(map(len, journals.values()))

    def _journals(self, node):
        journals = {}
        for branches in self.tellers:
            with node.connect(timeout=60) as connection:
                journals.update({branch.name: branch.read(connection) for branch in branches})
        return journals

    def _work(self, branches):
        chosen = random.Random(branches[0].name)
        with self.node.connect(timeout=60) as connection:
            select(connection, branches[0].database)
            # The pause leaves the processors of a small machine to the servers.
            while not self._stopping.wait(0.003):
                self._move(connection, chosen.choice(branches), chosen)

    @staticmethod
    def _move(connection, branch, chosen):
        (payer, payee), amount = chosen.sample(range(ACCOUNTS), 2), chosen.randrange(1, 1000)
        line = f"{len(branch.sent)} {payer} {payee} {amount}"
        paying, paid = branch.accounts[payer], branch.accounts[payee]
        commands = [("FCALL", "move", 3, paying, paid, branch.journal, amount, line)]
        if amount % 2:
            commands = [("MULTI",), ("DECRBY", paying, amount), ("INCRBY", paid, amount), ("RPUSH", branch.journal, line), ("EXEC",)]
        branch.sent.append(now_ms())
        connection.send(b"".join(encode(*words) for words in commands))
        reply = [connection.reply() for _ in commands][-1]
        if not isinstance(reply, ReplyError):
            branch.acknowledged.append((now_ms(), reply[-1] if isinstance(reply, list) else reply))
