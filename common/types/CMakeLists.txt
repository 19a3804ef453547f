# The parts of the data types that both the parsers of commands and the store need.
ringhold_library(rh_types
  SOURCES bit_fields.cpp
  LINKS rh_base)
