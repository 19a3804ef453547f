ringhold_fuzzer(aof LINKS rh_formats)
