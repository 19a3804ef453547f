"""Random scripts, sent with EVAL and its kin: what they return, how they fail, and what they read and write."""

import hashlib

import random_lua as lua
from random_strings import random_value

# Random picks, and replies in an order that is each one's own. Some scripts sort what they get: see SORTED.
# Exempt by docs/redis-compatibility.md: "Where Redis does not specify the order of a reply or the value of a cursor"
UNORDERED = [b"HGETALL", b"HKEYS", b"HVALS", b"SMEMBERS", b"SINTER", b"SUNION", b"SDIFF", b"HSCAN", b"SSCAN", b"ZSCAN"]
UNORDERED += [b"SPOP", b"SRANDMEMBER", b"HRANDFIELD", b"ZRANDMEMBER", b"RANDOMKEY", b"KEYS", b"SCAN", b"DBSIZE", b"@scan"]
# Exempt by docs/redis-compatibility.md: "A script may call FLUSHALL only in database 0, and only if there is no second shard."
LEFT_OUT = UNORDERED + [b"FLUSHALL", b"SORT"]
# Redis keeps the sign of a score of minus zero in places, which comes from these.
# Exempt by docs/redis-compatibility.md: "the sign of a zero may differ in a set that is a skiplist for another reason"
_MINUS_ZERO = (b"-0", b"(-0", b"-1e-400")

# Commands that are not allowed in a script, or are none.
WRONG_COMMANDS = ["multi", "exec", "watch", "eval", "script", "subscribe", "auth", "hello", "client", "nope", "", "config"]
WRONG_CALLS = ["redis.call()", "redis.pcall()", "redis.call({})", "redis.pcall('get',nil)", "redis.call('get',true)", "redis.call('get')"]
WRONG_CALLS += [f"redis.{by}('{name}','x','y')" for name in WRONG_COMMANDS for by in ("call", "pcall")]
FAILURES = ["x=1", "return x", "local t t.x=1", "return {}..'a'", "return 1<'a'", "return #5", "KEYS=1", "redis.call=nil", "string.x=1"]
FAILURES += ["error()", "error('boom')", "error('boom',0)", "error('boom',2)", "error({err='MY boom'})", "error({err='boom'})"]
FAILURES += ["error(redis.error_reply('boom'))", "error(redis.pcall('nope'))", "assert(false)", "assert(nil,'why')", "redis.setresp(4)"]
FAILURES += ["redis.log('x')", "redis.sha1hex()", "rawset(_G,'x',1)", "setmetatable(_G,{})", "nope()", "redis.nope()", "('x'):nope()"]
FAILURES += ["return (", "return 1 1", "return 'a", "local x = = 1", "@", "end", "return [[", "return 0x"]  # not even compiled
FIRST_LINES = ["#!lua", "#!lua flags=no-writes", "#!lua flags=allow-oom,no-writes", "#!lua flags=", "#!lua flags=foo", "#!lua foo", "#!js", "#!"]

