# The values that a data server reports about itself in its pongs.
ringhold_library(rh_status
  SOURCES leader_zones.cpp
  LINKS rh_base)
