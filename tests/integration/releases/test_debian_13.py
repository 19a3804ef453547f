"""What the README promises for Debian 13: `cluster/up` and `tests/run` install what they need, build and work."""

import re
import shutil

from harness import workspace
from harness.case import case, note
from harness.containers import clean_checkout
from harness.debian import bootstrap, lend_micromamba, require_root_on_debian, run_inside

MINUTES_MAX = 90


@case(timeout=(MINUTES_MAX + 15) * 60, full_only=True, alone=True)
def the_quick_suites_pass_on_a_fresh_system():
    require_root_on_debian("debootstrap")
    root = workspace.new_folder("debian") / "root"
    bootstrap("trixie", root)
    lend_micromamba(root)
    shutil.move(clean_checkout(0), root / "srv" / "ringhold")
    port = workspace.free_port(5) + 1
    # The backup has to wait for ringhold-transfer.
    first_steps = f"cluster/up --shards 3 --port {port} --detach; build/bin/ringhold -p {port} backup /srv/archive; cluster/down"
    result = run_inside(root, f"cd /srv/ringhold; scripts/install-toolchain; {first_steps}; tests/run", MINUTES_MAX * 60)
    said = "\n".join(line for line in result.stdout.splitlines() if not line.startswith("ok "))
    assert result.returncode == 0, f"{result.stderr[-3000:]}\n{said}"
    assert re.search(r"^[1-9]\d* passed, 0 failed\Z", said, re.MULTILINE), said
    for line in re.findall(r"^(?:SKIP .*|.*second try.*|.* min  .*|\d+ passed.*)", said, re.MULTILINE):
        note(line)
