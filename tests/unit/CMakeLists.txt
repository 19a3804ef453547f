# One test binary per layer, named after the folder that it mirrors: build/bin/unit-resp tests common/resp.

# An assertion is one call, without a try block of its own: an exception in it fails the whole case. Tests compile a third faster.
target_compile_definitions(doctest::doctest INTERFACE DOCTEST_CONFIG_SUPER_FAST_ASSERTS)

if(RINGHOLD_PRECOMPILED_HEADERS)
  ringhold_precompile(test <doctest/doctest.h> <filesystem> <random> <thread> <unordered_map>)
  target_link_libraries(ringhold_test_headers PRIVATE doctest::doctest)
endif()

add_library(unit_main STATIC main.cpp)
target_link_libraries(unit_main PUBLIC ringhold_flags doctest::doctest)
target_include_directories(unit_main SYSTEM PUBLIC ${DOCTEST_INCLUDE_DIRS})
target_compile_options(unit_main PRIVATE -Og)

add_custom_target(unit_tests)

# ringhold_unit_test(NAME LINKS target...) builds the files *_test.cpp in the caller's folder and its subfolders.
function(ringhold_unit_test name)
  cmake_parse_arguments(ARG "" "" "LINKS" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*_test.cpp)
  add_executable(unit-${name} ${sources})
  target_link_libraries(unit-${name} PRIVATE unit_main ${ARG_LINKS})
  ringhold_fast_build(test unit-${name})
  add_dependencies(unit_tests unit-${name})
  add_test(NAME unit-${name} COMMAND unit-${name} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endfunction()

# Each layer's line stands in a file of its own folder.
file(GLOB layers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/tests.cmake)
foreach(layer ${layers})
  include(${layer})
endforeach()
include(${PROJECT_SOURCE_DIR}/tests/sim/cases/tests.cmake)
