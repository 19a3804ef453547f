ringhold_library(rh_upstream
  SOURCES
    abandoned_waits.cpp client_pipeline.cpp cluster_client.cpp counted_subscriptions.cpp hot_slots.cpp inquiry.cpp leader_client.cpp leader_watch.cpp loss_log.cpp marked_read.cpp merge.cpp
    next_step.cpp  pattern_order.cpp peer_link.cpp put_back.cpp read_only_functions.cpp remote_subscriptions.cpp request.cpp router.cpp router_outcomes.cpp scatter.cpp
    script_scopes.cpp script_texts.cpp sender.cpp sender_forms.cpp server_facts.cpp shard_upstream.cpp shard_upstream_leader.cpp shard_upstream_runs.cpp spread_wait.cpp
    spread_wait_shards.cpp stream_read.cpp upstream_metrics.cpp wait_command.cpp wakeup_receipts.cpp
  LINKS rh_control rh_peer rh_topology rh_session rh_command rh_resp rh_reactor PkgConfig::xxhash)
