ringhold_fuzzer(json_path LINKS rh_json)
