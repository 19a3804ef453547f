"""Defines users and tenants, and connects as them."""

import base64

from harness import workspace
from harness.resp import ReplyError


def ask(node, line, who="admin"):
    with node.connect(who) as connection:
        return connection.command(*line.split())


def define(node, *users):
    for user in users:
        reply = ask(node, f"ACL SETUSER {user}")
        assert reply == "OK", reply


def logged_in(node, name, password="secret", **options):
    connection = node.connect(**options)
    reply = connection.command("AUTH", name, password)
    assert reply == "OK", reply
    return connection


def says(reply, text):
    return isinstance(reply, ReplyError) and text in str(reply)


def over_http(name, password="secret"):
    return [("Authorization", "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode())]


def command_table(node):
    """For each command and subcommand: its name, its flags, and words that have its arity."""
    for command in ask(node, "COMMAND"):
        for name, arity, flags, *_ in command[9] or [command]:
            words = name.decode().split("|")
            yield name.decode(), flags, words + ["1"] * (abs(arity) - len(words))


def file_with(text):
    path = workspace.new_folder("users") / "users.acl"
    path.write_text(text)
    return path


def add_tenant(node, name, settings=""):
    """With a user of the same name."""
    reply = ask(node, f"ACL TENANT {name} {settings}")
    assert reply == "OK", reply
    define(node, f"{name} on >secret tenant={name} ~* &* +@all")


class AsUser:
    """Stands in for a node, and logs each connection in."""

    def __init__(self, node, user):
        self.node, self.user, self.name = node, user, node.name

    def connect(self, **options):
        return logged_in(self.node, self.user, **options)

    def redis(self, **options):
        return self.node.redis(username=self.user, decode_responses=False, password="secret", **options)
