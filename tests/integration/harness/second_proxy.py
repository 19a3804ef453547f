"""A proxy with a servers.json of its own."""

import contextlib
import shutil

from harness.cluster import Cluster


@contextlib.contextmanager
def second_proxy(cluster):
    """The cluster as seen from another machine, which has a copy of the file."""
    there = Cluster(0)
    shutil.copy(cluster.servers_file, there.servers_file)
    there.proxy.start()
    there.wait_serving()
    yield there
    there.proxy.stop()
