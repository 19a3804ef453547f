ringhold_library(rh_pubsub
  SOURCES channel_registry.cpp command_monitor.cpp key_tracking.cpp keyspace_notifications.cpp publisher.cpp
  LINKS rh_dispatch
  CODE cold)
