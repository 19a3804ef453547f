# The C++ client library, ringhold::client: its public headers are ../include/ringhold.
set(library_sources attempts.cpp channel.cpp client.cpp command_traits.cpp exchange.cpp pipeline.cpp reply.cpp
                    reply_conversion.cpp stamper.cpp)

# As the unit tests of this tree link it: on top of the layers.
ringhold_library(rh_client_library
  SOURCES ${library_sources}
  LINKS rh_client_connection rh_command
  INCLUDES ${PROJECT_SOURCE_DIR}/client/include
  CODE cold)

# As it is installed: one archive that holds what it needs of the layers, so that a program which links it needs
# OpenSSL and nothing else. Compiled apart, because it may become a part of shared libraries (PIC), has format/ in
# place of fmt, and writes no log (quiet_log.cpp instead of base/log.cpp).
if(RINGHOLD_SANITIZE OR RINGHOLD_FUZZERS)
  return()
endif()
list(TRANSFORM library_sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
set(layer_sources
  client/connection/connection client/connection/tcp_connect client/connection/tls_connection
  common/base/byte_buffer common/base/check common/base/ids common/base/json_text common/base/large_bytes
  common/base/sha256 common/base/text common/base/text_file common/base/utf8
  common/command/command_table common/command/lookup_error common/command/absent_commands common/command/foreign_types
  # The rows of the table name their parsers.
  common/command/bit_options common/command/command_arguments common/command/effects common/command/envelopes
  common/command/pop_options common/command/scan_options common/command/stream_options common/command/string_options
  common/command/json_options common/command/field_options common/command/geo_options common/command/zset_options
  common/command/wait_time common/types/bit_fields common/base/glob common/base/long_double common/base/slot
  common/tls/alpn common/tls/certificate common/tls/certificate_ends common/disk/files common/tls/own_chain
  common/tls/pem_text common/tls/tls_context common/tls/tls_error common/tls/tls_session common/tls/trust_check
  common/reactor/address common/reactor/stream
  common/resp/reply_element common/resp/reply_number common/resp/reply_parser common/resp/reply_writer)
list(TRANSFORM layer_sources PREPEND ${PROJECT_SOURCE_DIR}/)
list(TRANSFORM layer_sources APPEND .cpp)
add_library(ringhold_client STATIC ${library_sources} ${layer_sources} quiet_log.cpp)
add_library(ringhold::client ALIAS ringhold_client)
set_target_properties(ringhold_client PROPERTIES
  EXPORT_NAME client
  OUTPUT_NAME ringhold-client
  POSITION_INDEPENDENT_CODE ON
  CXX_SCAN_FOR_MODULES OFF
  CXX_VISIBILITY_PRESET hidden
  VISIBILITY_INLINES_HIDDEN ON)
ringhold_compile_in_batches(ringhold_client)
# A program that uses the library need not be written in the same standard.
target_compile_features(ringhold_client PRIVATE cxx_std_23 INTERFACE cxx_std_20)
target_include_directories(ringhold_client PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/client/include>)
target_link_libraries(ringhold_client PRIVATE $<BUILD_INTERFACE:ringhold_flags> OpenSSL::SSL OpenSSL::Crypto)
ringhold_optimise(ringhold_client warm)
# Every header of the real fmt uses this macro, so including one is an error, also on a machine that has them.
target_include_directories(ringhold_client BEFORE PRIVATE format)
target_compile_definitions(ringhold_client PRIVATE FMT_BEGIN_NAMESPACE=the_client_library_may_include_only_fmt_format_h)

# The example of docs/client-library.md. Linked here too, so that an object which the archive lacks is missed at once.
add_executable(client-example ${PROJECT_SOURCE_DIR}/client/example/example.cpp)
target_link_libraries(client-example PRIVATE ringhold::client)
