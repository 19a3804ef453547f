ringhold_library(rh_peer
  SOURCES command_reader.cpp frame_gate.cpp messages.cpp pong_codec.cpp relay.cpp reply_frames.cpp server_identity.cpp sightings.cpp topology_holder.cpp
  LINKS rh_topology rh_wire rh_resp rh_reactor)
