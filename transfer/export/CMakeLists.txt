# The parts of an export into a running Redis, and the job that closes the cluster for --finish.
ringhold_library(rh_transfer_export
  SOURCES closing_job.cpp final_look.cpp key_encoder.cpp key_tally.cpp library_fit.cpp memory_estimate.cpp
          redis_libraries.cpp redis_room.cpp redis_sender.cpp redis_status.cpp redis_target.cpp
  LINKS rh_transfer_load rh_transfer_rdb rh_transfer_redis
  CODE cold)
