"""docs/grafana-dashboard.json and docs/prometheus.yml: what an operator copies must be right as it stands."""

import json
import shutil

from harness import metric_names, workspace
from harness import certs as certificates
from harness.case import case
from harness.prometheus_tools import NAME, Prometheus, promtool
from harness.replicas import ReplicatedCluster
from harness.scraping import some_work
from harness.wait import eventually

DOCS = workspace.ROOT / "docs"


def dashboard():
    return json.loads((DOCS / "grafana-dashboard.json").read_text())


def expressions(board):
    found = [target["expr"] for panel in board["panels"] for target in panel.get("targets", [])]
    return found + [note["expr"] for note in board["annotations"]["list"]]


@case()
def grafana_uses_metrics_that_exist():
    queries = [variable["definition"] for variable in dashboard()["templating"]["list"] if variable["type"] == "query"]
    used = {name for text in [*expressions(dashboard()), *queries] for name in NAME.findall(text)}
    about_replicas = {*metric_names.REPLICA, *metric_names.LEADER} - {
        "ringhold_replica_time_ahead_seconds", "ringhold_replica_log_committed", "ringhold_replica_log_applied"
    }  # fmt: skip
    shown = {*about_replicas, *metric_names.DISK, "ringhold_shard_failovers_total", "ringhold_slots_to_move"}
    assert len(used) > 45 and shown <= used, f"the dashboard shows what there is; not {sorted(shown - used)}"
    missing = sorted(used - metric_names.series())
    assert not missing, f"no process tells {missing}"


@case(timeout=180)
def grafana_queries_parse():
    """promtool parses queries where they stand in rules."""
    replaced = [text.replace("$__rate_interval", "1m").replace("$shard", ".*") for text in expressions(dashboard())]
    rules = [{"record": f"panel:{number}", "expr": text} for number, text in enumerate(replaced)]
    assert not [text for text in replaced if "$" in text], "a variable that nobody sets"
    path = workspace.new_folder("rules") / "rules.yml"
    path.write_text(json.dumps({"groups": [{"name": "panels", "rules": rules}]}))  # JSON is YAML, too
    promtool("check", "rules", path)


@case()
def grafana_layout():
    board = dashboard()
    assert board["uid"] and board["title"] and board["schemaVersion"] >= 36 and "__inputs" not in board
    panels = board["panels"]
    assert len({panel["id"] for panel in panels}) == len(panels), "each id once"
    taken = set()
    for panel in panels:
        place = panel["gridPos"]
        cells = {(x, y) for x in range(place["x"], place["x"] + place["w"]) for y in range(place["y"], place["y"] + place["h"])}
        assert not cells & taken and max(x for x, _ in cells) < 24, f"{panel['title']} lies over another, or beside the grid"
        taken |= cells
        if panel["type"] != "row":
            sources = [panel["datasource"], *(target["datasource"] for target in panel["targets"])]
            assert all(source["uid"] == "${datasource}" for source in sources), f"{panel['title']} has a source of its own"
            assert panel["fieldConfig"]["defaults"]["unit"], f"{panel['title']} has no unit"
    assert [variable["name"] for variable in board["templating"]["list"]] == ["datasource", "shard"]


@case(timeout=180)
def prometheus_takes_the_example():
    folder = workspace.new_folder("prometheus")
    for name in ("prometheus.yml", "alerts.yml"):
        shutil.copy(DOCS / name, folder)
    shutil.copytree(certificates.good().folder, folder / "certs")
    promtool("check", "config", folder / "prometheus.yml")


@case(timeout=180, full_only=True)
def real_figures():
    """Of a cluster that is well: every panel has something to draw, and no alert fires."""
    # These are about backups, errors and memory bounds, which this cluster does not have.
    without = ("ringhold_backup", "ringhold_error_replies", "ringhold_store_max_bytes")
    with ReplicatedCluster(2, 2) as cluster, Prometheus([cluster.proxy, *cluster.servers.values()], [DOCS / "alerts.yml"]) as real:
        wanted = [text for text in expressions(dashboard())[:-1] if not any(name in text for name in without)]

        def all_drawn():
            some_work(cluster.proxy)
            texts = {text: text.replace("$__rate_interval", "10s").replace("$shard", ".*") for text in wanted}
            empty = [text for text, query in texts.items() if not real.ask("query", query=query)["result"]]
            assert not empty, f"nothing to draw: {empty}"
            return True

        eventually(all_drawn, "every panel shows something", 60, 1)
        alerts = real.ask("alerts")["alerts"]
        assert not [alert for alert in alerts if alert["state"] == "firing"], alerts
