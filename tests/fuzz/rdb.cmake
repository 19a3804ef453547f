ringhold_fuzzer(rdb LINKS rh_transfer_rdb)
