ringhold_library(rh_transfer_storage
  SOURCES directory_store.cpp object_store.cpp read_ahead.cpp
  LINKS rh_transfer_base)

# This is a separate target, so that the simulator does not link libcurl.
ringhold_library(rh_transfer_s3
  SOURCES archive_secrets.cpp aws_endpoints.cpp aws_settings.cpp command_output.cpp credential_keeper.cpp encrypted_store.cpp open_store.cpp
          s3_credentials.cpp s3_place.cpp s3_replies.cpp s3_signature.cpp s3_store.cpp s3_thread.cpp s3_transfer.cpp
  LINKS rh_transfer_storage rh_tls PkgConfig::curl PkgConfig::pugixml nlohmann_json::nlohmann_json OpenSSL::Crypto Threads::Threads
  CODE cold)
