# Built by test_client_library.py against the installed package alone, as an outside project would be.
cmake_minimum_required(VERSION 4.4)
project(ringhold-probe LANGUAGES CXX)

find_package(ringhold 0.1 REQUIRED) # a project that was written for the first release still builds
add_compile_options(-Wall -Wextra -Wconversion -Wshadow -Wpedantic -Werror)

add_executable(probe probe.cpp)
target_link_libraries(probe PRIVATE ringhold::client)

# The archive may become a part of somebody's shared library; that library must lack nothing.
add_library(plugin SHARED plugin.cpp)
target_link_libraries(plugin PRIVATE ringhold::client)
target_link_options(plugin PRIVATE -Wl,--no-undefined)
