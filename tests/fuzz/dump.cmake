ringhold_fuzzer(dump LINKS rh_formats)
