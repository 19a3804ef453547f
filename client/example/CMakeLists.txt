cmake_minimum_required(VERSION 4.4)
project(ringhold-example LANGUAGES CXX)

find_package(ringhold 0.2 REQUIRED)
add_executable(example example.cpp)
target_link_libraries(example PRIVATE ringhold::client)
