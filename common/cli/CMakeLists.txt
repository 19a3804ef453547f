ringhold_library(rh_config_file
  SOURCES config_file.cpp
  LINKS rh_base
  CODE cold)
ringhold_library(rh_password
  SOURCES password.cpp
  LINKS rh_base
  CODE cold)
ringhold_library(rh_cli
  SOURCES command_line.cpp
  LINKS rh_config_file rh_reactor CLI11::CLI11
  CODE cold)
ringhold_library(rh_server_cli
  SOURCES memory_budget.cpp password_file.cpp server_flags.cpp
  LINKS rh_cli rh_password rh_net rh_process
  CODE cold)
