# Formats that Redis defines. They know nothing of the store.
ringhold_library(rh_formats
  SOURCES dump_payload.cpp
  LINKS rh_base
  OPTIONS $<$<CONFIG:RelWithDebInfo>:-O3>)
