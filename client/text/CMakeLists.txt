# How replies, status and help look, and how lines of input are split: pure text.
ringhold_library(rh_client_text
  SOURCES characters.cpp format_json.cpp format_redis_cli.cpp help_view.cpp key_scan.cpp key_sizes.cpp
          latency_histogram.cpp line_reader.cpp move_view.cpp output.cpp progress.cpp status_fields.cpp status_table.cpp
          status_view.cpp style.cpp text_table.cpp transfer_words.cpp typed_command.cpp
  LINKS rh_resp rh_command nlohmann_json::nlohmann_json fmt::fmt
  OPTIONS ${RINGHOLD_COLD_CODE})
