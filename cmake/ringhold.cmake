# The one way in which this project declares its targets: same warnings, same sanitizers, same include root.

add_library(ringhold_flags INTERFACE)
target_include_directories(ringhold_flags INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(ringhold_flags INTERFACE -Wall -Wextra -Wconversion -Wshadow -Wno-missing-field-initializers)
target_compile_definitions(ringhold_flags INTERFACE RINGHOLD_VERSION="${PROJECT_VERSION}")
if(RINGHOLD_WERROR)
  target_compile_options(ringhold_flags INTERFACE -Werror)
endif()
# It takes half as long as the usual linker, but warns of what sanitizers define.
if(NOT RINGHOLD_SANITIZE)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=gold RINGHOLD_HAS_GOLD)
  if(RINGHOLD_HAS_GOLD)
    target_link_options(ringhold_flags INTERFACE -fuse-ld=gold)
  endif()
endif()
if(RINGHOLD_SANITIZE)
  target_compile_options(ringhold_flags INTERFACE -fsanitize=${RINGHOLD_SANITIZE} -fno-omit-frame-pointer
                                                  -fno-sanitize-recover=all)
  target_link_options(ringhold_flags INTERFACE -fsanitize=${RINGHOLD_SANITIZE})
  # GCC's own instrumentation makes it see uninitialised variables where there are none (GCC bug 105562 and others).
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_compile_options(ringhold_flags INTERFACE -Wno-maybe-uninitialized)
  endif()
endif()
if(RINGHOLD_FUZZERS)
  # Every object carries coverage; only the fuzz targets link the fuzzing engine.
  target_compile_options(ringhold_flags INTERFACE -fsanitize=fuzzer-no-link)
  target_link_options(ringhold_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()

# Three quarters of a source's compilation would go into headers of others. They are read once, in ringhold_headers. Sources
# still include all that they use, which preset dev checks: it goes without.
function(ringhold_precompile name)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/${name}.cpp CONTENT "")
  add_library(${name} OBJECT ${PROJECT_BINARY_DIR}/${name}.cpp)
  target_link_libraries(${name} PRIVATE ringhold_flags fmt::fmt)
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <chrono> <cstdint> <cstring> <deque> <functional> <map> <memory> <optional> <set> <span> <string>
    <string_view> <utility> <variant> <vector> <fmt/core.h> ${ARGN})
endfunction()
if(RINGHOLD_PRECOMPILED_HEADERS)
  ringhold_precompile(ringhold_headers)
endif()

# ringhold_fast_build(TARGET... [HEADERS ringhold_headers]): for every library and program but those that are compiled with
# flags of their own.
function(ringhold_fast_build)
  cmake_parse_arguments(ARG "" "HEADERS" "" ${ARGN})
  if(NOT ARG_HEADERS)
    set(ARG_HEADERS ringhold_headers)
  endif()
  foreach(target ${ARG_UNPARSED_ARGUMENTS})
    if(TARGET ${ARG_HEADERS})
      target_link_libraries(${target} PRIVATE fmt::fmt)
      target_precompile_headers(${target} REUSE_FROM ${ARG_HEADERS})
    endif()
    ringhold_compile_in_batches(${target})
  endforeach()
endfunction()

function(ringhold_compile_in_batches target)
  if(RINGHOLD_UNITY)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${RINGHOLD_UNITY})
    ringhold_leave_batches(${target})
  endif()
endfunction()

# A source that was edited after the whole build is compiled by itself from then on.
set(RINGHOLD_WHOLE_BUILD ${PROJECT_BINARY_DIR}/whole-build)
if(NOT EXISTS ${RINGHOLD_WHOLE_BUILD})
  file(TOUCH ${RINGHOLD_WHOLE_BUILD})
endif()
function(ringhold_leave_batches target)
  get_target_property(sources ${target} SOURCES)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source OUTPUT_VARIABLE path)
    if(EXISTS ${path} AND ${path} IS_NEWER_THAN ${RINGHOLD_WHOLE_BUILD})
      set_source_files_properties(${source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    endif()
  endforeach()
endfunction()

# For code that runs once in a program's life, or once for each thing that a person types: it compiles in two thirds of the time.
set(RINGHOLD_COLD_CODE $<$<CONFIG:RelWithDebInfo>:-O1>)

# ringhold_library(NAME SOURCES file... LINKS target... [OPTIONS flag...] [INCLUDES folder...])
# Every layer exists twice: as built for release, and (NAME_broken) with the canaries of common/base/bug.h, for
# ringhold-sim-broken alone. Only the sources that include bug.h, which no header does, are compiled a second time; the
# other objects (NAME_same) are in both. The second is built only when something links it.
function(ringhold_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS;OPTIONS;INCLUDES" ${ARGN})
  set(breakable "")
  foreach(source ${ARG_SOURCES})
    cmake_path(ABSOLUTE_PATH source OUTPUT_VARIABLE path)
    set(found "")
    if(EXISTS ${path})  # else it will be generated
      file(STRINGS ${path} found REGEX "include \"common/base/bug.h\"" LIMIT_COUNT 1)
    endif()
    if(found)
      list(APPEND breakable ${source})
    endif()
  endforeach()
  set(same ${ARG_SOURCES})
  list(REMOVE_ITEM same "" ${breakable})
  list(TRANSFORM ARG_LINKS REPLACE "^(rh_.*)$" "\\1_broken" OUTPUT_VARIABLE broken_links)

  set(objects "")
  if(same)
    add_library(${name}_same OBJECT ${same})
    target_link_libraries(${name}_same PUBLIC ringhold_flags ${ARG_LINKS})
    set(objects $<TARGET_OBJECTS:${name}_same>)
  endif()
  add_library(${name} STATIC ${breakable} ${objects})
  target_link_libraries(${name} PUBLIC ringhold_flags ${ARG_LINKS})
  add_library(${name}_broken STATIC EXCLUDE_FROM_ALL ${breakable} ${objects})
  target_compile_definitions(${name}_broken PUBLIC RINGHOLD_BROKEN=1)
  target_link_libraries(${name}_broken PUBLIC ringhold_flags ${broken_links})
  set_target_properties(${name} ${name}_broken PROPERTIES LINKER_LANGUAGE CXX)
  foreach(target ${name} ${name}_same ${name}_broken)
    if(TARGET ${target})
      target_compile_options(${target} PRIVATE ${ARG_OPTIONS})
      target_include_directories(${target} PUBLIC ${ARG_INCLUDES})
      ringhold_fast_build(${target})
    endif()
  endforeach()
endfunction()
