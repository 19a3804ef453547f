# What is decided about shards, servers and topologies: values in, values out.
ringhold_library(rh_control
  SOURCES decision.cpp founders.cpp members.cpp mover.cpp part.cpp reconciler.cpp reconciler_edits.cpp reconciler_founding.cpp servers.cpp
  LINKS rh_peer rh_raft_log rh_topology
  OPTIONS ${RINGHOLD_COLD_CODE})
