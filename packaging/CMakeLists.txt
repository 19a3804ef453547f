# What only an installation has; scripts/package makes Debian packages of it.
add_executable(ringhold-check-backup check_backup.cpp)
target_link_libraries(ringhold-check-backup PRIVATE rh_backup rh_cli rh_net)
ringhold_fast_build(cold ringhold-check-backup)
