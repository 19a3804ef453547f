# The one way in which this project declares its targets: same warnings, same sanitizers, same include root.

add_library(ringhold_flags INTERFACE)
target_include_directories(ringhold_flags INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(ringhold_flags INTERFACE -Wall -Wextra -Wconversion -Wshadow -Wno-missing-field-initializers)
target_compile_definitions(ringhold_flags INTERFACE RINGHOLD_VERSION="${PROJECT_VERSION}")
# Replicas must compute the same bits, also if only some of their processors can fuse a multiplication and an addition.
target_compile_options(ringhold_flags INTERFACE -ffp-contract=off)
# char is unsigned on arm64 by default. Parsers and comparisons must treat bytes above 127 alike everywhere.
target_compile_options(ringhold_flags INTERFACE -fsigned-char)
# A call into a shared library takes one jump less.
target_compile_options(ringhold_flags INTERFACE -fno-plt)
if(NOT RINGHOLD_TESTS)
  # Leaves out what only the simulator needs (common/base/work_count.h), and makes every limits::Knob a constant.
  target_compile_definitions(ringhold_flags INTERFACE RINGHOLD_WITHOUT_TESTS=1)
endif()
if(RINGHOLD_WERROR)
  target_compile_options(ringhold_flags INTERFACE -Werror)
endif()
# Debuggers find the symbols of a packaged program by this ID. Not every compiler adds it by itself.
target_link_options(ringhold_flags INTERFACE -Wl,--build-id)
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
  # xxHash forces the inlining of calls through pointers, which GCC need not manage at -Og.
  target_compile_definitions(ringhold_flags INTERFACE XXH_NO_INLINE_HINTS=1)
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

include(${CMAKE_CURRENT_LIST_DIR}/build_speed.cmake)

# Sets `result` to whether one of the sources includes common/base/bug.h, which no header does.
function(ringhold_has_canaries result)
  set(found "")
  foreach(source ${ARGN})
    cmake_path(ABSOLUTE_PATH source OUTPUT_VARIABLE path)
    if(NOT found AND EXISTS ${path})  # else it will be generated
      file(STRINGS ${path} found REGEX "include \"common/base/bug.h\"" LIMIT_COUNT 1)
    endif()
  endforeach()
  set(${result} "${found}" PARENT_SCOPE)
endfunction()

# ringhold_library(NAME SOURCES file... [HOT_SOURCES file...] LINKS target... [CODE hot|warm|cold] [INCLUDES folder...])
# CODE says how much SOURCES are optimised (build_speed.cmake). HOT_SOURCES are the few of a cold library that every command runs.
#
# Every layer exists twice: as built for release, and (NAME_broken) with the canaries of common/base/bug.h, for
# ringhold-sim-broken alone. The second is built only when something links it, and compiled again only if it has canaries.
function(ringhold_library name)
  get_property(merged GLOBAL PROPERTY ${name}_merged_into)
  if(merged)
    ringhold_add_merged_layer(${merged} ${name} ${ARGN})
    return()
  endif()
  cmake_parse_arguments(ARG "" "CODE" "SOURCES;HOT_SOURCES;LINKS;INCLUDES" ${ARGN})
  if(NOT ARG_CODE)
    set(ARG_CODE warm)
  endif()

  set(hot_objects "")
  if(ARG_HOT_SOURCES)
    add_library(${name}_hot OBJECT ${ARG_HOT_SOURCES})
    target_link_libraries(${name}_hot PRIVATE ringhold_flags ${ARG_LINKS})
    set(hot_objects $<TARGET_OBJECTS:${name}_hot>)
  endif()
  add_library(${name} STATIC ${hot_objects} ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC ringhold_flags ${ARG_LINKS})
  target_include_directories(${name} PUBLIC ${ARG_INCLUDES})

  ringhold_has_canaries(has_canaries ${ARG_SOURCES} ${ARG_HOT_SOURCES})
  if(has_canaries)
    add_library(${name}_broken STATIC EXCLUDE_FROM_ALL ${ARG_SOURCES} ${ARG_HOT_SOURCES})
    # Each canary is found within a few seeds, so their build takes longer than their run. Warnings come from the first build.
    ringhold_fast_build(cold ${name}_broken)
    target_compile_options(${name}_broken PRIVATE -w)
  else()
    add_library(${name}_broken STATIC EXCLUDE_FROM_ALL ${hot_objects} $<TARGET_OBJECTS:${name}>)
    set_target_properties(${name}_broken PROPERTIES LINKER_LANGUAGE CXX)
    add_dependencies(${name}_broken ${name})
  endif()
  list(TRANSFORM ARG_LINKS REPLACE "^(rh_.*)$" "\\1_broken" OUTPUT_VARIABLE broken_links)
  target_compile_definitions(${name}_broken PUBLIC RINGHOLD_BROKEN=1)
  target_link_libraries(${name}_broken PUBLIC ringhold_flags ${broken_links})

  # A source has one batch for all targets, and the last call decides which.
  ringhold_fast_build(${ARG_CODE} ${name})
  if(ARG_HOT_SOURCES)
    ringhold_fast_build(hot ${name}_hot)
  endif()
endfunction()
