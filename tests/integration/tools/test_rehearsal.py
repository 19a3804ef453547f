"""The rehearsal's checks find what they are there for. The rehearsal itself is a suite of its own."""

import sys
from types import SimpleNamespace

from harness import workspace
from harness.case import case

sys.path += [str(workspace.ROOT / "tests" / folder) for folder in ("rehearsal", "compare")]

import contents  # noqa: E402
import phases  # noqa: E402
from local_cluster import LocalCluster  # noqa: E402
from program_driver import Tally  # noqa: E402


@case()
def lost_and_repeated_writes_are_found():
    folder = workspace.new_folder("rehearsal")
    with LocalCluster(folder / "cluster", folder, ("--shards", 1, "--cache")) as cluster, cluster.connect() as connection:
        contents.fill(cluster, 2)
        assert not list(contents.wrong_keys(cluster, 2))
        contents.replies(connection, [("DEL", "small:1:7"), ("SETRANGE", "large:1:0", 299_990, "changed"), ("RPOP", "list:1")])
        assert [wrong.split()[0] for wrong in contents.wrong_keys(cluster, 2)] == ["small:1:7", "large:1:0", "list:1"]

        # Requests 3 and 4 got an error: either may have had no effect, but not two.
        program = SimpleNamespace(name="jobs", database=0, sent=5, failed={3, 4})
        contents.replies(connection, [("INCRBY", f"done:jobs:{number}", times) for number, times in ((0, 1), (2, 2), (4, 2))])
        expected = [f"request {number} of jobs took effect {times} times" for number, times in ((1, 0), (2, 2), (4, 2))]
        assert list(contents.wrong_marks(cluster, program, False)) == expected


@case()
def errors_and_long_waits_are_faults():
    tallies = {"well": Tally(waits=[0.1, 1.9]), "slow": Tally(waits=[2.1, 0.1]), "idle": Tally(), "refused": Tally(waits=[0.1], errors=["OOM"])}
    assert list(phases.long_waits("calm", tallies)) == ["calm: a request of slow took 2.1 s", "calm: idle has done nothing"]
    assert list(phases.errors("calm", tallies, {})) == ["calm: refused got 1 errors, the first: OOM"]


@case()
def errors_that_a_library_hides_are_faults():
    folder = workspace.new_folder("rehearsal")
    with LocalCluster(folder / "cluster", folder, ("--shards", 1, "--cache")) as cluster, cluster.connect() as connection:
        before = cluster.error_replies()
        contents.replies(connection, [("EVALSHA", "0" * 40, 1, "a"), ("ARCHIVE", "TOPOLOGY"), ("SET", "a", "b")])
        harmless = cluster.error_replies() - before
        assert harmless["error", "NOSCRIPT"] == harmless["group", "cluster"] == 1 and not list(phases.errors("calm", {}, harmless)), harmless
        contents.replies(connection, [("LPOP", "a"), ("GET",)])
        (fault,) = phases.errors("calm", {}, cluster.error_replies() - before)
        assert "answered 2 commands" in fault and "error WRONGTYPE: 1" in fault and "group list: 1" in fault, fault
