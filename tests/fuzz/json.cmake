ringhold_fuzzer(json LINKS rh_json nlohmann_json::nlohmann_json)
