ringhold_library(rh_shard
  SOURCES cache_backups.cpp cache_identity.cpp cache_journal.cpp clock_steps.cpp formation.cpp local_shard.cpp memory_limit.cpp placement.cpp
  HOT_SOURCES cache_shard.cpp durable_shard.cpp lock_gate.cpp ownership.cpp shard_clock.cpp
  LINKS rh_replica rh_backup rh_scripts rh_commands rh_store rh_control rh_process rh_reactor
  CODE cold)
