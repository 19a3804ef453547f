ringhold_fuzzer(users_file LINKS rh_acl)
