add_subdirectory(store)
add_subdirectory(lua)
add_subdirectory(commands)
add_subdirectory(scripts)
add_subdirectory(backup)
add_subdirectory(replica)

ringhold_library(rh_dataserver
  SOURCES session/server_info.cpp membership/authority.cpp blocking/pushed_keys.cpp pubsub/channel_registry.cpp session/data_session.cpp session/admin_commands.cpp session/forwarding_client.cpp blocking/replica_acks.cpp membership/joiner.cpp dispatch/executor.cpp migration/followed_values.cpp membership/bootstrap_search.cpp pubsub/held_messages.cpp housekeeping.cpp membership/invitation.cpp pubsub/keyspace_notifications.cpp migration/leader_client.cpp membership/new_group.cpp membership/member_commands.cpp membership/member_keeper.cpp pubsub/publisher.cpp node.cpp shard/ownership.cpp session/parameters.cpp
          session/peer_session.cpp session/peer_control.cpp session/peer_session_waits.cpp dispatch/admission.cpp dispatch/dispatcher.cpp dispatch/forwarder.cpp server.cpp migration/slot_importer.cpp migration/slot_copy.cpp migration/slot_migrator.cpp blocking/stream_waits.cpp blocking/blocked_clients.cpp blocking/wait_queues.cpp
          shard/cache_backups.cpp shard/cache_shard.cpp shard/durable_shard.cpp shard/local_shard.cpp shard/memory_limit.cpp shard/placement.cpp shard/shard_clock.cpp
  LINKS rh_replica rh_backup rh_scripts rh_commands rh_store rh_upstream rh_cluster_admin rh_session rh_reactor)

add_executable(ringhold-dataserver main.cpp)
target_link_libraries(ringhold-dataserver PRIVATE rh_dataserver rh_net rh_server_cli rh_process_probe ringhold_malloc)
target_compile_options(ringhold-dataserver PRIVATE ${RINGHOLD_COLD_CODE})
ringhold_fast_build(ringhold-dataserver)