# They read first, and what they have read decides what they write. With each, what KEYS[1] and KEYS[2] should be.
DECISIONS = [
    """string string
local v=redis.call('get',KEYS[1])
if not v then redis.call('set',KEYS[1],ARGV[1])
elseif tonumber(v) then redis.call('incrbyfloat',KEYS[1],1)
else redis.call('append',KEYS[1],#v) end
return redis.call('get',KEYS[1])""",
    """string string
if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end
return redis.call('set',KEYS[1],ARGV[1],'nx')""",
    """string string
local n=redis.call('incr',KEYS[1])
if n==1 then redis.call('expire',KEYS[1],5) end
if n>3 then return {err='LIMIT '..n} end
return {n,redis.call('ttl',KEYS[1])}""",
    """any any
local t=redis.call('type',KEYS[1]).ok
if t=='list' then return redis.call('rpoplpush',KEYS[1],KEYS[1])
elseif t=='hash' then return redis.call('hset',KEYS[1],t,redis.call('hlen',KEYS[1]))
elseif t=='set' then return redis.call('sadd',KEYS[1],redis.call('scard',KEYS[1]))
elseif t=='zset' then return redis.call('zincrby',KEYS[1],1,t)
elseif t=='string' then return redis.call('setrange',KEYS[1],redis.call('strlen',KEYS[1])%9,t) end
return redis.call('rpush',KEYS[1],t,ARGV[1])""",
    """list list
for i=4,redis.call('llen',KEYS[1]) do
redis.call('rpush',KEYS[2],redis.call('lpop',KEYS[1]))
end
if redis.call('llen',KEYS[2])>50 then return redis.call('del',KEYS[2]) end
return redis.call('lrange',KEYS[2],0,-1)""",
    """zset hash
local all=redis.call('zrange',KEYS[1],0,-1,'withscores')
for i=1,#all,2 do redis.call('hset',KEYS[2],all[i],all[i+1]) end
return #all""",
    """list set
for i,v in ipairs(redis.call('lrange',KEYS[1],0,9)) do
if i%2==0 then redis.call('sadd',KEYS[2],v) else redis.pcall('zadd',KEYS[2],i,v:sub(1,64)) end
end
return redis.call('type',KEYS[2])""",
    """string any
redis.call('set',KEYS[1],ARGV[1])
redis.call('lpush',KEYS[1],'x')""",  # what was written before an error stays
    """string any
redis.call('set',KEYS[1],cjson.encode({ARGV[1],#ARGV}))
return cjson.decode(redis.call('get',KEYS[1]))[2]""",
]
# Replies without an order.
SORTED = """local all=redis.pcall('%s',KEYS[1])
if all.err then return all end
table.sort(all)
return all"""
SORTED_3 = """redis.setresp(3)
local found,all={},redis.pcall('%s',KEYS[1])
if all.err then return all end
for name in pairs(all.map or all.set) do found[#found+1]=name end
table.sort(found)
return found"""


def sha(script):
    return hashlib.sha1(script).hexdigest().encode()


def is_the_same(args):
    """Whether a command's reply, and what it leaves, are the same to the byte."""
    name = args[0].upper()
    # Exempt by docs/redis-compatibility.md: "answers as Redis 7.4"
    if name in (b"ZRANK", b"ZREVRANK") and len(args) > 3:
        return False  # Ringhold has WITHSCORE, so the number of arguments is not wrong
    return name not in LEFT_OUT and not any(arg in _MINUS_ZERO or arg.upper() == b"WEIGHTS" for arg in args[1:])


