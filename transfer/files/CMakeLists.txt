# Translates Redis's commands into Ringhold's, and yields a store's keys as records.
ringhold_library(rh_transfer_writes
  SOURCES json_exactness.cpp json_paths.cpp json_writes.cpp redis_writes.cpp store_records.cpp
  LINKS rh_transfer_base rh_backup rh_command rh_json rh_topology)

# RDB files and DUMP payloads as records, and records as an RDB file.
ringhold_library(rh_transfer_rdb
  SOURCES exported_value.cpp rdb_export.cpp rdb_records.cpp
  LINKS rh_transfer_writes rh_transfer_base rh_backup rh_formats)

# What a Redis leaves on its disk, as a source.
ringhold_library(rh_transfer_files
  SOURCES aof_commands.cpp aof_files.cpp aof_replay.cpp aof_source.cpp aof_split.cpp file_kinds.cpp find_files.cpp
          input_file.cpp partition_file.cpp redis_files.cpp scratch_keys.cpp
  LINKS rh_transfer_writes rh_transfer_rdb rh_formats rh_commands rh_scripts ZLIB::ZLIB)
