ringhold_library(rh_reactor
  SOURCES address.cpp file_saver.cpp read_ahead.cpp stream.cpp wait_report.cpp
  LINKS rh_base)
