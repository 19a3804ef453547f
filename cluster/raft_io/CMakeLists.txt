# What stands on the disk and what is sent: for whoever reads it without being a replica.
ringhold_library(rh_raft_formats
  SOURCES
    handshake.cpp identity.cpp kept_list.cpp log_builder.cpp log_index.cpp log_recovery.cpp message_codec.cpp record.cpp sector.cpp
    segment_reader.cpp vote_file.cpp
  LINKS rh_raft_log rh_peer rh_reactor rh_wire
  CODE cold)

ringhold_library(rh_raft_io
  SOURCES
    batch.cpp block_packer.cpp check_messages.cpp clock_watch.cpp consistency_check.cpp driver.cpp driver_archive.cpp driver_checks.cpp
    driver_snapshots.cpp driver_start.cpp driver_waits.cpp file_chores.cpp incoming_link.cpp kept_history.cpp refill.cpp
    lag_watch.cpp log_reader.cpp log_store.cpp log_store_open.cpp outgoing_link.cpp peer_acceptor.cpp segment_writer.cpp
    driver_room.cpp snapshot_files.cpp spare_segment.cpp transport.cpp
  LINKS rh_raft_formats rh_raft
  CODE cold)
