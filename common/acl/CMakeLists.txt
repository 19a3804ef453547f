ringhold_library(rh_acl
  SOURCES command_rules.cpp denial.cpp foreign_names.cpp selector.cpp user.cpp user_set.cpp users_file.cpp
  LINKS rh_command rh_tenants rh_status rh_base OpenSSL::Crypto fmt::fmt)
