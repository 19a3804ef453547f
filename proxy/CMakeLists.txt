include(${PROJECT_SOURCE_DIR}/cmake/embed.cmake)

# The dashboard at / and the manual at /docs/, inside the program.
embed_folder(${CMAKE_CURRENT_SOURCE_DIR}/dashboard dashboard.cpp INCLUDE proxy/dashboard.h FUNCTION dashboard_file
  ENDINGS html css js svg)
embed_folder(${PROJECT_SOURCE_DIR}/docs manual.cpp INCLUDE proxy/dashboard.h FUNCTION manual_file
  ENDINGS md yml json svg png INDEX index.md)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/dashboard.cpp ${CMAKE_CURRENT_BINARY_DIR}/manual.cpp)
ringhold_library(rh_dashboard SOURCES ${embedded}
  CODE cold)

ringhold_library(rh_proxy
  SOURCES admin_commands.cpp balancer.cpp cluster_change.cpp control.cpp control_changes.cpp control_leaders.cpp control_members.cpp control_status.cpp
    file_edits.cpp hidden_file.cpp key_use.cpp proxy.cpp proxy_events.cpp proxy_session.cpp proxy_settings.cpp sentinel_commands.cpp sentinel_port.cpp
    servers_file_keeper.cpp traffic_history.cpp worker.cpp
  LINKS rh_users rh_upstream rh_cluster_admin rh_events rh_session rh_reactor
  CODE cold)

# What a main needs to run a proxy.
ringhold_library(rh_proxy_flags
  SOURCES proxy_flags.cpp
  LINKS rh_proxy rh_dashboard rh_server_cli
  CODE cold)

add_executable(ringhold-proxy main.cpp)
target_link_libraries(ringhold-proxy PRIVATE rh_proxy_flags rh_net rh_server_cli rh_process_probe ringhold_malloc)
ringhold_fast_build(cold ringhold-proxy)
