ringhold_unit_test(json LINKS rh_json nlohmann_json::nlohmann_json)
