ringhold_library(rh_events
  SOURCES event_codec.cpp event_exchange.cpp event_file.cpp event_log.cpp event_reply.cpp event_set.cpp server_watch.cpp
    topology_events.cpp
  LINKS rh_topology rh_process rh_wire rh_reactor nlohmann_json::nlohmann_json
  CODE cold)
