# Golden scripts: see README.md.
add_library(golden_main STATIC EXCLUDE_FROM_ALL golden_main.cpp golden_report.cpp golden_script.cpp)
target_link_libraries(golden_main PUBLIC rh_base)

add_executable(golden-commands golden_commands.cpp golden_session.cpp)
target_link_libraries(golden-commands PRIVATE golden_main rh_commands rh_command rh_resp rh_client_text)
add_test(NAME golden-commands COMMAND golden-commands WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

add_executable(golden-raft golden_raft.cpp raft_disk.cpp raft_disk_lines.cpp raft_notes.cpp raft_requests.cpp raft_script.cpp
               raft_setup.cpp raft_text.cpp raft_world.cpp)
target_link_libraries(golden-raft PRIVATE golden_main rh_raft)
add_test(NAME golden-raft COMMAND golden-raft WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

add_executable(golden-control golden_control.cpp control_leaders.cpp control_members.cpp control_script.cpp control_world.cpp raft_text.cpp)
target_link_libraries(golden-control PRIVATE golden_main rh_control rh_raft)
add_test(NAME golden-control COMMAND golden-control WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

add_executable(golden-upstream golden_upstream.cpp upstream_shard.cpp)
target_link_libraries(golden-upstream PRIVATE golden_main rh_upstream rh_sim_world)
add_test(NAME golden-upstream COMMAND golden-upstream WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})

ringhold_fast_build(cold golden_main golden-commands golden-control golden-raft golden-upstream)
