ringhold_library(rh_load
  SOURCES existing_keys.cpp export_jobs.cpp load_job.cpp load_queries.cpp load_step.cpp shard_loader.cpp step_runner.cpp value_digest.cpp
  LINKS rh_json rh_backup rh_commands rh_peer rh_topology)
