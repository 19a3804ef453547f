# What the program `ringhold` does, by its options.
ringhold_library(rh_client_modes
  SOURCES batch_mode.cpp bigkeys_mode.cpp cluster_mode.cpp command_words.cpp container_parent.cpp eval_mode.cpp
          events_mode.cpp hotkeys_mode.cpp
          interactive_mode.cpp interrupt.cpp key_completer.cpp latency_mode.cpp live_connection.cpp message_mode.cpp
          option_uses.cpp options.cpp pipe_mode.cpp piped_commands.cpp prompt_subcommand.cpp revoke_mode.cpp scan_mode.cpp
          session.cpp settings.cpp
          sidecar.cpp stat_mode.cpp status_mode.cpp transfer_mode.cpp tunnel.cpp tunnel_listener.cpp tunnel_mode.cpp tunnel_relay.cpp
          tenant_mode.cpp whole_input.cpp
  LINKS rh_password rh_tenants rh_client_connection rh_client_editor rh_client_gates rh_cli
  CODE cold)
