ringhold_library(rh_membership
  SOURCES authority.cpp bootstrap_search.cpp invitation.cpp joiner.cpp member_commands.cpp member_keeper.cpp
          new_group.cpp
  LINKS rh_shard rh_upstream
  CODE cold)
