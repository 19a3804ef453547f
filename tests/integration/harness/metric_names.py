"""The metrics that there must be, by kind of process."""

# name → (type, its labels without le)
COMMON = {
    "ringhold_build_info": ("gauge", {"version", "kind"}),
    "process_start_time_seconds": ("gauge", set()),
    "process_cpu_seconds_total": ("counter", set()),
    "process_resident_memory_bytes": ("gauge", set()),
    "process_open_fds": ("gauge", set()),
    "process_max_fds": ("gauge", set()),
    "ringhold_certificate_expiry_timestamp_seconds": ("gauge", {"file"}),
    "ringhold_connected_clients": ("gauge", set()),
    "ringhold_connections_received_total": ("counter", set()),
    "ringhold_connections_rejected_total": ("counter", set()),
    "ringhold_slow_reader_disconnections_total": ("counter", set()),
    "ringhold_network_received_bytes_total": ("counter", set()),
    "ringhold_network_sent_bytes_total": ("counter", set()),
    "ringhold_command_duration_seconds": ("histogram", {"group"}),
    "ringhold_monitoring_clients": ("gauge", set()),
    "ringhold_monitoring_received_bytes_total": ("counter", set()),
    "ringhold_monitoring_sent_bytes_total": ("counter", set()),
    "ringhold_monitoring_duration_seconds": ("histogram", {"group"}),
    "ringhold_command_errors_total": ("counter", {"group"}),
    "ringhold_commands_rejected_total": ("counter", {"group"}),
    "ringhold_error_replies_total": ("counter", {"error"}),
    "ringhold_tls_handshakes_total": ("counter", {"result"}),
    "ringhold_long_waits_total": ("counter", set()),
    "ringhold_topology_generation": ("gauge", set()),
    "ringhold_topology_epoch": ("gauge", set()),
    "ringhold_topology_shards": ("gauge", set()),
}
# While something has waited for 2 s.
WAITS = {"ringhold_wait_seconds": ("gauge", {"wait"})}
DATASERVER = {
    "ringhold_keys": ("gauge", set()),
    "ringhold_expiring_keys": ("gauge", set()),
    "ringhold_store_bytes": ("gauge", set()),
    "ringhold_store_max_bytes": ("gauge", set()),
    "ringhold_database_keys": ("gauge", {"database"}),
    "ringhold_database_bytes": ("gauge", {"database"}),
    "ringhold_slots_owned": ("gauge", set()),
    "ringhold_keyspace_hits_total": ("counter", set()),
    "ringhold_keyspace_misses_total": ("counter", set()),
    "ringhold_expired_keys_total": ("counter", set()),
    "ringhold_evicted_keys_total": ("counter", set()),
    "ringhold_forwarded_commands_total": ("counter", set()),
}
# With --data-dir.
REPLICA = {
    "ringhold_replica_leads": ("gauge", set()),
    "ringhold_replica_term": ("gauge", set()),
    "ringhold_replica_clock_ahead_seconds": ("gauge", set()),
    "ringhold_replica_time_ahead_seconds": ("gauge", set()),
    "ringhold_replica_log_committed": ("gauge", set()),
    "ringhold_replica_log_applied": ("gauge", set()),
    "ringhold_replica_log_disk_bytes": ("gauge", set()),
    "ringhold_replica_log_written_bytes_total": ("counter", set()),
    "ringhold_replica_log_syncs_total": ("counter", set()),
    "ringhold_replica_snapshot_last_failed": ("gauge", set()),
    "ringhold_replica_snapshot_failures_total": ("counter", set()),
    "ringhold_replica_differs": ("gauge", set()),
    "ringhold_replica_differences_total": ("counter", set()),
    "ringhold_replica_refills_total": ("counter", set()),
}
# ... at the leader of a shard with several replicas.
LEADER = {"ringhold_replica_behind_bytes": ("gauge", {"replica"})}
# Unless the server has --no-backup.
DISK = {
    "ringhold_disk_free_bytes": ("gauge", set()),
    "ringhold_disk_size_bytes": ("gauge", set()),
}
BACKUP = {
    "ringhold_backup_last_success_timestamp_seconds": ("gauge", set()),
    "ringhold_backup_in_progress": ("gauge", set()),
    "ringhold_backup_last_failed": ("gauge", set()),
    "ringhold_changes_since_backup": ("gauge", set()),
}
# At proxies and leaders; the age only once there has been a backup.
ARCHIVE = {"ringhold_archive_follows": ("gauge", set()), "ringhold_load_jobs_stuck": ("gauge", set()), "ringhold_archive_age_seconds": ("gauge", set())}
# At a proxy, once there are tenants.
TENANTS = {"ringhold_tenant_full": ("gauge", {"tenant", "database"})}
# At a proxy, while there is such a key or script.
COPIES = {"ringhold_copied_key_bytes": ("gauge", {"shard"}), "ringhold_script_locks_all_keys": ("gauge", {"script"})}
PROXY = {
    "ringhold_shard_up": ("gauge", {"shard"}),
    "ringhold_shard_slots": ("gauge", {"shard"}),
    "ringhold_shard_replicas": ("gauge", {"shard"}),
    "ringhold_shard_zone_majority": ("gauge", {"shard"}),
    "ringhold_leader_zone_warnings": ("gauge", set()),
    "ringhold_slots_to_move": ("gauge", set()),
    "ringhold_shard_keys": ("gauge", {"shard"}),
    "ringhold_shard_store_bytes": ("gauge", {"shard"}),
    "ringhold_shard_store_max_bytes": ("gauge", {"shard"}),
    "ringhold_shard_commands_per_second": ("gauge", {"shard"}),
    "ringhold_shard_keyspace_hits_total": ("counter", {"shard"}),
    "ringhold_shard_keyspace_misses_total": ("counter", {"shard"}),
    "ringhold_shard_expired_keys_total": ("counter", {"shard"}),
    "ringhold_shard_evicted_keys_total": ("counter", {"shard"}),
    "ringhold_shard_request_duration_seconds": ("histogram", {"shard"}),
    "ringhold_pool_connections": ("gauge", {"shard", "state"}),
    "ringhold_pool_requests_in_flight": ("gauge", {"shard"}),
    "ringhold_pool_requests_parked": ("gauge", {"shard"}),
    "ringhold_shard_failovers_total": ("counter", {"shard"}),
    "ringhold_shard_last_failover_seconds": ("gauge", {"shard"}),
    "ringhold_upstream_requests_total": ("counter", set()),
    "ringhold_upstream_retries_total": ("counter", set()),
    "ringhold_reads_repeated_total": ("counter", set()),
    "ringhold_reads_locked_total": ("counter", set()),
    "ringhold_upstream_deadlines_passed_total": ("counter", set()),
    "ringhold_elements_in_doubt_total": ("counter", set()),
    "ringhold_upstream_uncertain_writes_total": ("counter", set()),
    "ringhold_servers_file_error": ("gauge", set()),
    "ringhold_servers_file_pending": ("gauge", set()),
    "ringhold_servers_file_behind": ("gauge", set()),
}


def series():
    """The names as queries use them."""
    told = {**COMMON, **WAITS, **DATASERVER, **REPLICA, **LEADER, **DISK, **BACKUP, **ARCHIVE, **TENANTS, **COPIES, **PROXY}
    suffixes = {"histogram": ("_bucket", "_sum", "_count")}
    return {name + suffix for name, (kind, _) in told.items() for suffix in suffixes.get(kind, ("",))}
