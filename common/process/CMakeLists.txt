ringhold_library(rh_process
  SOURCES
    acl_log.cpp audit_log.cpp authenticator.cpp client_filter.cpp client_state.cpp cluster_event.cpp command_event.cpp
    config_parameters.cpp config_table.cpp info_text.cpp info_writer.cpp key_sample.cpp latency_reply.cpp memory_figures.cpp memory_reply.cpp
    metrics_text.cpp protocol_examples.cpp run_id.cpp server_commands.cpp shard_parameters.cpp slowlog.cpp stats.cpp tenant_meter.cpp tenant_view.cpp user_directory.cpp
    wait_watch.cpp
  LINKS rh_acl rh_base rh_reactor rh_resp rh_command OpenSSL::Crypto fmt::fmt
  CODE cold)

# What the operating system says about the process: apart, because it is not deterministic. Linked by the two servers' mains.
ringhold_library(rh_process_probe
  SOURCES
    allocator.cpp process_probe.cpp
  LINKS rh_base rh_net fmt::fmt
  CODE cold)
