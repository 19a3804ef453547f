ringhold_library(rh_transfer_archive
  SOURCES archive_check.cpp archive_source.cpp archive_writer.cpp archiver.cpp cache_archiver.cpp catalog.cpp coverage.cpp log_salvage.cpp log_scanner.cpp
          claims.cpp journaled_backup.cpp lone_users.cpp nearest_times.cpp
          file_units.cpp flushed_tenants.cpp flushes.cpp newer_flush.cpp objects.cpp open_load.cpp open_locks.cpp pick_reading.cpp retention.cpp server_files.cpp
          shard_archiver.cpp shard_replay.cpp snapshot_copy.cpp span_reading.cpp volume.cpp
  LINKS rh_transfer_cluster rh_transfer_storage rh_transfer_writes rh_replica PkgConfig::lz4
  CODE cold)
