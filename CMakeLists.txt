cmake_minimum_required(VERSION 4.4)
project(ringhold VERSION 0.5.0 LANGUAGES CXX)

if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "Ringhold needs GCC 16 or Clang 22, but ${CMAKE_CXX_COMPILER} has the version ${CMAKE_CXX_COMPILER_VERSION}. "
                      "See \"From source\" in docs/install.md, and remove ${PROJECT_BINARY_DIR}/CMakeCache.txt after a change of the compiler.")
endif()

# Within another project (FetchContent): the client library, and nothing that only Ringhold's own build needs.
if(NOT PROJECT_IS_TOP_LEVEL)
  add_subdirectory(packaging/library)
  return()
endif()

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, RelWithDebInfo or Debug" FORCE)
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# No source is a module, and a source that is scanned for modules cannot be compiled in a batch.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

option(RINGHOLD_WERROR "Warnings are errors (development presets)" OFF)
option(RINGHOLD_TESTS "Build the tests" ON)
set(RINGHOLD_SANITIZE "" CACHE STRING "Comma-separated sanitizers, e.g. address,undefined or thread")
set(RINGHOLD_MALLOC "jemalloc" CACHE STRING "Allocator of the two servers: jemalloc or system")
option(RINGHOLD_PRECOMPILED_HEADERS "Read the headers of others once for all sources" ON)
set(RINGHOLD_UNITY 96 CACHE STRING "So many sources are compiled as one, for whole builds; 0: each by itself")
option(RINGHOLD_MERGE_LAYERS "Neighbouring layers become one library, for the batches of RINGHOLD_UNITY" ON)
option(RINGHOLD_FUZZERS "Build the libFuzzer targets (needs clang)" OFF)

include(cmake/libraries.cmake)
include(cmake/ringhold.cmake)

# Layers, lowest first. A folder may use only what stands above it in this list; the link graph enforces it.
add_subdirectory(common)
add_subdirectory(cluster)
add_subdirectory(client)
add_subdirectory(dataserver)
add_subdirectory(proxy)
add_subdirectory(transfer)
include(cmake/install.cmake)
if(RINGHOLD_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
