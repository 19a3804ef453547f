# An assertion is one call, without a try block of its own: an exception in it fails the whole case. Tests compile a third faster.
target_compile_definitions(doctest::doctest INTERFACE DOCTEST_CONFIG_SUPER_FAST_ASSERTS)

if(RINGHOLD_PRECOMPILED_HEADERS)
  ringhold_precompile(ringhold_test_headers <doctest/doctest.h>)
  target_link_libraries(ringhold_test_headers PRIVATE doctest::doctest)
endif()

add_subdirectory(unit)
add_subdirectory(golden)
add_subdirectory(sim)
if(RINGHOLD_FUZZERS)
  add_subdirectory(fuzz)
endif()
add_subdirectory(bench)
