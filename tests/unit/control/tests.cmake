ringhold_unit_test(control LINKS rh_control)
