# Scripts on keys: what Lua's side (dataserver/lua) does not know of commands, and those not of Lua.
ringhold_library(rh_scripts
  SOURCES cache_savepoint.cpp long_work.cpp script_calls.cpp script_engine.cpp script_memory.cpp tenant_time_limit.cpp
  LINKS rh_lua rh_fiber rh_commands rh_backup rh_acl rh_command rh_resp rh_reactor rh_base)
