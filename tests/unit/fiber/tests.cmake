ringhold_unit_test(fiber LINKS rh_fiber)
