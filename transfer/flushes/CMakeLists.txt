ringhold_library(rh_transfer_flushes
  SOURCES flush_source.cpp keeper.cpp kept_flushes.cpp
  LINKS rh_transfer_archive
  CODE cold)
