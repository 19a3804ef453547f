ringhold_library(rh_transfer_base
  SOURCES records.cpp tasks.cpp
  LINKS rh_lua rh_reactor rh_store)
