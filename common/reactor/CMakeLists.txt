ringhold_library(rh_reactor
  SOURCES address.cpp buffer_memory.cpp disk_share.cpp file_saver.cpp network.cpp read_ahead.cpp redis_url.cpp stream.cpp
    wait_report.cpp watched_files.cpp
  LINKS rh_base)
ringhold_library(rh_local_network
  SOURCES local_network.cpp local_stream.cpp
  LINKS rh_reactor)
