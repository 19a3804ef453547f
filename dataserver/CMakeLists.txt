add_subdirectory(store)
add_subdirectory(lua)
add_subdirectory(commands)
add_subdirectory(scripts)
add_subdirectory(backup)
add_subdirectory(load)
add_subdirectory(replica)
add_subdirectory(shard)
add_subdirectory(archive)
add_subdirectory(dispatch)
add_subdirectory(membership)
add_subdirectory(transactions)
add_subdirectory(blocking)
add_subdirectory(pubsub)
add_subdirectory(migration)
add_subdirectory(session)

ringhold_library(rh_dataserver
  SOURCES derived_bound.cpp housekeeping.cpp server.cpp
  LINKS rh_data_session
  CODE cold)

# Only the program knows the proxy, which it runs for --proxy.
add_executable(ringhold-dataserver main.cpp data_server_flags.cpp default_backup.cpp)
target_link_libraries(ringhold-dataserver PRIVATE rh_dataserver rh_proxy_flags rh_local_network rh_net rh_server_cli rh_process_probe ringhold_malloc)
ringhold_fast_build(cold ringhold-dataserver)
