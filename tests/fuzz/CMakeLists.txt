# Fuzz targets, one per parser of bytes that others send; built only with RINGHOLD_FUZZERS (preset fuzz, needs clang).
# tests/run fuzz runs each of them, first over its seeds in corpus/NAME, then on what libFuzzer makes of them.

# ringhold_fuzzer(NAME LINKS target...) builds NAME_fuzz.cpp into build/fuzz/bin/fuzz-NAME.
function(ringhold_fuzzer name)
  cmake_parse_arguments(ARG "" "" "LINKS" ${ARGN})
  add_executable(fuzz-${name} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_fuzz.cpp)
  target_link_libraries(fuzz-${name} PRIVATE fmt_for_clang ringhold_flags ${ARG_LINKS})
  target_link_options(fuzz-${name} PRIVATE -fsanitize=fuzzer)
  # Whoever builds the fuzzers alone need not know their names.
  add_dependencies(fuzzers fuzz-${name})
endfunction()

add_custom_target(fuzzers)

add_library(fmt_for_clang OBJECT fmt_for_clang.cpp)
target_link_libraries(fmt_for_clang PUBLIC ringhold_flags fmt::fmt)

# Each target's line stands in a file of its own.
file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cmake)
foreach(target ${targets})
  include(${target})
endforeach()
