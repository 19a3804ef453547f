# One test binary per layer, named after the folder that it mirrors: build/bin/unit-resp tests common/resp.
add_library(unit_main STATIC main.cpp)
target_link_libraries(unit_main PUBLIC ringhold_flags doctest::doctest)
target_include_directories(unit_main SYSTEM PUBLIC ${DOCTEST_INCLUDE_DIRS})
target_compile_options(unit_main PRIVATE -Og)

add_custom_target(unit_tests)

# ringhold_unit_test(NAME LINKS target...) builds tests/unit/NAME/*_test.cpp.
function(ringhold_unit_test name)
  cmake_parse_arguments(ARG "" "" "LINKS" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*_test.cpp)
  add_executable(unit-${name} ${sources})
  target_link_libraries(unit-${name} PRIVATE unit_main ${ARG_LINKS})
  # Test code runs once for each time that it is compiled; -O0 could not use the precompiled headers.
  # A failed assertion names its line without debug information.
  target_compile_options(unit-${name} PRIVATE $<$<CONFIG:RelWithDebInfo>:-g0>)
  # Nor could -Og use those of a build without optimization.
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug" OR CMAKE_CXX_FLAGS_DEBUG MATCHES "-O[^0]")
    target_compile_options(unit-${name} PRIVATE -Og ${RINGHOLD_LIKE_HEADERS})
  endif()
  ringhold_fast_build(unit-${name} HEADERS ringhold_test_headers)
  add_dependencies(unit_tests unit-${name})
  add_test(NAME unit-${name} COMMAND unit-${name})
endfunction()

# Each layer's line stands in a file of its own folder.
file(GLOB layers CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/tests.cmake)
foreach(layer ${layers})
  include(${layer})
endforeach()
