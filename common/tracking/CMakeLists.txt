ringhold_library(rh_tracking
  SOURCES invalidations.cpp tracked_keys.cpp tracking_table.cpp
  LINKS rh_command rh_wire rh_reactor rh_base)
