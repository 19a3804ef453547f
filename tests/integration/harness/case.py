"""A case is a function of a test_*.py file, marked with @case; its name is the file's and the function's.

The benchmarks and the rehearsal use the harness without pytest, so only the functions that need it import it."""

import inspect
import os
import unittest

FULL = bool(os.environ.get("RINGHOLD_TEST_FULL"))
SANITIZED = bool(os.environ.get("RINGHOLD_TEST_SANITIZED"))
# The default time limit of a case. One that asks for more is slow.
QUICK_TIMEOUT = 60

# Lines that the running case shows beside its name: figures, mostly.
NOTES = []
_is_quick = False


class Skip(unittest.SkipTest):
    """Raised by a case that cannot run here; its text says why."""


class MissedLimit(AssertionError):
    """Raised by `expect_limit` alone. No other failure gets a second try, since a timeout may be a lost reply or a lost job."""


def expect_limit(is_kept, what="a limit of time or memory was missed"):
    """`assert` for an upper bound on measured time or memory, and for nothing else. A busy machine can miss such a bound."""
    if not is_kept:
        raise MissedLimit(what)


def begin(is_quick):
    """Called before each case."""
    global _is_quick
    _is_quick = is_quick
    NOTES.clear()


def only_for_slow_cases(tool):
    """For what uses a tool that `tests/run quick` does not install. It fails even where the tool happens to be there.
    In `all`, a quick case may have more variants, which may need it."""
    assert FULL or not _is_quick, f"a quick case must not need {tool}: declare it with slow=True"


def note(text):
    NOTES.append(text)


def time_limit(seconds):
    import pytest

    return pytest.mark.timeout(seconds * (3 if SANITIZED else 1), func_only=True)


def case(timeout=QUICK_TIMEOUT, full_only=False, variants=None, alone=False, slow=None):
    """Declares a case to pytest. `variants`: a dict name → argument makes one case of each; a full_only case runs in `all` alone.

    Files run side by side; an `alone` case, which measures time or costs, runs when all others have ended.

    A slow case is left out of `tests/run quick`. Unless `slow` says otherwise, a case is slow if it is `alone` or has a longer
    timeout than the default. Say slow=True if it takes more than about 3 s with all its variants."""
    import pytest

    if slow is None:
        slow = full_only or alone or timeout > QUICK_TIMEOUT

    def declare(function):
        function.__test__ = (FULL or not full_only) and variants != {}
        time_limit(timeout)(function)
        if slow:
            pytest.mark.slow(function)
        if alone:
            pytest.mark.alone(function)
        if variants:
            parameter = next(iter(inspect.signature(function).parameters))
            pytest.mark.parametrize(parameter, list(variants.values()), ids=[str(name) for name in variants])(function)
        return function

    return declare
