ringhold_library(rh_transfer_net
  SOURCES redis_network.cpp redis_stream.cpp
  LINKS rh_net)
