ringhold_unit_test(acl LINKS rh_acl)
