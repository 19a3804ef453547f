ringhold_library(rh_transactions
  SOURCES clock_offset.cpp completions.cpp coordinator.cpp copy_run.cpp decision.cpp lock_recovery.cpp open_transaction.cpp
          participant.cpp reply_shape.cpp reserved_room.cpp step_log.cpp step_sender.cpp transaction_plan.cpp
  LINKS rh_dispatch
  CODE cold)
