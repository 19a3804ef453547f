ringhold_library(rh_command
  SOURCES absent_commands.cpp automatic_name.cpp bit_options.cpp command_arguments.cpp command_table.cpp command_traits.cpp effects.cpp envelopes.cpp
          foreign_types.cpp json_options.cpp lookup_error.cpp newer_options.cpp offers.cpp pop_options.cpp scan_options.cpp stream_options.cpp string_options.cpp syntax.cpp wait_time.cpp
  LINKS rh_base)