class ScriptCommands:
    """`keys`: those that scripts may read and write; `own`: type → some of them that mostly are of it; `draw()` gives a
    command for them, of any type."""

    def __init__(self, keys, own, draw):
        self.keys, self.own, self.draw = keys, own, draw
        self.scripts = [(b"return {KEYS,ARGV}", keys[:3])]  # that have been sent, and may be cached

    def command(self, rng):
        kind = rng.random()
        if kind < 0.1:
            return self.plain_command()
        if kind < 0.2:
            return self.cache_command(rng)
        if kind < 0.35:
            return self.run(rng, *rng.choice(self.scripts), cached=True)
        self.scripts = self.scripts[-20:] + [self.script(rng)]
        return self.run(rng, *self.scripts[-1], cached=False)

    def plain_command(self):
        """Whose reply has one order, with or without a script around it."""
        while not is_the_same(args := self.draw()):
            pass
        return args

    def some_keys(self, rng, *kinds):
        return [rng.choice(rng.random() < 0.9 and self.own.get(kind) or self.keys) for kind in kinds]

    def decision(self, rng):
        kinds, text = rng.choice(DECISIONS).split("\n", 1)
        return text, self.some_keys(rng, *kinds.split())

    def listing(self, rng):
        kind, command = rng.choice([("set", "smembers"), ("hash", "hgetall")])
        return rng.choice([SORTED, SORTED_3]) % command, self.some_keys(rng, kind)

    def run(self, rng, script, keys, cached):
        name = b"EVALSHA" if cached else b"EVAL"
        if rng.random() < 0.1:
            name += b"_RO"
        body = sha(script) if cached else script
        if cached and rng.random() < 0.05:
            body = rng.choice([body.upper(), body[1:], b"", b"f" * 40])
        count = b"%d" % len(keys)
        if rng.random() < 0.02:
            count = rng.choice([b"-1", b"x", b"", b"99", b"1.5"])
        return [name, body, count, *keys, *(random_value(rng) for _ in range(rng.choice([0, 1, 1, 1, 3])))]

    def cache_command(self, rng):
        script = rng.choice(self.scripts)[0]
        several = [sha(text) for text, _ in rng.sample(self.scripts, min(3, len(self.scripts)))]
        choices = [
            lambda: [b"SCRIPT", b"LOAD", script],
            lambda: [b"SCRIPT", b"LOAD", script],
            lambda: [b"SCRIPT", b"load", self.script(rng)[0]],
            lambda: [b"SCRIPT", b"EXISTS", *several, b"x"],
            lambda: [b"SCRIPT", b"FLUSH", *rng.choice([[], [b"SYNC"], [b"async"], [b"foo"], [b"SYNC", b"x"]])],
            lambda: [b"SCRIPT", rng.choice([b"KILL", b"NOPE", b"EXISTS", b"LOAD"])],
            lambda: [b"FUNCTION", b"FLUSH", *rng.choice([[], [b"SYNC"], [b"async"], [b"foo"]])],
            lambda: [b"FUNCTION", b"LIST", *rng.choice([[], [b"WITHCODE"], [b"LIBRARYNAME", b"*"]])],
        ]
        return rng.choice(choices)()

    def script(self, rng):
        """A script, and keys for it."""
        several = lambda most: range(rng.randrange(1, most + 1))
        choices = [
            lambda: self.commands(rng),
            lambda: self.commands(rng),
            lambda: self.commands(rng),
            lambda: self.decision(rng),
            lambda: self.decision(rng),
            lambda: self.listing(rng),
            lambda: ("return " + lua.value(rng), self.some_keys(rng, "any")),
            lambda: (f"return {{{','.join(lua.value(rng) for _ in several(4))}}}", self.some_keys(rng, "any")),
            lambda: (f"math.randomseed({rng.randrange(99)})\nreturn {{{lua.library(rng)}}}", self.some_keys(rng, "any")),
            lambda: (f"math.randomseed({rng.randrange(99)})\nreturn {{pcall(function() return {lua.library(rng)} end)}}", []),
            lambda: self.failure(rng),
        ]
        text, keys = rng.choice(choices)()
        if rng.random() < 0.12 and "table.sort" not in text:
            text = "redis.setresp(3)\n" + text
        if rng.random() < 0.05:
            text = rng.choice(FIRST_LINES) + "\n" + text
        return text.encode(), keys

    def failure(self, rng):
        """One that has written something before, perhaps; or that goes on."""
        wrong = rng.choice(WRONG_CALLS if rng.random() < 0.3 else FAILURES)
        if rng.random() < 0.3:
            return f"return {{pcall(function()\n{wrong}\nend)}}", self.some_keys(rng, "any")
        args = self.plain_command()
        keys = self.keys_of(args)
        return "\n" * rng.randrange(3) + f"{lua.call(rng, args, keys, 'redis.pcall')}\n{wrong}", keys

    def keys_of(self, *commands):
        return [key for key in dict.fromkeys(arg for args in commands for arg in args[1:]) if key in self.keys]

    def commands(self, rng):
        """Up to four commands; their replies, or the last one, or how many there are up to a nil."""
        drawn = [self.plain_command() for _ in range(rng.choice([1, 1, 2, 3, 4]))]
        keys = self.keys_of(*drawn)
        calls = [lua.call(rng, args, keys) for args in drawn]
        if len(calls) == 1:
            return f"return {calls[0]}", keys
        lines = [f"r[{i + 1}]={made}" for i, made in enumerate(calls)]
        return "\n".join(["local r={}", *lines, rng.choice(["return r", "return r", "return r[#r]", "return #r"])]), keys
