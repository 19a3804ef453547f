ringhold_library(rh_archive_replies
  SOURCES archive_replies.cpp
  LINKS rh_raft_io rh_peer
  CODE cold)
ringhold_library(rh_archive
  SOURCES archive_commands.cpp cache_stream.cpp pinned_snapshot.cpp
  LINKS rh_archive_replies rh_shard
  CODE cold)
