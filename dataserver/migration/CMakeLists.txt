ringhold_library(rh_migration
  SOURCES followed_values.cpp slot_copy.cpp slot_importer.cpp slot_migrator.cpp
  LINKS rh_membership)
