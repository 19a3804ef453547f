ringhold_library(rh_transfer_storage
  SOURCES directory_store.cpp
  LINKS rh_transfer_base)
