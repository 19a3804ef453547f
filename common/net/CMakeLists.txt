ringhold_library(rh_net
  SOURCES
    busy_signals.cpp handshake_queue.cpp listening_socket.cpp resolver.cpp stream_core.cpp stream_handshake.cpp stream_hub.cpp stream_io.cpp
    stream_memory.cpp tcp_connect.cpp uv_listener.cpp uv_network.cpp
  LINKS rh_loop rh_disk rh_tls)
