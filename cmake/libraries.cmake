# The libraries of others. A version is named only where the code needs it.
find_package(Threads REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(nlohmann_json 3.10 REQUIRED)
find_package(cereal REQUIRED)
find_package(CLI11 2.1 REQUIRED)
find_package(fmt 8.1 REQUIRED)
find_package(ZLIB REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(uv REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(xxhash REQUIRED IMPORTED_TARGET libxxhash>=0.8)
pkg_check_modules(lz4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(curl REQUIRED IMPORTED_TARGET libcurl>=7.68)
pkg_check_modules(pugixml REQUIRED IMPORTED_TARGET pugixml)
include(${CMAKE_CURRENT_LIST_DIR}/lua.cmake)

# Before 1.3.1, cereal's target had no namespace.
if(NOT TARGET cereal::cereal)
  add_library(cereal::cereal ALIAS cereal)
endif()

# Only Beast's parser is used, which is all headers. Some packages of these have no files for find_package.
find_path(Boost_INCLUDE_DIR boost/beast/http/basic_parser.hpp HINTS ${Boost_ROOT} ${BOOST_ROOT} PATH_SUFFIXES include REQUIRED)
add_library(ringhold_beast INTERFACE)
target_include_directories(ringhold_beast SYSTEM INTERFACE ${Boost_INCLUDE_DIR})

# Boost.Context switches the stacks of fibers. It is a few instructions, so it is linked statically where possible.
find_library(Boost_CONTEXT_LIBRARY NAMES libboost_context.a boost_context NAMES_PER_DIR
             HINTS ${Boost_ROOT} ${BOOST_ROOT} PATH_SUFFIXES lib REQUIRED)
add_library(ringhold_context INTERFACE)
target_include_directories(ringhold_context SYSTEM INTERFACE ${Boost_INCLUDE_DIR})
target_link_libraries(ringhold_context INTERFACE ${Boost_CONTEXT_LIBRARY})

# Sanitizers bring an allocator of their own.
add_library(ringhold_malloc INTERFACE)
if(NOT RINGHOLD_SANITIZE AND RINGHOLD_MALLOC STREQUAL "jemalloc")
  pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
  # Nothing calls it by name, so the linker has to be told to keep it.
  target_link_options(ringhold_malloc INTERFACE -Wl,--no-as-needed)
  target_link_libraries(ringhold_malloc INTERFACE PkgConfig::jemalloc)
endif()
