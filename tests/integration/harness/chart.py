"""The Helm chart, and what it renders."""

import json
import shutil

import yaml

from harness import workspace
from harness.aside import from_conda
from harness.processes import run

CHART = workspace.ROOT / "packaging" / "helm" / "ringhold"


def helm(*arguments, kubeconfig="/nonexistent"):
    program = shutil.which("helm") or from_conda("helm", "kubernetes-helm") / "helm"
    return run([program, *arguments], 120, env={"HOME": str(workspace.folder()), "KUBECONFIG": str(kubeconfig), "no_proxy": "*", "NO_PROXY": "*"})


def values_flags(values):
    """`values` is the text for --set, or a dict, which Helm gets as a file."""
    if isinstance(values, str):
        return "--set", values
    file = workspace.new_folder("values") / "values.json"
    file.write_text(json.dumps(values))
    return "--values", file


def rendered(values):
    """(kind, name) → object."""
    done = helm("template", "rh", CHART, *values_flags(values))
    assert done.returncode == 0, done.stderr
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(done.stdout) if one}


def pods_of(objects):
    """Name without that of the release → the pod, or the template of its pods."""
    kinds = ("Deployment", "StatefulSet", "Job", "Pod")
    return {name.removeprefix("rh-ringhold-"): one["spec"].get("template", one) for (kind, name), one in objects.items() if kind in kinds}
