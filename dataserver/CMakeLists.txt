add_subdirectory(store)
add_subdirectory(lua)
add_subdirectory(commands)
add_subdirectory(scripts)
add_subdirectory(backup)
add_subdirectory(replica)

ringhold_library(rh_dataserver
  SOURCES about.cpp authority.cpp brought.cpp channels.cpp client_session.cpp client_session_server.cpp copy_watch.cpp enrolment.cpp executor.cpp followed_values.cpp founder_search.cpp held_messages.cpp housekeeping.cpp invitation.cpp key_events.cpp leader_line.cpp new_group.cpp member_commands.cpp member_keeper.cpp messenger.cpp node.cpp ownership.cpp parameters.cpp
          peer_session.cpp peer_session_control.cpp peer_session_waits.cpp script_job.cpp server.cpp slot_arrivals.cpp slot_copy.cpp slot_mover.cpp stream_waits.cpp waiters.cpp waiters_lines.cpp
  LINKS rh_replica rh_backup rh_scripts rh_commands rh_store rh_upstream rh_cluster_admin rh_session rh_reactor)

add_executable(ringhold-dataserver main.cpp)
target_link_libraries(ringhold-dataserver PRIVATE rh_dataserver rh_net rh_server_cli rh_process_probe ringhold_malloc)
target_compile_options(ringhold-dataserver PRIVATE ${RINGHOLD_COLD_CODE})
ringhold_fast_build(ringhold-dataserver)
