ringhold_library(rh_transfer_base
  SOURCES records.cpp report.cpp tasks.cpp times.cpp
  LINKS rh_fiber rh_reactor rh_store)
