ringhold_library(rh_dispatch
  SOURCES forwarder.cpp refused_put_backs.cpp
  HOT_SOURCES admission.cpp dispatcher.cpp idle_writes.cpp
  LINKS rh_archive rh_upstream
  CODE cold)
