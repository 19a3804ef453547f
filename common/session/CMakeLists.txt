ringhold_library(rh_session
  SOURCES
    client_commands.cpp command_docs.cpp command_info.cpp command_keys.cpp command_timer.cpp connection_commands.cpp
    handshake_commands.cpp help_text.cpp listed_rows.cpp reply_queue.cpp resp_session.cpp resp_session_exec.cpp
    resp_session_messages.cpp resp_session_replies.cpp resp_session_transactions.cpp resp_session_waits.cpp
    shutdown_arguments.cpp subscriptions.cpp transaction.cpp turn_share.cpp
  LINKS rh_process rh_base rh_reactor rh_resp rh_http rh_command fmt::fmt
  OPTIONS $<$<CONFIG:RelWithDebInfo>:-O3>)
