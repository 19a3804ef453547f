"""`restore --shard` brings back what a lost shard had, and leaves the keys of the other shards alone."""

import re

from harness import workspace
from harness.case import case
from harness.cluster import key_slot
from harness.keyspace import ask, send
from harness.replicas import ReplicatedCluster
from harness.resp import ReplyError
from harness.transfer import Transfer, done, expect_words, printed, refused, wait_archived
from harness.users import AsUser, add_tenant
from harness.wait import eventually

KEYS = [f"session:{number}" for number in range(400)]


def give_up(cluster, name):
    """Returns the options of the restore that `cluster forget` prints."""
    slots = cluster.slots()[name]
    cluster[f"{name}1"].kill()
    cluster.listed.remove(f"{name}1")
    cluster.write(cluster.entries(*cluster.listed))

    def forget():
        result = cluster.proxy.ringhold("cluster", "forget", name, slots, "--wait", who="admin")
        return result.returncode == 0 and result.stderr

    return re.search(r"ringhold restore ARCHIVE (.*)", eventually(forget, "the shard is given up", 30, 0.2))[1].split()


def resize(cluster, *names):
    cluster.listed = [f"{name}1" for name in names]
    cluster.write(cluster.entries(*cluster.listed))
    cluster.wait_shards(names)


def present(node):
    return {key.decode() for key in ask(node, "KEYS", "*")}


@case(timeout=120, variants={"it_has_shrunk": ("ab", "abc", "b"), "it_is_new": ("ab", "abc", "c"), "it_has_grown": ("abc", "ab", "b")})
def after_a_resize_that_the_backup_lacks(shards):
    before, after, lost = shards
    with ReplicatedCluster(1, len(before), spare_shards=3 - len(before)) as cluster:
        node, archive = cluster.proxy, workspace.new_folder("archive")
        send(node, *(("SET", key, 1) for key in KEYS))
        done(node, "backup", archive)
        expect_words(refused(node, "restore", archive, "--shard", lost, "--merge", "keep")["error"], "cluster forget")
        resize(cluster, *after)
        owners = cluster.owners()
        lost_keys = {key for key in KEYS if owners[key_slot(key)] == f"{lost}1"}
        send(node, ("DEL", *(set(KEYS) - lost_keys)))
        options = give_up(cluster, lost)
        node.stop()
        node.start()
        cluster.wait_serving()
        expect_words(printed(node, "restore", archive, "--shard", lost, "--replace", expected=2)[1], "--merge keep")
        assert done(node, "restore", archive, *options, "--dry-run")["source_keys"] == len(lost_keys) > 0
        done(node, "restore", archive, *options)
        assert present(node) == lost_keys


@case(timeout=180)
def whole_databases_and_tenants_while_the_backup_goes_on():
    with ReplicatedCluster(1, 2) as cluster:
        node, archive = cluster.proxy, workspace.new_folder("archive")
        for name in ("shop", "blog"):
            add_tenant(node, name, "databases=0,1,2,3")
        places = [(node, number) for number in range(1, 7)] + [(AsUser(node, name), number) for name in ("shop", "blog") for number in range(4)]

        def read():
            return [ask(door, "GET", "key", database=number) for door, number in places]

        with Transfer(node, "backup", archive, "--follow") as archiver:
            for door, number in places:
                send(door, ("SET", "key", "kept"), database=number)
            wait_archived(archiver, node, archive)
            options = give_up(cluster, "b")
            eventually(lambda: not any(isinstance(value, ReplyError) for value in read()), "all databases are served")
            is_lost = [value is None for value in read()]
            assert {*is_lost[:6]} == {*is_lost[6:]} == {True, False}, is_lost
            for door, number in places:
                send(door, ("DEL", "key"), database=number)
            wait_archived(archiver, node, archive)
            done(node, "restore", archive, *options)
        assert read() == [b"kept" if lost else None for lost in is_lost]
