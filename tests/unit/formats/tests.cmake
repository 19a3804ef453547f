ringhold_unit_test(formats LINKS rh_formats)
