"""Gives a real S3 server to the unit test that is skipped without one."""

import re

from harness import workspace
from harness.case import case
from harness.processes import run
from harness.s3 import S3


@case(timeout=480, full_only=True)
def keeps_the_contract_of_a_store():
    with S3() as s3:
        env = {**s3.env(), "RINGHOLD_TEST_S3": s3.url("contract")}
        result = run([workspace.BIN / "unit-transfer_storage", "--test-case=S3 store*on a real server"], timeout=300, env=env)
    assert result.returncode == 0 and re.search(r"test cases: +1 \| +1 passed", result.stdout), result.stdout + result.stderr
