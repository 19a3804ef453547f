"""Runs the settings of docs/applications.md as they are printed; only the port and the folder differ.

Each is followed by a line that writes a key, which must then be in the advised database of the proxy's main address."""

import re
import sys
from dataclasses import dataclass

from harness import npm, workspace
from harness.case import FULL, case
from harness.processes import run
from harness.replicas import ReplicatedCluster

PAGE = (workspace.ROOT / "docs" / "applications.md").read_text()
SECTIONS = dict(re.findall(r"^## (.+?)\n(.*?)(?=^## |\Z)", PAGE, re.DOTALL | re.MULTILINE))
INTERPRETERS = {"python": (sys.executable,), "ruby": ("ruby",), "js": ("node",), "php": ("php",), "ini": ("php", "-c", "settings")}


@dataclass
class Example:
    section: str
    database: int
    key: str  # a pattern
    program: str  # <block> stands for the section's first block of code, which is also in the file `settings`


def node(database, key, lines):
    return Example("Node.js", database, key, f"<block> (async () => {{ {lines}; process.exit(0); }})();")


def row(library):
    """The code in its row of the table for Node.js."""
    return re.search(rf"^\| {library} \| `(.+?)`", PAGE, re.MULTILINE)[1]


def blocks(section):
    return re.findall(r"```(\w+)\n(.*?)```", SECTIONS[section], re.DOTALL)


NODE_REDIS = blocks("Node.js")[1][1]
LARAVEL = """<?php
    require 'Illuminate/Redis/autoload.php';
    function base_path($path) { return $path; }
    $config = (require 'settings')['redis'];
    $redis = new Illuminate\\Redis\\RedisManager(null, $config['client'], $config);"""
EXAMPLES = {
    "sidekiq": Example("Sidekiq", 1, "queue:default", "require 'openssl'; require 'sidekiq'\n<block>Sidekiq::Client.push('class' => 'Mail', 'args' => [])"),
    "celery": Example("Celery", 1, "celery", "<block>app.send_task('mail')"),
    "redis_py": Example("redis-py", 0, "python", "<block>client.set('python', 1)"),
    "ioredis": node(0, "ioredis", "await client.set('ioredis', 1)"),
    "bullmq": node(1, "bull:mails:mq", f"const {{ Queue }} = require('bullmq'); await {row('BullMQ')}.add('mail', {{}}, {{ jobId: 'mq' }})"),
}
# Only at full length, for which alone tests/run installs their packages.
MORE_EXAMPLES = {
    "rq": Example("RQ", 1, "rq:queue:default", "<block>import redis, rq; rq.Queue(connection=redis.Redis.from_url(REDIS_URL)).enqueue(print)"),
    "action_cable": Example("Action Cable", 0, "cable", """require 'openssl'; require 'active_support/all'; require 'action_cable'
        <block> ActionCable::SubscriptionAdapter::Redis.redis_connector.call(id: 'cable').set('cable', 1)"""),
    "django": Example("Django", 0, "*django.contrib.sessions*", "<block>import django.conf, importlib\n"
                      "django.conf.settings.configure(CACHES=CACHES); importlib.import_module(SESSION_ENGINE).SessionStore().create()"),
    "laravel": Example("Laravel", 1, "laravel", LARAVEL + "$redis->connection()->set('laravel', 1);"),
    "laravel_cache": Example("Laravel", 2, "cached", LARAVEL + "$redis->connection('cache')->set('cached', 1);"),
    "php_sessions": Example("PHP sessions", 0, "PHPREDIS_SESSION:*", "<?php session_start(); $_SESSION['name'] = 'Ada';"),
    "symfony_lock": Example("Symfony Lock", 0, "symfony", """<?php require 'Symfony/Component/Lock/autoload.php'; require 'settings';
        $locks->createLock('symfony', 600, false)->acquire();"""),
    "flask_limiter": Example("Flask-Limiter", 0, "*flask", "<block>limiter.storage.incr('flask', 600)"),
    "node_redis": node(0, "node-redis", f"{NODE_REDIS} await client.set('node-redis', 1)"),
    "bull": node(1, "bull:mails:old", f"const Queue = require('bull'); await {row('Bull')}.add({{}}, {{ jobId: 'old' }})"),
    "redlock": node(0, "redlock", f"const Redlock = require('redlock'); await {row('redlock')}.lock('redlock', 600000)"),
}  # fmt: skip


def cluster_of_the_page():
    """With the certificates in `certs` of its folder, and the page's password."""
    passwords = workspace.new_folder("passwords") / "passwords"
    passwords.write_text("shop:client:secret\n")
    passwords.chmod(0o600)
    cluster = ReplicatedCluster(1, 3, "--client-auth", "optional", "--password-file", passwords)
    (cluster.folder / "certs").symlink_to(cluster.certs.folder)
    return cluster


# The packages may have to be fetched first.
@case(timeout=240, variants=EXAMPLES | (MORE_EXAMPLES if FULL else {}))
def writes_to_the_advised_database(example):
    language, block = blocks(example.section)[0]
    environment = {"NODE_PATH": str(npm.modules(workspace.APPLICATIONS))} if language == "js" else {}
    with cluster_of_the_page() as cluster, cluster.proxy.redis(db=example.database) as client:
        for name, text in (("settings", block), ("program", example.program.replace("<block>", block))):
            (cluster.folder / name).write_text(text.replace("9443", str(cluster.proxy.port)).replace("/etc/ringhold", str(cluster.folder)))
        result = run([*INTERPRETERS[language], "program"], 60, env=environment, cwd=cluster.folder)
        assert result.returncode == 0 and client.keys(example.key), result


@case()
def examples_use_one_address():
    """Only its own page needs the address of --one-redis."""
    pages = {page: page.read_text() for page in (workspace.ROOT / "README.md", *(workspace.ROOT / "docs").glob("*.md"))}
    del pages[workspace.ROOT / "docs" / "one-redis.md"]
    found = [(page, code) for page, text in pages.items() for code in re.findall(r"```.*?```|`[^`]+`", text, re.DOTALL) if "9442" in code]
    assert not found, found
