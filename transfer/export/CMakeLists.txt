# The parts of an export into a running Redis, and the job that closes the cluster for --finish.
ringhold_library(rh_transfer_export
  SOURCES closing_job.cpp key_encoder.cpp redis_libraries.cpp redis_sender.cpp redis_target.cpp
  LINKS rh_transfer_load rh_transfer_rdb rh_transfer_redis
  CODE cold)
