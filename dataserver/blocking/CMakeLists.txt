ringhold_library(rh_blocking
  SOURCES blocked_clients.cpp offers.cpp recent_takes.cpp replica_acks.cpp stream_waits.cpp wait_queues.cpp
  LINKS rh_dispatch
  CODE cold)
