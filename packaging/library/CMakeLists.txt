# The C++ client library alone, for a project that takes Ringhold in by FetchContent or add_subdirectory. Needs OpenSSL and
# nothing else; gives that project the target ringhold::client.
find_package(OpenSSL 3.0 REQUIRED)

add_library(ringhold_flags INTERFACE)
target_include_directories(ringhold_flags INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(ringhold_flags INTERFACE -fsigned-char)
target_compile_definitions(ringhold_flags INTERFACE RINGHOLD_VERSION="${PROJECT_VERSION}")

# What the library's folder declares for this project's own build is left out.
function(ringhold_library)
endfunction()
function(ringhold_optimise)
endfunction()
function(ringhold_compile_in_batches)
endfunction()
add_subdirectory(${PROJECT_SOURCE_DIR}/client/library client EXCLUDE_FROM_ALL)
