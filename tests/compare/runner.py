"""Runs the rows: in rounds, the systems taking turns, each round beginning with another one."""

import contextlib
import inspect
from dataclasses import replace

import rows_across
import rows_applications
import rows_backup
import rows_choices
import rows_clients
import rows_cluster
import rows_crowds
import rows_documents
import rows_durable
import rows_handshakes
import rows_heavy
import rows_hits
import rows_memory
import rows_messages
import rows_mixed
import rows_programs
import rows_resize
import rows_speed
import rows_surge
import rows_transfer
import rows_types
import table
from command_line import matches
from peers import Missing
from processes import Failed, Impossible
from rows import BEFORE, OURS, Group

FINISHED = object()


def all_groups():
    kinds = (rows_cluster, rows_speed, rows_types, rows_applications, rows_messages, rows_clients, rows_memory, rows_hits, rows_handshakes)
    kinds += (rows_documents, rows_mixed, rows_across, rows_crowds, rows_surge, rows_programs, rows_backup, rows_transfer, rows_resize, rows_durable)
    kinds += (rows_heavy, rows_choices)
    return [group for kind in kinds for group in kind.groups()]


def chosen(rows, peers, before=None):
    """The groups with the rows and the systems that match the patterns; Ringhold is always among the systems. `before`: so is another
    build of it."""
    groups = []
    for group in all_groups():
        wanted = [row for row in group.rows if matches(row.name, rows)]
        systems = tuple(name for name in group.systems if name == OURS or (before if name == BEFORE else matches(name, peers)))
        if wanted:
            groups.append(Group(systems, group.open, wanted, group.rounds_max))
    return groups


def quoted(groups, rounds, run):
    """Narrows the groups to the rows and systems that the manual shows of this run, each of which gets all rounds."""
    tables = {line.row: table for table in run.tables.values() for line in table.lines}
    narrowed = []
    for group in groups:
        rows = [as_quoted(row, group, tables[row.name]) for row in group.rows if row.name in tables]
        systems = tuple(name for name in group.systems if any(name not in row.without for row in rows))
        if rows:
            narrowed.append(replace(group, systems=systems, rows=rows, rounds_max=rounds))
    return narrowed


def as_quoted(row, group, table):
    without = tuple(name for name in group.systems if name not in (OURS, BEFORE, *table.peers))
    return replace(row, without=without)


def run_groups(bench, groups, results, say, save):
    """`save` is called after each row: a run that is interrupted has what it has measured."""
    for group in groups:
        with contextlib.ExitStack() as stack:
            targets = {}
            for name in group.systems:
                try:
                    targets[name] = stack.enter_context(group.open(bench, name))
                except (Failed, Missing, OSError, AssertionError) as reason:
                    for row in group.rows:
                        if name not in row.without:
                            skip(results, row.name, name, reason, say)
            for row in group.rows:
                run_row(bench, row, targets, min(bench.rounds, group.rounds_max), results, say)
                save()


def run_row(bench, row, targets, rounds, results, say):
    results.begin(row)
    names = [name for name in targets if name not in row.without]
    for name in list(names):
        if row.warm_up and not attempt(results, row, name, say, lambda: row.warm_up(bench, targets[name])):
            names.remove(name)
    for number in range(rounds):
        turn = number % len(names) if names else 0
        unfinished = {name: one_round(bench, row, name, targets[name], results) for name in names[turn:] + names[:turn]}
        while unfinished:
            for name in list(unfinished):

                def take_turn(name=name):
                    if next(unfinished[name], FINISHED) is FINISHED:
                        del unfinished[name]

                if not attempt(results, row, name, say, take_turn):
                    results.drop(row.name, name)
                    names.remove(name)
                    del unfinished[name]
    if results.samples[row.name]:
        say(table.of_row(row, results.samples[row.name]))


def one_round(bench, row, name, target, results):
    """Measures one system, and yields between its turns if the row has several."""
    sample = row.measure(bench, target)
    if inspect.isgenerator(sample):
        sample = yield from sample
    results.add(row.name, name, sample)


def attempt(results, row, name, say, action):
    try:
        action()
        return True
    except (Failed, Missing, OSError, AssertionError) as reason:
        skip(results, row.name, name, reason, say)
        return False


def skip(results, row, system, reason, say):
    is_error = isinstance(reason, Impossible)
    results.skip(row, system, str(reason), is_error)
    say(f"{'ERROR' if is_error else 'SKIP'} {row} {system}: {reason}")
