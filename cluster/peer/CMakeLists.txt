ringhold_library(rh_peer
  SOURCES messages.cpp relay.cpp sightings.cpp topology_holder.cpp
  LINKS rh_topology rh_wire rh_resp)
