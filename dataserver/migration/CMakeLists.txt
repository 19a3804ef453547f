ringhold_library(rh_migration
  SOURCES followed_values.cpp reply_copy.cpp shipment.cpp slot_copy.cpp slot_importer.cpp slot_migrator.cpp
          step_size.cpp write_brake.cpp
  LINKS rh_membership
  CODE cold)
