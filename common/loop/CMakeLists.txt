# The real event loop, and the process around it.
ringhold_library(rh_loop
  SOURCES
    cgroup.cpp graceful_stop.cpp job_thread.cpp log_limiter.cpp loop.cpp process.cpp process_resources.cpp service_manager.cpp
    signals.cpp system_rng.cpp uv_timer.cpp wakeup.cpp
  LINKS rh_reactor PkgConfig::uv OpenSSL::Crypto Threads::Threads)
