"""The suite `differential`: one case for each mode and type, then whether every command of the store has taken part."""

import contextlib
import re

from comparison import SEED, compare_fixed_scripts, compare_golden_scripts, compare_sequences, compare_several_clients, store_commands
from harness.case import FULL, SANITIZED, Skip, case, note
from option_effects import check_options
from sequences import TYPES, TYPES_OF
from servers import NoRedis, session

COMMANDS_PER_CASE = 30_000 * (10 if FULL else 1) // (10 if SANITIZED else 1)
# For the commands, and for shrinking the sequence that fails. At full length, HyperLogLogs need about 300 s on a slow machine.
TIMEOUT = 900 if FULL else 150
MODES = {"direct": "direct", "proxy": "proxy"}
EACH_TYPE = {name: name for name in TYPES}
EACH_NEWER_TYPE = {f"{mode}_{name}": (mode, name) for mode in MODES for name in TYPES_OF["redis8"]}

_answered = {}  # (mode, type) → names of commands
_known = {}  # mode → names of the store's commands


@case(timeout=TIMEOUT, variants=MODES, slow=False)
def golden(mode):
    with connected(mode) as pair:
        compare_golden_scripts(pair, mode)
        note(f"{pair.seen.commands} commands")


@case(timeout=TIMEOUT, variants=MODES, slow=False)
def fixed(mode):
    with connected(mode) as pair:
        compare_fixed_scripts(pair, mode)
        note(f"{pair.seen.commands} commands")


@case(timeout=TIMEOUT, variants=MODES, slow=False)
def each_type_briefly(mode):
    with connected(mode) as pair:
        for of_type in TYPES:
            compare_sequences(pair, mode, of_type, COMMANDS_PER_CASE // 10, SEED + 1)
        note(f"{pair.seen.commands} commands")


@case(timeout=TIMEOUT, slow=False)
def options_have_effects_directly():
    note(f"{check_options()} options")


@case(timeout=TIMEOUT, variants=MODES, full_only=True)
def several_clients(mode):
    with connected(mode) as pair:
        compare_several_clients(pair, mode)
        note(f"{pair.seen.commands} commands")


@case(timeout=TIMEOUT, variants=EACH_TYPE)
def direct(of_type):
    compare("direct", of_type)


@case(timeout=TIMEOUT, variants=EACH_TYPE)
def proxy(of_type):
    compare("proxy", of_type)


@case(timeout=TIMEOUT, variants=MODES)
def redis74_fixed(mode):
    with connected(mode, "redis74") as pair:
        compare_golden_scripts(pair, mode)
        compare_fixed_scripts(pair, mode)
        compare_fixed_scripts(pair, mode, "scripts_of_7_4")
        compare_several_clients(pair, mode)
        note(f"{pair.seen.commands} commands")


@case(timeout=TIMEOUT, variants={f"{mode}_{name}": (mode, name) for mode in MODES for name in TYPES_OF["redis74"]})
def redis74(mode_and_type):
    mode, of_type = mode_and_type
    with connected(mode, "redis74") as pair:
        compare_sequences(pair, mode, of_type, COMMANDS_PER_CASE // 10, SEED)
        note(f"{pair.seen.commands} commands")


@case(timeout=TIMEOUT, variants=MODES, full_only=True)
def redis74_info_fields(mode):
    # Exempt by docs/redis-compatibility.md: "Fields about Redis's internals are missing: allocator, forks, event loop, buffers, Lua."
    internals = (
        "allocator_|rss_overhead|defrag|rehashing|eviction_exceeded",
        "fork|_cow_|current_save_|aof_rewrites|sanitizations",
        "eventloop|atomicvar|listener|main_thread|(reads|writes)_processed|expire_cycle|expired_(stale|time_cap)",
        "buffer|cluster_links",
        "used_memory_(vm|functions)|evicted_scripts",
    )
    with connected(mode, "redis74") as pair:
        ours, theirs = (set(re.findall(r"\n(\w+):", side.ask(b"INFO").decode())) for side in pair.sides)
    missing = sorted(name for name in theirs - ours if not re.search("|".join(internals), name))
    assert len(theirs) > 150 and not missing, missing


@case(timeout=TIMEOUT, variants=MODES)
def redis8_fixed(mode):
    with connected(mode, "redis8") as pair:
        compare_fixed_scripts(pair, mode, "newer_scripts")
        note(f"{pair.seen.commands} commands")


@case(timeout=TIMEOUT, variants=EACH_NEWER_TYPE)
def redis8(mode_and_type):
    mode, of_type = mode_and_type
    with connected(mode, "redis8") as pair:
        compare_sequences(pair, mode, of_type, COMMANDS_PER_CASE // 2, SEED)
        note(f"{pair.seen.commands} commands")


@case(timeout=TIMEOUT, variants=MODES)
def valkey9(mode):
    with connected(mode, "valkey9") as pair:
        for of_type in TYPES_OF["valkey9"]:
            compare_sequences(pair, mode, of_type, COMMANDS_PER_CASE // 2, SEED)
        note(f"{pair.seen.commands} commands")


@case(variants=MODES, slow=True)
def coverage(mode):
    answered = [_answered[mode, of_type] for of_type in TYPES if (mode, of_type) in _answered]
    if len(answered) < len(TYPES):
        raise Skip("needs the cases of all types in this run")
    missing = _known[mode] - set().union(*answered)
    assert not missing, f"never answered but by an error; sequences.py should draw them: {sorted(missing)}"
    note(f"{len(_known[mode])} commands of the store had answers")


def compare(mode, of_type):
    with connected(mode) as pair:
        compare_sequences(pair, mode, of_type, COMMANDS_PER_CASE, SEED)
        seen = pair.seen
        _known[mode] = store_commands(pair)
        _answered[mode, of_type] = seen.answered
        witnesses = f"and {seen.witnesses} to judge them by"
        note(f"{seen.commands} commands, {witnesses}; {seen.judged} replies equal but for order or random picks")


@contextlib.contextmanager
def connected(mode, release="redis7"):
    try:
        with session(mode, release) as pair:
            yield pair
    except NoRedis as reason:
        raise Skip(str(reason)) from None
