ringhold_library(rh_transfer_cluster
  SOURCES cluster.cpp resp_connection.cpp
  LINKS rh_transfer_base rh_archive_replies rh_resp rh_command rh_topology)
