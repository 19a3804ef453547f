ringhold_library(rh_sim_world
  SOURCES
    world/disk_file.cpp world/event_queue.cpp world/fabric.cpp world/file_faults.cpp world/file_names.cpp world/file_updates.cpp world/files.cpp world/link.cpp world/link_network.cpp world/process.cpp
    world/random.cpp world/sim_file.cpp world/sim_loop.cpp world/sim_network.cpp world/sim_stream.cpp world/sim_timer.cpp
    world/sim_world.cpp world/trace.cpp
  LINKS rh_sim_check rh_reactor PkgConfig::xxhash
  CODE cold)

ringhold_library(rh_sim_check
  SOURCES
    check/commit_clock.cpp check/conversation.cpp check/crowd_history.cpp check/endings.cpp check/item_list.cpp check/key_history.cpp check/key_ledger.cpp check/key_model.cpp check/linearizability.cpp check/list_model.cpp check/locks.cpp check/serializability.cpp
    check/operation.cpp check/own_keys.cpp check/progress.cpp check/raft_entries.cpp check/raft_invariants.cpp check/raft_invariants_commit.cpp
    check/raft_invariants_log.cpp check/raft_members.cpp check/raft_terms.cpp
  LINKS rh_base PkgConfig::xxhash
  CODE cold)

ringhold_library(rh_sim_load
  SOURCES load/bank.cpp load/client_connection.cpp load/command_mix.cpp load/exchange.cpp load/http_dialect.cpp load/job_ledger.cpp load/logbook.cpp load/newsroom.cpp load/radio.cpp load/reply_check.cpp load/scan_watch.cpp load/sim_client.cpp load/steady_client.cpp load/talker.cpp load/tenants.cpp load/ticket_line.cpp load/workshop.cpp
  LINKS rh_sim_world rh_sim_check rh_resp
  CODE cold)

ringhold_library(rh_sim_traffic
  SOURCES
    traffic/audience.cpp traffic/crowd.cpp traffic/job_queue.cpp traffic/pipeline_draw.cpp traffic/pipeliner.cpp traffic/referee.cpp
    traffic/stamper.cpp traffic/traffic_client.cpp
  LINKS rh_sim_load
  CODE cold)

ringhold_library(rh_sim_everything
  SOURCES
    everything/call.cpp everything/call_draw.cpp everything/caller.cpp everything/command_draw.cpp everything/key_lender.cpp everything/knobs.cpp
    everything/memory_meter.cpp everything/mixed_client.cpp everything/oracle.cpp everything/plain_store.cpp everything/reply_match.cpp
    everything/json_words.cpp everything/vocabulary.cpp
  LINKS rh_sim_load rh_sim_raft rh_backup rh_commands rh_migration rh_replica rh_upstream
  CODE cold)

ringhold_library(rh_sim_scenario
  SOURCES
    scenario/administrator.cpp scenario/applications.cpp scenario/availability.cpp scenario/chaos.cpp scenario/chaos_edits.cpp scenario/cluster.cpp scenario/edit_meter.cpp scenario/file_editor.cpp scenario/file_editor_hasty.cpp scenario/founding.cpp scenario/large.cpp scenario/long_commands.cpp
    scenario/everything.cpp scenario/ownership_log.cpp scenario/plan.cpp scenario/replica_audit.cpp scenario/run.cpp scenario/run_checks.cpp scenario/script_drill.cpp scenario/store_life.cpp scenario/store_load.cpp scenario/team.cpp
    scenario/chaos_addresses.cpp scenario/chaos_leaders.cpp scenario/drain.cpp scenario/end_watch.cpp scenario/lost_reply_drill.cpp scenario/traffic.cpp scenario/zone_drill.cpp scenario/zones.cpp
    scenario/deposed_leader_drill.cpp scenario/drill_stage.cpp scenario/late_copy_drill.cpp scenario/leaving_worker_drill.cpp scenario/order_drill.cpp scenario/pause_drill.cpp scenario/retry_drill.cpp scenario/rollback_drill.cpp
  LINKS rh_sim_traffic rh_sim_everything rh_sim_load rh_sim_raft rh_dataserver rh_proxy rh_local_network rh_topology
  CODE cold)

ringhold_library(rh_sim_transfer
  SOURCES
    transfer/backup_drill.cpp transfer/bucket.cpp transfer/flush_drill.cpp transfer/folio.cpp transfer/import_drill.cpp transfer/ledger.cpp transfer/redis_master.cpp
    transfer/restore_drill.cpp transfer/run_transfer.cpp transfer/site.cpp transfer/throttled.cpp transfer/throttled_site.cpp transfer/tool.cpp
  LINKS rh_sim_scenario rh_transfer nlohmann_json::nlohmann_json
  CODE cold)

ringhold_library(rh_sim_clients
  SOURCES clients/balancing.cpp clients/outages.cpp clients/replies.cpp clients/tenancy.cpp clients/tracking.cpp clients/users.cpp
  LINKS rh_sim_transfer
  CODE cold)

ringhold_library(rh_sim_caches
  SOURCES caches/cache_site.cpp caches/run_caches.cpp
  LINKS rh_sim_transfer
  CODE cold)

ringhold_library(rh_sim_crowds
  SOURCES
    crowds/burst.cpp crowds/burst_client.cpp crowds/crowd_archive.cpp crowds/crowd_judge.cpp crowds/heavy_commands.cpp crowds/request_draw.cpp
    crowds/run_crowds.cpp
  LINKS rh_sim_clients
  CODE cold)

ringhold_library(rh_sim_raft
  SOURCES
    raft/freshness_check.cpp raft/proposal.cpp raft/raft_chaos.cpp raft/raft_chaos_disk.cpp raft/raft_chaos_net.cpp raft/raft_client.cpp
    raft/raft_group.cpp raft/raft_plan.cpp raft/raft_seat.cpp raft/raft_watch.cpp raft/run_raft.cpp raft/state_hash.cpp
    raft/store_machine.cpp
  LINKS rh_sim_world rh_sim_check rh_raft_io rh_backup rh_commands rh_resp
  CODE cold)

# The simulator counts the memory of its processes.
add_library(ringhold_counted_allocation OBJECT everything/counted_allocation.cpp)
target_link_libraries(ringhold_counted_allocation PRIVATE ringhold_flags)
target_link_options(ringhold_counted_allocation INTERFACE "LINKER:--wrap=malloc,--wrap=realloc,--wrap=posix_memalign,--wrap=free,--wrap=mmap,--wrap=mremap,--wrap=munmap")

add_executable(ringhold-sim main.cpp)
target_link_libraries(ringhold-sim PRIVATE rh_sim_caches rh_sim_crowds rh_sim_clients rh_sim_transfer rh_sim_scenario rh_sim_raft rh_cli ringhold_counted_allocation ringhold_malloc)
ringhold_fast_build(cold ringhold-sim)
foreach(scenario store raft cluster replicas resize everything)
  add_test(NAME sim-${scenario} COMMAND ringhold-sim --scenario ${scenario} --seeds 1..5 WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endforeach()

# The same with the canaries of common/base/bug.h in it.
add_executable(ringhold-sim-broken EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(ringhold-sim-broken PRIVATE rh_sim_caches_broken rh_sim_crowds_broken rh_sim_clients_broken rh_sim_transfer_broken rh_sim_scenario_broken rh_sim_raft_broken rh_cli_broken ringhold_counted_allocation ringhold_malloc)
ringhold_fast_build(cold ringhold-sim-broken)
