ringhold_library(rh_transfer_process
  SOURCES option_uses.cpp options.cpp progress_lines.cpp work_dir.cpp
  LINKS rh_transfer rh_transfer_net rh_transfer_s3 rh_cli rh_password
  CODE cold)
