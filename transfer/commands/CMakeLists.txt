ringhold_library(rh_transfer
  SOURCES backup.cpp export.cpp export_contents.cpp export_file.cpp export_misfits.cpp export_redis.cpp export_source.cpp
          flush_choice.cpp import.cpp lost_shard.cpp program.cpp restore.cpp tenants.cpp undo_flush.cpp users.cpp users_plan.cpp
  LINKS rh_transfer_archive rh_transfer_export rh_transfer_files rh_transfer_flushes rh_transfer_load rh_transfer_redis
        nlohmann_json::nlohmann_json
  CODE cold)
