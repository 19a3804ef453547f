ringhold_library(rh_data_session
  SOURCES admin_commands.cpp ended_series.cpp forwarding_client.cpp parameters.cpp peer_control.cpp refused_writes.cpp script_reports.cpp
          server_events.cpp server_info.cpp server_settings.cpp settings_file.cpp shutdown_command.cpp
  HOT_SOURCES data_session.cpp held_memory.cpp link_memory.cpp merged_replies.cpp open_requests.cpp peer_commands.cpp
              peer_routing.cpp peer_session.cpp
  LINKS rh_transactions rh_blocking rh_pubsub rh_migration rh_users rh_cluster_admin rh_events rh_session
  CODE cold)
