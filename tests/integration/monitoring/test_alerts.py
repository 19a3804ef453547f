"""docs/alerts.yml: each alert fires when it should, and only then, as Prometheus's own promtool works it out; its words and links."""

import json
import re
import shutil

import yaml

from harness import metric_names, workspace
from harness.case import case
from harness.prometheus_tools import NAME, promtool

RULES = workspace.ROOT / "docs" / "alerts.yml"
PROXY = '{job="ringhold", instance="p:1"}'
SERVER = '{job="ringhold", instance="s:1"}'
SHARD = '{job="ringhold", instance="p:1", shard="a"}'
DAY = 86400

# Alert → what makes it fire within 40 minutes; the same with figures that are in order. One figure a minute, in promtool's notation.
CASES = {
    "RingholdShardDown": ({f"ringhold_shard_up{SHARD}": "0x40"}, {f"ringhold_shard_up{SHARD}": "1x40"}),
    "RingholdServerDown": ({f"up{SERVER}": "0x40"}, {f"up{SERVER}": "1x40", 'up{job="other", instance="o:1"}': "0x40"}),
    "RingholdReplicaBehind": (
        {'ringhold_replica_behind_bytes{job="ringhold", instance="s:1", replica="s:2"}': "100000000x40"},
        {'ringhold_replica_behind_bytes{job="ringhold", instance="s:1", replica="s:2"}': "16000000x40"},
    ),
    "RingholdReplicaDiffers": (
        {f"ringhold_replica_differs{SERVER}": "0x40", f"ringhold_replica_differences_total{SERVER}": "0x20 1x20"},
        {f"ringhold_replica_differs{SERVER}": "0x40", f"ringhold_replica_differences_total{SERVER}": "1x40"},
    ),
    "RingholdSnapshotFailed": ({f"ringhold_replica_snapshot_last_failed{SERVER}": "1x40"}, {f"ringhold_replica_snapshot_last_failed{SERVER}": "0x40"}),
    "RingholdManyFailovers": (
        {f"ringhold_shard_failovers_total{SHARD}": "0+1x40"},
        {f"ringhold_shard_failovers_total{SHARD}": "0x20 1x20"},
    ),
    "RingholdClocksApart": (
        {f"ringhold_replica_clock_ahead_seconds{SERVER}": "-0.8x40"},
        {f"ringhold_replica_clock_ahead_seconds{SERVER}": "0.1x40"},
    ),
    "RingholdMemoryNearBound": (
        {f"ringhold_shard_store_bytes{SHARD}": "95x40", f"ringhold_shard_store_max_bytes{SHARD}": "100x40"},
        {
            f"ringhold_shard_store_bytes{SHARD}": "85x40",
            f"ringhold_shard_store_max_bytes{SHARD}": "100x40",
            # No bound; and a cache that evicts, as it should.
            'ringhold_shard_store_bytes{job="ringhold", instance="p:1", shard="b"}': "95x40",
            'ringhold_shard_store_max_bytes{job="ringhold", instance="p:1", shard="b"}': "0x40",
            'ringhold_shard_store_bytes{job="ringhold", instance="p:1", shard="c"}': "100x40",
            'ringhold_shard_store_max_bytes{job="ringhold", instance="p:1", shard="c"}': "100x40",
            'ringhold_shard_evicted_keys_total{job="ringhold", instance="p:1", shard="c"}': "0+5x4 20x36",
        },
    ),
    "RingholdKeysEvicted": (
        {f"ringhold_shard_evicted_keys_total{SHARD}": "0+100x40"},
        {f"ringhold_shard_evicted_keys_total{SHARD}": "100x40"},
    ),
    "RingholdDiskNearlyFull": (
        {f"ringhold_disk_free_bytes{SERVER}": "5x40", f"ringhold_disk_size_bytes{SERVER}": "100x40"},
        {f"ringhold_disk_free_bytes{SERVER}": "15x40", f"ringhold_disk_size_bytes{SERVER}": "100x40"},
    ),
    "RingholdBackupFailed": ({f"ringhold_backup_last_failed{SERVER}": "1x40"}, {f"ringhold_backup_last_failed{SERVER}": "0x40"}),
    "RingholdBackupOld": (
        {
            f"ringhold_backup_last_success_timestamp_seconds{SERVER}": f"{-2 * 3600}x40",
            f"process_start_time_seconds{SERVER}": f"{-2 * 3600}x40",
            f"ringhold_changes_since_backup{SERVER}": "7x40",
        },
        {
            f"ringhold_backup_last_success_timestamp_seconds{SERVER}": "0+60x40",  # also: none yet, and the process is young
            f"process_start_time_seconds{SERVER}": "0x40",
            f"ringhold_changes_since_backup{SERVER}": "7x40",
            'ringhold_backup_last_success_timestamp_seconds{job="ringhold", instance="s:2"}': f"{-DAY}x40",
            'ringhold_changes_since_backup{job="ringhold", instance="s:2"}': "0x40",
        },
    ),
    "RingholdArchiveStale": (
        {f"ringhold_archive_age_seconds{SERVER}": "5x30 65+60x10", f"ringhold_archive_follows{SERVER}": "1x41"},
        {f"ringhold_archive_age_seconds{SERVER}": "5x40", f"ringhold_archive_follows{SERVER}": "1x40"},
    ),
    "RingholdNewestBackupOld": (
        {f"ringhold_archive_age_seconds{PROXY}": f"{26 * 3600}+60x40", f"ringhold_archive_follows{PROXY}": "0x40"},
        {f"ringhold_archive_age_seconds{PROXY}": f"{DAY}+60x40", f"ringhold_archive_follows{PROXY}": "0x40"},
    ),
    "RingholdLoadStuck": ({f"ringhold_load_jobs_stuck{PROXY}": "1x40"}, {f"ringhold_load_jobs_stuck{PROXY}": "0x39 1"}),
    "RingholdTenantFull": (
        {'ringhold_tenant_full{job="ringhold", instance="p:1", tenant="shop", database="0"}': "1x40"},
        {'ringhold_tenant_full{job="ringhold", instance="p:1", tenant="shop", database="0"}': "0x40"},
    ),
    "RingholdScriptLocksAllKeys": (
        {'ringhold_script_locks_all_keys{job="ringhold", instance="p:1", script="f"}': "1x40"},
        {'ringhold_script_locks_all_keys{job="ringhold", instance="p:1", script="f"}': "_x35 1x5"},
    ),
    "RingholdLargeKeyCopied": (
        {'ringhold_copied_key_bytes{job="ringhold", instance="p:1", shard="a"}': "2000000x40"},
        {'ringhold_copied_key_bytes{job="ringhold", instance="p:1", shard="a"}': "_x35 2000000x5"},
    ),
    "RingholdServersFileRefused": ({f"ringhold_servers_file_error{PROXY}": "1x40"}, {f"ringhold_servers_file_error{PROXY}": "0x40"}),
    "RingholdServersFileBehind": ({f"ringhold_servers_file_behind{PROXY}": "1x40"}, {f"ringhold_servers_file_behind{PROXY}": "0x35 1x5"}),
    "RingholdZoneMajority": ({f"ringhold_shard_zone_majority{SHARD}": "1x40"}, {f"ringhold_shard_zone_majority{SHARD}": "0x40"}),
    "RingholdLeaderZone": ({f"ringhold_leader_zone_warnings{PROXY}": "1x40"}, {f"ringhold_leader_zone_warnings{PROXY}": "0x37 1x2"}),
    "RingholdFewerReplicas": (
        {f"ringhold_shard_replicas{SHARD}": "1x40", 'ringhold_shard_replicas{job="ringhold", instance="p:1", shard="b"}': "3x40"},
        {f"ringhold_shard_replicas{SHARD}": "3x40", 'ringhold_shard_replicas{job="ringhold", instance="p:1", shard="b"}': "3x35 4x5"},
    ),
    "RingholdEditPending": ({f"ringhold_servers_file_pending{PROXY}": "1x40"}, {f"ringhold_servers_file_pending{PROXY}": "1x9 0 1x9 0 1x9 0x10"}),
    "RingholdSlotsStuck": ({f"ringhold_slots_to_move{PROXY}": "500x40"}, {f"ringhold_slots_to_move{PROXY}": "5000-100x40"}),
    "RingholdManyErrors": (
        {
            f"ringhold_command_errors_total{PROXY}": "0+600x40",
            f"ringhold_command_duration_seconds_count{PROXY}": "0+6000x40",
        },
        {
            f"ringhold_command_errors_total{PROXY}": "0+100x40",
            f"ringhold_command_duration_seconds_count{PROXY}": "0+6000x40",
            f"ringhold_command_errors_total{SERVER}": "0+1x40",  # half of next to nothing
            f"ringhold_command_duration_seconds_count{SERVER}": "0+2x40",
        },
    ),
    "RingholdLongWait": (
        {'ringhold_wait_seconds{job="ringhold", instance="s:1", wait="script"}': "_x38 30 90 150"},
        {
            'ringhold_wait_seconds{job="ringhold", instance="s:1", wait="script"}': "5x40",
            'ringhold_wait_seconds{job="ringhold", instance="s:1", wait="catch-up"}': "600x40",
        },
    ),
    "RingholdUncertainWrites": (
        {f"ringhold_upstream_uncertain_writes_total{PROXY}": "0x35 3x5"},
        {f"ringhold_upstream_uncertain_writes_total{PROXY}": "3x40"},
    ),
    "RingholdConnectionsRejected": (
        {f"ringhold_connections_rejected_total{PROXY}": "0x35 3x5"},
        {f"ringhold_connections_rejected_total{PROXY}": "3x40"},
    ),
    "RingholdCertificateExpires": (
        {'ringhold_certificate_expiry_timestamp_seconds{job="ringhold", instance="p:1", file="c"}': f"{13 * DAY}x40"},
        {'ringhold_certificate_expiry_timestamp_seconds{job="ringhold", instance="p:1", file="c"}': f"{15 * DAY}x40"},
    ),
}  # fmt: skip


