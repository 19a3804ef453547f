ringhold_library(rh_topology
  SOURCES cluster_settings.cpp located_json.cpp server_address.cpp servers_file.cpp shard_health.cpp topology.cpp topology_codec.cpp topology_edit.cpp servers_watch.cpp
  LINKS rh_ring rh_tenants rh_status rh_reactor nlohmann_json::nlohmann_json
  CODE cold)
