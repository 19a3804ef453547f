"""A case is a function of a test_*.py file, marked with @case; its name is the file's and the function's."""

import os
from dataclasses import dataclass

FULL = bool(os.environ.get("RINGHOLD_TEST_FULL"))
SANITIZED = bool(os.environ.get("RINGHOLD_TEST_SANITIZED"))
LENGTH = os.environ.get("RINGHOLD_TEST_LENGTH")
# The default time limit of a case. One that asks for more is slow.
QUICK_TIMEOUT = 60

CASES = []


class Skip(Exception):
    """Raised by a case that cannot run here; its text says why."""


class MissedLimit(AssertionError):
    """Raised by `expect_limit` alone. No other failure gets a second try, since a timeout may be a lost reply or a lost job."""


class CaseTimeout(BaseException):
    """Not an Exception, so that no handler of a case swallows it."""


def expect_limit(is_kept, what="a limit of time or memory was missed"):
    """`assert` for an upper bound on measured time or memory, and for nothing else. A busy machine can miss such a bound."""
    if not is_kept:
        raise MissedLimit(what)


@dataclass
class Case:
    function: object
    name: str
    timeout: int
    alone: bool
    slow: bool


_running = None


def run_function(one):
    global _running
    _running = one
    one.function()


def only_for_slow_cases(tool):
    """For what uses a tool that `tests/run quick` does not install. It fails even where the tool happens to be there.
    In `all`, a quick case may have more variants, which may need it."""
    assert FULL or _running is None or _running.slow, f"a quick case must not need {tool}: declare it with slow=True"


class Notes(list):
    """Lines that a passing case shows beside its name: figures, mostly."""

    def add(self, text):
        self.append(text)


NOTES = Notes()


def note(text):
    NOTES.add(text)


def case(timeout=QUICK_TIMEOUT, full_only=False, variants=None, alone=False, slow=None):
    """Declares a case. `variants`: a dict name → argument makes one case of each; a full_only case runs in `all` alone.

    Files run side by side; an `alone` case, which measures time or costs, runs when all others have ended.

    A slow case is left out of `tests/run quick`. Unless `slow` says otherwise, a case is slow if it is `alone` or has a longer
    timeout than the default. Say slow=True if it takes more than about 3 s with all its variants."""
    if slow is None:
        slow = full_only or alone or timeout > QUICK_TIMEOUT

    def declare(function):
        if (FULL or not full_only) and LENGTH != ("quick" if slow else "slow"):
            limit = timeout * (3 if SANITIZED else 1)
            if variants is None:
                CASES.append(Case(function, function.__name__, limit, alone, slow))
            else:
                for name, argument in variants.items():
                    bound = lambda argument=argument: function(argument)  # noqa: E731
                    CASES.append(Case(bound, f"{function.__name__}.{name}", limit, alone, slow))
        return function

    return declare
