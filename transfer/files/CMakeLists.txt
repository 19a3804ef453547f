# Redis's commands as Ringhold's, and a store's keys as records.
ringhold_library(rh_transfer_writes
  SOURCES redis_writes.cpp store_records.cpp
  LINKS rh_transfer_base rh_backup rh_command rh_topology)
