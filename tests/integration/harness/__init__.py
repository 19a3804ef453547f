"""What the integration tests stand on: certificates, processes, a cluster, raw RESP over TLS, and the cases themselves."""

import os
import sys

# No case may depend on what else is on the machine. redis-py parses with hiredis where that is installed, which nests replies
# less deeply and words its errors differently.
sys.modules["hiredis"] = None
# Nor on the settings of whoever runs the tests: those of the two command-line clients, a service manager, an HTTP proxy.
for _name in list(os.environ):
    if _name.startswith(("RINGHOLD_", "REDISCLI_", "NOTIFY_SOCKET")) and not _name.startswith("RINGHOLD_TEST_"):
        del os.environ[_name]
# Where these are set, pytest compares values of any size line by line to explain a failure, which can take hours.
for _name in ("CI", "BUILD_NUMBER"):
    os.environ.pop(_name, None)
os.environ["XDG_CONFIG_HOME"] = "/nonexistent"
os.environ["no_proxy"] = ",".join(filter(None, [os.environ.get("no_proxy", os.environ.get("NO_PROXY")), "localhost,127.0.0.1,::1"]))