def alerts():
    return {rule["alert"]: rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"]}


def a_test(series, firing):
    """At the end, these alerts fire and no other."""
    counted = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in firing]
    expression = 'count by (alertname) (ALERTS{alertstate="firing"})'
    return {
        "interval": "1m",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [{"expr": expression, "eval_time": "40m", "exp_samples": counted}],
    }


def run_tests(tests):
    folder = workspace.new_folder("alerts")
    shutil.copy(RULES, folder)
    # JSON is YAML, too.
    (folder / "tests.yml").write_text(json.dumps({"rule_files": ["alerts.yml"], "evaluation_interval": "1m", "tests": tests}))
    promtool("test", "rules", folder / "tests.yml")


@case(timeout=180)
def fire_when_they_should():
    promtool("check", "rules", RULES)
    assert set(CASES) == set(alerts()), "each alert has a case here"
    run_tests([a_test(bad, [name]) for name, (bad, _) in CASES.items()])


@case(timeout=180)
def are_silent_when_all_is_well():
    run_tests([a_test(good, []) for _, good in CASES.values()])


@case(timeout=180)
def words_and_link():
    """As the one who is woken reads them."""
    expected = {
        "exp_labels": {"severity": "critical", "job": "ringhold", "shard": "a"},
        "exp_annotations": {
            "summary": "Shard a has no leader that a proxy can reach. Commands on its keys fail.",
            "description": alerts()["RingholdShardDown"]["annotations"]["description"],
            "runbook_url": "https://p:1/docs/troubleshooting#a-shard-is-down",
        },
    }
    series = {f"ringhold_shard_up{SHARD}": "0x5", 'ringhold_build_info{job="ringhold", instance="p:1", kind="proxy"}': "1x5"}
    run_tests([{
        "interval": "1m",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "alert_rule_test": [{"alertname": "RingholdShardDown", "eval_time": "5m", "exp_alerts": [expected]}],
    }])  # fmt: skip


def anchors(page):
    """As GitHub and the proxy's manual make them of headings."""
    headings = re.findall(r"^#+ (.*)", page.read_text(), re.M)
    return {re.sub(r"\s", "-", re.sub(r"[^\w\s-]", "", heading.lower())) for heading in headings}


@case()
def say_what_to_do():
    for name, rule in alerts().items():
        notes = rule["annotations"]
        assert rule["labels"]["severity"] in ("critical", "warning", "info"), name
        assert set(notes) == {"summary", "description", "runbook_url"}, name
        page, anchor = notes["runbook_url"].partition("}}/docs/")[2].split("#")
        assert anchor in anchors(workspace.ROOT / "docs" / f"{page}.md"), f"{name}: {page}.md has no #{anchor}"
        missing = set(NAME.findall(rule["expr"])) - metric_names.series()
        assert not missing, f"{name}: no process tells {missing}"
