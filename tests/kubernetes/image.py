"""Images as `docker save` writes them, made without an engine or a registry: the build's programs where the Dockerfile puts them, and
of this machine's files those that they and the scripts need."""

import hashlib
import json
import re
import shutil
import tarfile
from pathlib import Path

from harness import workspace
from harness.processes import run

OURS = ("ringhold", "ringhold-transfer", "ringhold-proxy", "ringhold-dataserver")
SCRIPTS = ("certs/make-certs", "containers/make-secrets")
TOOLS = "base64 bash cat chmod curl dirname env grep mkdir mktemp mv openssl rm rmdir sed sleep".split()
SETTINGS = {"User": "10001", "WorkingDir": "/ringhold", "Env": ["PATH=/usr/local/bin:/usr/bin"]}
# The two of Ringhold differ only in a label.
IMAGES = {
    "ringhold:latest": SETTINGS,
    "ringhold:next": {**SETTINGS, "Labels": {"next": "yes"}},
    "pause:latest": {**SETTINGS, "Entrypoint": ["sleep", "infinity"]},
}


def make_root():
    root = workspace.new_folder("root")
    root.chmod(0o755)
    for folder in ("usr/local/bin", "ringhold", "tmp", "var/tmp"):
        (root / folder).mkdir(parents=True)
    for name in OURS:
        assert run(["strip", "-o", root / "usr/local/bin" / name, workspace.BIN / name]).returncode == 0
    for script in SCRIPTS:
        shutil.copy(workspace.ROOT / script, root / "usr/local/bin")
    tools = [f"/usr/bin/{name}" for name in TOOLS]
    libraries = re.findall(r"(/\S+) \(0x", run(["ldd", *tools, *(workspace.BIN / name for name in OURS)]).stdout)
    for path in map(Path, {*tools, *libraries, "/usr/lib/ssl/openssl.cnf"}):
        # The compiler's runtime may be in a folder that the image's loader does not search.
        target = root / "usr/lib" / path.name if path.name.startswith(("libstdc++", "libgcc_s")) else root / path.relative_to("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(path, target)
    return root


def write_images(archive):
    folder = workspace.new_folder("images")
    with tarfile.open(folder / "layer.tar", "w") as layer:
        layer.add(make_root(), ".")
    layers = {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256((folder / "layer.tar").read_bytes()).hexdigest()]}
    architecture = run(["dpkg", "--print-architecture"]).stdout.strip()
    manifest = []
    for number, (name, settings) in enumerate(IMAGES.items()):
        (folder / f"{number}.json").write_text(json.dumps({"architecture": architecture, "os": "linux", "config": settings, "rootfs": layers}))
        manifest.append({"Config": f"{number}.json", "RepoTags": [name], "Layers": ["layer.tar"]})
    (folder / "manifest.json").write_text(json.dumps(manifest))
    with tarfile.open(archive, "w") as whole:
        for path in folder.iterdir():
            whole.add(path, path.name)
