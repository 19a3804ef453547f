ringhold_library(rh_session
  SOURCES
    access.cpp acl_commands.cpp blocked_command.cpp client_commands.cpp client_pause.cpp client_tracker.cpp
    command_docs.cpp command_info.cpp command_keys.cpp command_timer.cpp connection_commands.cpp
    event_recorder.cpp handshake_commands.cpp help_text.cpp invalidation_queue.cpp monitor.cpp outcome.cpp reply_queue.cpp reply_stream.cpp
    request_runner.cpp resp_session.cpp shutdown_arguments.cpp subscriber.cpp tenant_limits.cpp tracking_options.cpp transaction.cpp
    transaction_runner.cpp turn_share.cpp
  LINKS rh_tracking rh_process rh_base rh_reactor rh_resp rh_http rh_command fmt::fmt
  CODE hot)
