# Alerts on a Ringhold cluster, for Prometheus: name this file under rule_files, as in prometheus.yml.
#
# The job must be called "ringhold". `summary` says what is wrong, `description` what to do, `runbook_url` leads to the page of
# the manual about it, which every proxy serves. severity: "critical" needs somebody now, "warning" today; "info" is good to know.
groups:
  - name: ringhold
    rules:
      # --- Shards and replicas ---
      - alert: RingholdShardDown
        expr: min by (job, shard) (ringhold_shard_up) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Shard {{ $labels.shard }} has no leader that a proxy can reach. Commands on its keys fail.
          description: Start its servers again, or repair the network to them. `ringhold status` shows which of them are down, and why.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/troubleshooting#a-shard-is-down

      - alert: RingholdServerDown
        expr: up{job="ringhold"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer. If it is a data server, its shard may not survive the next failure."
          description: Start it again. If its disk is lost, let it join its shard as a new replica.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/replication#a-replica-that-is-damaged-or-has-lost-its-disk

      - alert: RingholdReplicaBehind
        expr: ringhold_replica_behind_bytes > 64e6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Replica {{ $labels.replica }} lacks {{ $value | humanize1024 }}B of its shard's log, and cannot take over.
          description: Look at its log, its disk and its network. A new replica is behind until it has all keys.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/replication#a-replica-that-is-slower-than-the-others

      - alert: RingholdReplicaDiffers
        expr: ringhold_replica_differs == 1 or increase(ringhold_replica_differences_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: The keys of {{ $labels.instance }} differ from those of its shard's other replicas, or did within the last hour.
          description: Its log says whether it was refilled, and where its old keys are kept. Check that machine's memory, and report the fault.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/replication#a-replica-that-differs

      - alert: RingholdZoneMajority
        expr: max by (job, shard) (ringhold_shard_zone_majority) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: At least half the replicas of shard {{ $labels.shard }} are in one zone. Without that zone, the shard is down and may lose writes.
          description: "`ringhold status` names the zone. Replace a replica there by one in another zone."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/machines#machines-and-zones

      - alert: RingholdLeaderZone
        expr: max by (job) (ringhold_leader_zone_warnings) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A leader stays outside the best zone, or the servers' --leader-zones are wrong.
          description: "`ringhold status --check` says why."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/machines#survive-the-loss-of-a-site

      - alert: RingholdFewerReplicas
        expr: max by (job, shard) (ringhold_shard_replicas) < on (job) group_left max by (job) (ringhold_shard_replicas)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Shard {{ $labels.shard }} has only {{ $value }} replicas, and others have more.
          description: Add replicas to it in servers.json, or finish the replacement that has left another shard with one more.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/replication#add-remove-and-replace-replicas

      - alert: RingholdManyFailovers
        expr: max by (job, shard) (increase(ringhold_shard_failovers_total[1h])) > 3
        labels: {severity: warning}
        annotations:
          summary: Shard {{ $labels.shard }} has changed its leader {{ $value | printf "%.0f" }} times within an hour.
          description: Look for a machine that is overloaded or paused, for slow disks, and for a bad network.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/errors#in-the-log-replicas

      - alert: RingholdClocksApart
        expr: abs(ringhold_replica_clock_ahead_seconds) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} from those of its shard's other replicas.
          description: Set the clock, and run NTP on every machine. The replica leads only if no other can.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/replication#clocks

      # --- Memory and disks ---
      - alert: RingholdMemoryNearBound
        expr: >-
          max by (job, shard) (ringhold_shard_store_bytes / (ringhold_shard_store_max_bytes > 0)) > 0.9
          unless on (job, shard) max by (job, shard) (increase(ringhold_shard_evicted_keys_total[1h])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Shard {{ $labels.shard }} uses {{ $value | humanizePercentage }} of its memory bound. At the bound, it refuses writes or evicts keys.
          description: Add a shard, raise --max-memory, or give keys a time to live.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/operations#memory-bound

      - alert: RingholdKeysEvicted
        expr: max by (job, shard) (rate(ringhold_shard_evicted_keys_total[5m])) > 0
        for: 15m
        labels: {severity: info}
        annotations:
          summary: Shard {{ $labels.shard }} evicts {{ $value | humanize }} keys per second, because its memory bound is reached.
          description: Nothing, if it is a cache with a good hit rate. Otherwise add a shard or raise --max-memory.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/operations#memory-bound

      - alert: RingholdDiskNearlyFull
        expr: ringhold_disk_free_bytes / ringhold_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The disk where {{ $labels.instance }} keeps its data has only {{ $value | humanizePercentage }} left.
          description: Make room. A durable server with a full disk accepts no writes, and a cache cannot write its backup.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/replication#on-disk

      - alert: RingholdSnapshotFailed
        expr: ringhold_replica_snapshot_last_failed == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write its last snapshot, or not read it back. Its log grows until one succeeds."
          description: Its log says why. Mostly the disk is full. SAVE tries again.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/replication#on-disk

      - alert: RingholdBackupFailed
        expr: ringhold_backup_last_failed == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write its last backup."
          description: Its log says why. Mostly the disk is full, or the folder is not writable.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/caches#save-the-keys

      - alert: RingholdBackupOld
        expr: >-
          time() - (ringhold_backup_last_success_timestamp_seconds > 0 or process_start_time_seconds) > 3600
          and ringhold_changes_since_backup > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has changed, and its last backup is {{ $value | humanizeDuration }} old."
          description: Its log says whether backups fail or take that long. With --backup-interval above an hour, raise the limit of this alert.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/caches#save-the-keys

      # --- Backups of the cluster (ringhold backup) ---
      - alert: RingholdArchiveStale
        expr: max by (job) (ringhold_archive_age_seconds and ringhold_archive_follows == 1) > 60
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The archive that should get every write is {{ $value | humanizeDuration }} behind. It lacks the newer writes.
          description: See whether `ringhold backup --follow` still runs, and what it reports. Started again, it catches up; `ringhold backup DEST --abort` ends it for good.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/metrics#the-age-of-backups

      - alert: RingholdNewestBackupOld
        expr: max by (job) (ringhold_archive_age_seconds unless ringhold_archive_follows == 1) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The newest backup of the cluster is {{ $value | humanizeDuration }} old.
          description: Run `ringhold backup`, and find out why its schedule did not. If you back up less than daily, raise the limit of this alert.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/metrics#the-age-of-backups

      - alert: RingholdLoadStuck
        expr: max by (job) (ringhold_load_jobs_stuck) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A restore or import is stuck, or an export has closed the cluster. Its databases may refuse clients until it ends.
          description: "`ringhold status --check` names it. Repeat its command to go on, or give it up with --abort."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/backups#jobs

      - alert: RingholdTenantFull
        expr: max by (job, tenant, database) (ringhold_tenant_full) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Database {{ $labels.database }} of tenant {{ $labels.tenant }} is at its quota, and refuses writes.
          description: "`ringhold status --check` names the tenant. Have it delete keys, or give it more memory or an eviction policy with `ringhold tenant set`."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/metrics#tenants

      - alert: RingholdScriptLocksAllKeys
        expr: max by (job, script) (ringhold_script_locks_all_keys) > 0
        for: 6m
        labels: {severity: warning}
        annotations:
          summary: The script {{ $labels.script }} uses keys that it has not declared, and so keeps all of database 0 locked for much of the time.
          description: "`ringhold status` shows the line for servers.json that keeps database 0 on one shard. Or move the script's program to a database from 1 to 15."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/databases#the-lock-on-all-keys

      - alert: RingholdLargeKeyCopied
        expr: max by (job, shard) (ringhold_copied_key_bytes) > 0
        for: 6m
        labels: {severity: warning}
        annotations:
          summary: Commands on keys of several slots copy a large key each time, at shard {{ $labels.shard }}. They get slower as it grows, and fail at 160 MB.
          description: "`ringhold status` names the key. Give the keys of these commands or scripts one hash tag, or move their program to a database from 1 to 15."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/databases#keys-of-several-shards

      # --- Edits of the cluster ---
      - alert: RingholdServersFileRefused
        expr: ringhold_servers_file_error == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The proxy {{ $labels.instance }} has refused the last edit of its servers.json. The cluster stays as it was.
          description: The dashboard, `ringhold status` and the proxy's log name the line and the reason. Correct the file and save it.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/servers-json#a-file-with-errors-changes-nothing

      - alert: RingholdServersFileBehind
        expr: ringhold_servers_file_behind == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The servers.json of {{ $labels.instance }} lacks an edit that was made elsewhere.
          description: "`ringhold status` there shows the difference. Replace the file with what `ringhold cluster show` prints."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/servers-json#several-proxies

      - alert: RingholdEditPending
        expr: ringhold_servers_file_pending == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The last edit of servers.json at {{ $labels.instance }} is still not in effect.
          description: "`ringhold status` says what it waits for, mostly for a server that is down."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/errors#edits-of-serversjson

      - alert: RingholdSlotsStuck
        expr: max by (job) (ringhold_slots_to_move) > 0 and max by (job) (changes(ringhold_slots_to_move[15m])) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} slots have yet to move to another shard, and none has moved for half an hour."
          description: "`ringhold status` says why. After `ringhold cluster pause`, continue with `ringhold cluster resume`."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/resizing#questions

      # --- Clients ---
      - alert: RingholdManyErrors
        expr: >-
          sum by (job, instance) (rate(ringhold_command_errors_total[5m]))
          / sum by (job, instance) (rate(ringhold_command_duration_seconds_count[5m])) > 0.05
          and sum by (job, instance) (rate(ringhold_command_errors_total[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value | humanizePercentage }} of all commands with an error."
          description: ringhold_error_replies_total counts them by their first word.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/errors#the-first-word-of-a-reply

      - alert: RingholdLongWait
        expr: ringhold_wait_seconds{wait!~"catch-up|snapshot"} > 60 or ringhold_wait_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: The wait "{{ $labels.wait }}" at {{ $labels.instance }} has lasted {{ $value | humanizeDuration }}.
          description: "`ringhold status` and the log of that process have the reason. The manual says what to do about each kind of wait."
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/waits#the-waits

      - alert: RingholdUncertainWrites
        expr: increase(ringhold_upstream_uncertain_writes_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Clients of {{ $labels.instance }} do not know whether some of their writes have taken effect.
          description: The connection to a shard broke. Clients got the error UNCERTAIN, and decide whether to write again.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/guarantees#what-to-do-about-errors

      - alert: RingholdConnectionsRejected
        expr: increase(ringhold_connections_rejected_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused connections, because too many are open."
          description: Look for a client that does not close its connections, or raise --connections-max and the limit of open files.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/operations#sizing

      - alert: RingholdCertificateExpires
        expr: ringhold_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: critical}
        annotations:
          summary: A certificate in {{ $labels.file }} of {{ $labels.instance }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}. With an expired one, nobody can connect.
          description: Make a new one and copy it over the old file. It takes effect within seconds.
          runbook_url: https://{{ with query "ringhold_build_info{kind='proxy'}" }}{{ . | first | label "instance" }}{{ end }}/docs/operations#certificates
