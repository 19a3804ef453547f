# What is decided about shards, servers and topologies: values in, values out.
ringhold_library(rh_control
  SOURCES caches.cpp decision.cpp file_basis.cpp founders.cpp leaders.cpp lost_authority.cpp members.cpp mover.cpp part.cpp reconciler.cpp
    reconciler_edits.cpp reconciler_file.cpp reconciler_founding.cpp servers.cpp
  LINKS rh_peer rh_raft_log rh_topology
  CODE cold)
