ringhold_library(rh_dispatch
  SOURCES admission.cpp dispatcher.cpp forwarder.cpp
  LINKS rh_archive rh_upstream)
