"""packaging/releases.txt agrees with the history, the recordings and the table of commands; the workflow with .ci/run."""

import re

import yaml
from harness import workspace
from harness.aside import from_conda
from harness.case import case
from harness.processes import run
from harness.releases import LEVELS, OLD_LEVELS, RELEASES, git, levels_in, own_level, require_commit

ROOT = workspace.ROOT
ROWS = "common/command/rows_*.h"
WORKFLOW = ROOT / ".github" / "workflows" / "ci.yml"


def levels_of_writes(rows, header):
    """The name of each command that writes → its level."""
    levels, found = levels_in(header), {}
    for row in rows.split('{.name = "')[1:]:
        if re.search(r"\.flags =[^,]*\bkWrite\b", row):
            named = re.search(r"\.level = (\w+)", row)
            found[row.partition('"')[0]] = levels[named[1] if named else "kFirstLevel"]
    return found


@case()
def each_has_its_changelog_and_recordings():
    described = re.findall(r"^## ([\d.]+)$", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)
    # The commit of a release cannot list itself.
    assert [release.version for release in RELEASES][::-1] in (described, described[1:])
    for release in RELEASES:
        for kind in ("archives", "clusters"):
            assert (ROOT / "tests" / "golden" / kind / f"level-{release.level}.tar.xz").exists(), f"run tests/golden/{kind}/make {release.level}"


@case()
def the_next_takes_at_most_one_level():
    assert own_level() - RELEASES[-1].level in (0, 1)


@case()
def levels_that_every_peer_has_are_named_only_for_old_data():
    levels = levels_in((ROOT / LEVELS).read_text())
    misplaced = [name for name, level in levels.items() if name.startswith("kLevelOf") and level <= levels["kOldestPeerLevel"]]
    assert not misplaced, f"delete the checks that use these, and move the rest to {OLD_LEVELS}"


@case(slow=True)
def commits_and_tags_are_as_listed():
    for version, level, commit in RELEASES:
        require_commit(commit)
        assert f"project(ringhold VERSION {version} " in git("show", f"{commit}:CMakeLists.txt").decode()
        assert levels_in(git("show", f"{commit}:{LEVELS}").decode())["kOwnLevel"] == level
        # A clone may lack the tags.
        if git("tag", "--list", f"v{version}"):
            assert git("rev-parse", f"v{version}^{{commit}}").decode().strip() == commit


@case(slow=True)
def no_write_is_added_to_a_released_level():
    """A replica of that release would stop at such an entry of its log."""
    version, released, commit = RELEASES[-1]
    require_commit(commit)
    then = levels_of_writes(git("grep", "-h", "--no-line-number", "", commit, "--", ROWS).decode(), git("show", f"{commit}:{LEVELS}").decode())
    now = levels_of_writes("".join(path.read_text() for path in ROOT.glob(ROWS)), (ROOT / LEVELS).read_text() + (ROOT / OLD_LEVELS).read_text())
    assert then["set"] == 1 and then["json.set"] == 14, "the rows are not understood"
    differing = {(name, level) for name, level in now.items() if level <= released} ^ set(then.items())
    assert not differing, f"not as in {version}: {sorted(differing)}; a new command needs level {released + 1}"


@case()
def the_workflow_runs_every_part_of_every_turn():
    parts = re.search(r"=~ \^\(([\w|]+)\)", (ROOT / ".ci" / "run").read_text())[1].split("|")
    matrix = yaml.safe_load(WORKFLOW.read_text())["jobs"]["test"]["strategy"]["matrix"]
    assert sorted(matrix["part"] + [job["part"] for job in matrix["include"]]) == sorted(parts)
    assert (matrix["part"], matrix["turn"]) == (["slow"], [1, 2, 3, 4])


@case(timeout=700)
def the_workflow_passes_actionlint():
    result = run([from_conda("actionlint", "actionlint") / "actionlint", WORKFLOW], 60)
    assert result.returncode == 0, result.stdout + result.stderr
