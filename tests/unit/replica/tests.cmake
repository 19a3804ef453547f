ringhold_unit_test(replica LINKS rh_replica rh_sim_world)
target_compile_definitions(unit-replica PRIVATE GOLDEN_BACKUPS="${PROJECT_SOURCE_DIR}/tests/golden/backups")
