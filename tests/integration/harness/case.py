"""A case is a function of a test_*.py file, marked with @case; its name is the file's and the function's."""

import os
import subprocess
from dataclasses import dataclass

import redis

FULL = bool(os.environ.get("RINGHOLD_TEST_FULL"))
SANITIZED = bool(os.environ.get("RINGHOLD_TEST_SANITIZED"))

CASES = []


class Skip(Exception):
    """Raised by a case that cannot run here; its text says why."""


class MissedLimit(AssertionError):
    """Something took too long or too much memory, which a busy machine can cause. No other failure gets a second try."""


class CaseTimeout(BaseException):
    """Not an Exception, so that no handler of a case swallows it."""


LIMIT_ERRORS = (MissedLimit, CaseTimeout, TimeoutError, subprocess.TimeoutExpired, redis.TimeoutError)


def expect_limit(is_kept, what="a limit of time or memory was missed"):
    """`assert` for an upper bound on time or memory, and for nothing else."""
    if not is_kept:
        raise MissedLimit(what)


@dataclass
class Case:
    function: object
    name: str
    timeout: int
    alone: bool


class Notes(list):
    """Lines that a passing case shows beside its name: figures, mostly."""

    def add(self, text):
        self.append(text)


NOTES = Notes()


def note(text):
    NOTES.add(text)


def case(timeout=60, full_only=False, variants=None, alone=False):
    """Declares a case. `variants`: a dict name → argument makes one case of each; a full_only case runs in `all` alone.

    Files run side by side; an `alone` case, which measures time or costs, runs when all others have ended."""

    def declare(function):
        if not full_only or FULL:
            limit = timeout * (3 if SANITIZED else 1)
            if variants is None:
                CASES.append(Case(function, function.__name__, limit, alone))
            else:
                for name, argument in variants.items():
                    bound = lambda argument=argument: function(argument)  # noqa: E731
                    CASES.append(Case(bound, f"{function.__name__}.{name}", limit, alone))
        return function

    return declare
