ringhold_library(rh_users
  SOURCES last_users.cpp settings_publisher.cpp user_keeper.cpp users_file_keeper.cpp users_publisher.cpp
  LINKS rh_upstream rh_acl)
