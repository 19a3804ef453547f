ringhold_library(rh_pubsub
  SOURCES channel_registry.cpp held_messages.cpp keyspace_notifications.cpp publisher.cpp
  LINKS rh_dispatch)
