ringhold_library(rh_transfer_net
  SOURCES dialer.cpp redis_network.cpp redis_stream.cpp tls_client.cpp
  LINKS rh_net)
