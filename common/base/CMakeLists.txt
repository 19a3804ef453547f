ringhold_library(rh_base
  SOURCES byte_buffer.cpp check.cpp checksum.cpp glob.cpp ids.cpp json_text.cpp large_bytes.cpp log.cpp long_double.cpp metrics_writer.cpp nearest_word.cpp password_text.cpp percent_encoding.cpp sha1.cpp sha256.cpp slot.cpp standard_streams.cpp text.cpp text_file.cpp utf8.cpp whole_number.cpp wrapping.cpp
  LINKS fmt::fmt Threads::Threads PkgConfig::xxhash OpenSSL::Crypto)
