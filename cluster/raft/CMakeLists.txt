# The log and what stands in it, apart from the core: for whoever stores or sends entries.
ringhold_library(rh_raft_log
  SOURCES log.cpp membership.cpp
  LINKS rh_reactor rh_wire
  CODE cold)

ringhold_library(rh_raft
  SOURCES
    core_append.cpp core_election.cpp core_membership.cpp core_reads.cpp core_replication.cpp core_snapshot.cpp freshness.cpp
  HOT_SOURCES core.cpp
  LINKS rh_raft_log
  CODE cold)
