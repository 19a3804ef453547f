# A running Redis as a source: import, --follow, --finish and verify.
ringhold_library(rh_transfer_redis
  SOURCES applier.cpp backlog.cpp copies.cpp cut_over.cpp finish.cpp follow.cpp follow_monitor.cpp function_writes.cpp import.cpp
          key_reader.cpp key_states.cpp master_link.cpp node_replies.cpp position.cpp range_reader.cpp record_spool.cpp
          redis_source.cpp replica_connection.cpp source_state.cpp spanning_write.cpp spool.cpp stale_keys.cpp verify.cpp
          write_batch.cpp write_translator.cpp
  LINKS rh_transfer_load rh_transfer_rdb rh_transfer_writes
  CODE cold)
