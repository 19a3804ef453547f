ringhold_library(rh_transactions
  SOURCES all_keys_gauge.cpp all_keys_view.cpp attempt_locks.cpp clock_offset.cpp completions.cpp coordinator.cpp copy_fetch.cpp copy_plan.cpp
          copy_run.cpp copy_source.cpp decision.cpp element_move.cpp
          locked_key_reader.cpp locked_shards.cpp group_attempt.cpp group_decision.cpp group_members.cpp group_plan.cpp group_writes.cpp
          lock_recovery.cpp open_transaction.cpp part_check.cpp participant.cpp reply_shape.cpp reserved_room.cpp shard_watch.cpp
          step_log.cpp step_sender.cpp transaction_plan.cpp transaction_queue.cpp
  LINKS rh_dispatch
  CODE cold)
