"""A real S3 server on loopback, which checks signatures: SeaweedFS."""

import functools
import json
import os
import secrets
import shutil
import subprocess
from pathlib import Path

from harness import workspace
from harness.aside import from_conda
from harness.processes import run
from harness.wait import eventually

PORTS = ("master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port", "s3.port.grpc")
# Whatever the developer has set must not reach a program under test. Ringhold takes an empty variable as unset.
FOREIGN = tuple(name for name in os.environ if name.startswith("AWS_"))


@functools.cache
def weed():
    """The path of SeaweedFS's program: installed, or from conda-forge in build/aside, where it is kept."""
    return shutil.which("weed") or str(from_conda("seaweedfs", "seaweedfs") / "weed")


class S3:
    """`with S3() as s3: run([..., s3.url("prefix")], env=s3.env())`. It has one empty bucket."""

    bucket = "archives"
    region = "us-east-1"

    def __init__(self, host="127.0.0.1"):
        """`host`: another address only in a network of the test's own."""
        self.host = host
        self.program = weed()
        self.folder = workspace.new_folder("s3")
        self.first_port = workspace.free_port(len(PORTS))
        self.endpoint = f"http://{host}:{self.first_port + PORTS.index('s3.port')}"
        self.secret = secrets.token_urlsafe(24)
        self.process = None
        users = {"admin": ["Admin", "Read", "List", "Write"], "writer": ["Read", "List", "Write"], "reader": ["Read", "List"]}
        identities = [
            {"name": user, "credentials": [{"accessKey": f"{user}-key", "secretKey": self.secret}], "actions": actions}
            for user, actions in users.items()
        ]
        (self.folder / "users.json").write_text(json.dumps({"identities": identities}))

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_):
        self.kill()

    def url(self, prefix=""):
        return f"s3://{self.bucket}/{prefix}"

    def env(self, user="writer"):
        """The variables for a program under test. The user "reader" may not write."""
        own = {"AWS_ACCESS_KEY_ID": f"{user}-key", "AWS_SECRET_ACCESS_KEY": self.secret, "AWS_REGION": self.region}
        return {**dict.fromkeys(FOREIGN, ""), **own, "HOME": str(self.folder), "AWS_ENDPOINT_URL": self.endpoint, "no_proxy": self.host}

    def start(self):
        """Returns when objects can be stored. After kill(), it has the same ports and objects."""
        command = [self.program, "server", "-dir=.", f"-ip={self.host}", f"-ip.bind={self.host}", "-master.telemetry=false", "-master.peers=none"]
        command += [f"-{name}={self.first_port + number}" for number, name in enumerate(PORTS)]
        command += ["-master.volumeSizeLimitMB=256", "-volume.max=64", "-volume.minFreeSpace=0"]
        command += ["-s3", "-s3.config=users.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock"]
        env = {"PATH": os.defpath, "HOME": str(self.folder), "TMPDIR": str(self.folder)}
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(command, cwd=self.folder, env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        eventually(self._stores_objects, "SeaweedFS stores an object", 60, interval=0.2)

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None
            # It has no option for the place of these.
            for part in ("master", "volume", "filer", "s3"):
                Path(f"/tmp/seaweedfs-{part}-grpc-{self.first_port + PORTS.index(f'{part}.port.grpc')}.sock").unlink(missing_ok=True)

    def request(self, method, key="", body=b""):
        """As the administrator. `key` is percent-encoded. Returns the status (0 without a reply) and the body."""
        command = ["curl", "-q", "--noproxy", "*", "-s", "--max-time", "20", "-X", method, "-w", "%{http_code}"]
        command += ["--aws-sigv4", f"aws:amz:{self.region}:s3", "--user", f"admin-key:{self.secret}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
        command += ["-H", "Content-Type: application/octet-stream", "--data-binary", "@-"] if method == "PUT" else []
        output = run([*command, f"{self.endpoint}/{self.bucket}/{key}"], input=body).stdout
        return int(output[-3:]), output[:-3]

    def _stores_objects(self):
        if self.process.poll() is not None:
            raise RuntimeError((self.folder / "log").read_text(errors="replace")[-1000:])
        # The second object waits for new volumes until the server is 15 s old. That happens here, not in a case.
        is_stored = self.request("PUT")[0] in (200, 409) and all(self.request("PUT", "probe", body)[0] == 200 for body in (b"1", b"2"))
        return is_stored and self.request("DELETE", "probe")[0] == 204
