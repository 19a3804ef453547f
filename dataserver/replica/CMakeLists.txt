ringhold_library(rh_replica
  SOURCES archive_claims.cpp batch_pace.cpp batch_undo.cpp cache_users.cpp client_order.cpp client_stamps.cpp command_outcomes.cpp
          entry_codec.cpp entry_digest.cpp flush_keeper.cpp flush_ranks.cpp flush_record.cpp flush_watch.cpp group_part.cpp
          journal_replay.cpp
          lagging_watches.cpp log_clock.cpp logged_eviction.cpp proposal_queue.cpp replica.cpp replicated_store.cpp replicated_store_ahead.cpp reply_records.cpp
          replicated_store_load.cpp running_batch.cpp shard_state.cpp shared_stamps.cpp slot_locks.cpp slot_moves.cpp step_effects.cpp touched_slots.cpp
          step_fields.cpp transaction_part.cpp transaction_steps.cpp
  LINKS rh_load rh_raft_io rh_scripts rh_backup rh_commands rh_store rh_topology rh_peer rh_wire PkgConfig::xxhash)
