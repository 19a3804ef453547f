"""A file that a program replaces stays where the operator has put it, and readable for whom it was."""

import errno
import os
import struct

from harness import workspace
from harness.case import case, note
from harness.cluster import dataserver, standalone
from harness.keyspace import ask, send
from harness.processes import run
from harness.wait import eventually

ACL = "system.posix_acl_access"


def share(file):
    file.chmod(0o640)
    if os.geteuid() == 0:
        os.chown(file, 12, 34)
    # Tag, rights and id: the owner, the user 56, the group, the mask, all others.
    entries = ((1, 6, -1), (2, 4, 56), (4, 0, -1), (16, 4, -1), (32, 0, -1))
    try:
        os.setxattr(file, ACL, struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries))
    except OSError as error:
        assert error.errno == errno.EOPNOTSUPP, error
        note("this file system has no ACLs")
    return access(file)


def access(file):
    about = file.stat()
    return about.st_mode, about.st_uid, about.st_gid, ACL in os.listxattr(file) and os.getxattr(file, ACL)


def expect_kept_by(replace, link):
    real = workspace.new_folder("elsewhere") / link.name
    link.rename(real)
    link.symlink_to(real)
    rights, content = share(real), real.read_bytes()
    replace()
    assert link.is_symlink() and real.read_bytes() != content and access(real) == rights


@case()
def backup_of_a_cache():
    link, real = workspace.new_folder("small") / "link.rh", workspace.new_folder("large") / "dump.rh"
    link.symlink_to(os.path.relpath(real, link.parent))
    with standalone("--backup", str(link)) as server:
        send(server, ("SAVE",), ("SET", "key", 1))
        rights = share(real)
        assert "in use by another process" in run(dataserver("second", "--backup", str(real)).command, 10).stderr
    assert link.is_symlink() and os.listdir(link.parent) == ["link.rh"]
    assert access(real) == access(real.with_name("dump.rh.previous")) == rights
    with standalone("--backup", str(real)) as server:
        assert ask(server, "DBSIZE") == 1


@case()
def file_in_a_data_directory():
    folder = workspace.new_folder("data")

    def add_user(name):
        with standalone("--data-dir", str(folder)) as server, server.connect("admin") as admin:
            eventually(lambda: admin.command("ACL", "SETUSER", name) == "OK", "it leads")
            eventually(lambda: name.encode() in (folder / "users").read_bytes(), "the file has the user")

    add_user("first")
    expect_kept_by(lambda: add_user("second"), folder / "users")


@case(slow=True)
def renewed_certificates():
    folder = workspace.new_folder("certs")

    def make():
        made = run([workspace.ROOT / "certs/make-certs", "--dir", folder, "--force"])
        assert made.returncode == 0, made.stderr

    make()
    expect_kept_by(make, folder / "server.key")
