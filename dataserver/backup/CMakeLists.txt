ringhold_library(rh_backup
  SOURCES apply_edits.cpp backup_file.cpp backup_job.cpp backup_reading.cpp backup_records.cpp bounded_restorer.cpp field_items.cpp item_reader.cpp
          journal.cpp journal_file.cpp key_pieces.cpp key_undo.cpp read_back.cpp restore.cpp restorer.cpp seen_keys.cpp stream_items.cpp value_items.cpp
  LINKS rh_json rh_store rh_reactor rh_wire cereal::cereal PkgConfig::lz4 PkgConfig::xxhash)
