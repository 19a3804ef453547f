ringhold_library(rh_resp
  SOURCES double_text.cpp reply_element.cpp reply_number.cpp reply_parser.cpp reply_writer.cpp request_parser.cpp
          split_arguments.cpp
  LINKS rh_base fmt::fmt nlohmann_json::nlohmann_json)
