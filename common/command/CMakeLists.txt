ringhold_library(rh_command
  SOURCES absent_commands.cpp automatic_name.cpp bit_options.cpp command_arguments.cpp command_table.cpp command_traits.cpp effects.cpp envelopes.cpp
          field_options.cpp foreign_types.cpp geo_options.cpp json_options.cpp key_reach.cpp lookup_error.cpp offers.cpp pop_options.cpp scan_options.cpp stream_options.cpp string_options.cpp syntax.cpp wait_time.cpp zset_options.cpp
  LINKS rh_types rh_base)
