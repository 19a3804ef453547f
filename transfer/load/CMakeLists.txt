ringhold_library(rh_transfer_load
  SOURCES final_look.cpp fit_check.cpp function_plan.cpp job_choice.cpp key_probe.cpp key_sender.cpp load_history.cpp load_plan.cpp
          load_request.cpp load_run.cpp load_source.cpp memory_check.cpp plan_text.cpp selection.cpp shard_feed.cpp target.cpp
  LINKS rh_transfer_cluster rh_load rh_scripts rh_formats
  CODE cold)
