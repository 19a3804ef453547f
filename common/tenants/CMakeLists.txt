ringhold_library(rh_tenants
  SOURCES tenants.cpp
  LINKS rh_base)
