# How replies, status and help look, and how lines of input are split: pure text.
ringhold_library(rh_client_text
  SOURCES characters.cpp format_json.cpp format_redis_cli.cpp help_view.cpp hot_keys.cpp key_scan.cpp key_sizes.cpp
          key_uses.cpp latency_histogram.cpp line_reader.cpp move_view.cpp output.cpp progress.cpp
          protocol_reader.cpp redis_cli_options.cpp reply_pairs.cpp
          status_fields.cpp status_table.cpp status_view.cpp style.cpp subcommand_help.cpp subcommands.cpp text_table.cpp
          transaction_guard.cpp transfer_words.cpp typed_command.cpp
  LINKS rh_resp rh_command rh_json rh_reactor rh_status nlohmann_json::nlohmann_json fmt::fmt
  CODE cold)
