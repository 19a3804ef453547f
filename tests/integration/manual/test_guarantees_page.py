"""Runs the code of docs/guarantees.md as it is printed, against a shard that hangs, dies and comes back."""

import contextlib
import json
import os
import re
import subprocess
import sys

from harness import npm, workspace
from harness.case import case
from harness.cluster import Cluster
from harness.wait import eventually

PAGE = (workspace.ROOT / "docs" / "guarantees.md").read_text()
PROGRAM_SECONDS = 50  # ends a program that hangs

# After the page's block, each program reads commands and passes them to its `send`. It prints the first word of each error that an
# attempt gets, and then the result or "raised".
PYTHON = """
import json, sys, redis
port, ca, cert, key = sys.argv[1:]
client = redis.Redis("127.0.0.1", int(port), ssl=True, ssl_ca_certs=ca, ssl_certfile=cert, ssl_keyfile=key)
<block>
def attempt(words):
    try:
        return client.execute_command(*words)
    except redis.RedisError as error:
        is_down = isinstance(error, redis.exceptions.ClusterDownError)
        print("lost" if isinstance(error, redis.ConnectionError) else "CLUSTERDOWN" if is_down else str(error).split()[0], flush=True)
        raise
print("ready", flush=True)
for line in sys.stdin:
    words, options = json.loads(line)
    try:
        print(int(send(lambda: attempt(words), **options)), flush=True)
    except redis.RedisError:
        print("raised", flush=True)
"""
JAVASCRIPT = """
const [port, ...files] = process.argv.slice(2);
const [ca, cert, key] = files.map(file => require('node:fs').readFileSync(file));
const client = new (require('ioredis'))({ host: '127.0.0.1', port, tls: { ca, cert, key }, maxRetriesPerRequest: 0 });
client.on('error', () => {});
const attempt = words => client.call(...words).catch(error => {
  console.log(error.name === 'ReplyError' ? error.message.split(' ')[0] : 'lost');
  throw error;
});
(async () => {
  <block>
  console.log('ready');
  for await (const line of require('node:readline').createInterface({ input: process.stdin })) {
    const [words, options] = JSON.parse(line);
    console.log(String(await send(() => attempt(words), options).catch(() => 'raised')));
  }
})();
"""


class Program:
    def __init__(self, process):
        self.process = process

    def send(self, *words, **options):
        print(json.dumps([words, options]), file=self.process.stdin, flush=True)

    def line(self):
        return self.process.stdout.readline().strip()

    def result(self):
        """The first line after the errors that may pass."""
        while (line := self.line()) in ("CLUSTERDOWN", "UNCERTAIN", "lost"):
            pass
        return line


@contextlib.contextmanager
def program_of_the_page(language, cluster):
    block = re.search(rf"```{language}\n(.*?)```", PAGE, re.DOTALL)[1]
    interpreter, text = (sys.executable, PYTHON) if language == "python" else ("node", JAVASCRIPT)
    environment = {"NODE_PATH": str(npm.modules(workspace.APPLICATIONS))} if language == "js" else {}
    (cluster.folder / "program").write_text(text.replace("<block>", block))
    certs = cluster.certs
    command = ["timeout", str(PROGRAM_SECONDS), interpreter, "program", str(cluster.proxy.port), certs.ca, certs.cert("client"), certs.key("client")]
    with subprocess.Popen(command, cwd=cluster.folder, env=os.environ | environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield Program(process)
        finally:
            process.terminate()


# The packages may have to be fetched first.
@case(timeout=240, variants={"python": "python", "javascript": "js"})
def only_safe_commands_are_sent_again(language):
    with Cluster(1, "--deadline", "500ms") as cluster, program_of_the_page(language, cluster) as program:
        assert program.line() == "ready"
        with cluster.proxy.connect() as client:
            assert client.command("MGET", "user:7:name", "visits") == [b"Ada", b"1"]

        program.send("SADD", "visits", "a", idempotent=True)
        assert [program.line(), program.line()] == ["WRONGTYPE", "raised"]

        cluster["a"].pause()
        program.send("INCR", "visits")
        assert [program.line(), program.line()] == ["UNCERTAIN", "raised"]
        program.send("SETRANGE", "name", "0", "Ada", idempotent=True)
        assert program.line() == "UNCERTAIN"
        cluster["a"].resume()
        assert program.result() == "3"

        cluster["a"].kill()
        with cluster.proxy.connect() as client:
            eventually(lambda: "could not be reached" in str(reply := client.command("GET", "name")) or "unreachable" in str(reply), "the shard is down")
        program.send("INCR", "orders", attempts=2)
        assert [program.line() for _ in range(3)] == ["CLUSTERDOWN", "CLUSTERDOWN", "raised"]
        program.send("INCR", "orders")
        assert program.line() == "CLUSTERDOWN"
        cluster["a"].start()
        assert program.result() == "1"

        cluster.proxy.kill()
        program.send("INCR", "orders")
        assert [program.line(), program.line()] == ["lost", "raised"]
        program.send("SETRANGE", "name", "0", "Ada", idempotent=True)
        assert program.line() == "lost"
        cluster.proxy.start()
        assert program.result() == "3"
