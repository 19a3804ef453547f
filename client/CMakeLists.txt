# How replies, status and help look, and how a line is edited: pure text.
ringhold_library(rh_client_view
  SOURCES characters.cpp completion.cpp edit_buffer.cpp format_json.cpp format_redis_cli.cpp help_view.cpp history.cpp
          key_reader.cpp key_scan.cpp key_sizes.cpp latency_histogram.cpp move_view.cpp line_reader.cpp line_view.cpp output.cpp progress.cpp status_fields.cpp status_table.cpp
          status_view.cpp style.cpp syntax_match.cpp text_table.cpp typed_command.cpp
  LINKS rh_resp rh_command nlohmann_json::nlohmann_json fmt::fmt
  OPTIONS ${RINGHOLD_COLD_CODE})

# The C++ client library: a connection that speaks RESP over TLS.
ringhold_library(rh_client
  SOURCES connection.cpp tcp_connect.cpp tls_connection.cpp
  LINKS rh_resp rh_net OpenSSL::SSL fmt::fmt)

# What the program `ringhold` does, by its options.
ringhold_library(rh_client_modes
  SOURCES batch_mode.cpp bigkeys_mode.cpp cluster_mode.cpp interactive_mode.cpp interrupt.cpp latency_mode.cpp line_editor.cpp
          line_editor_keys.cpp live_connection.cpp message_mode.cpp options.cpp password.cpp scan_mode.cpp session.cpp
          settings.cpp stat_mode.cpp status_mode.cpp terminal.cpp whole_input.cpp
  LINKS rh_client rh_client_view rh_cli
  OPTIONS ${RINGHOLD_COLD_CODE})

add_executable(ringhold main.cpp)
target_link_libraries(ringhold PRIVATE rh_client_modes)
target_compile_options(ringhold PRIVATE ${RINGHOLD_COLD_CODE})
ringhold_fast_build(ringhold)
add_subdirectory(library)
