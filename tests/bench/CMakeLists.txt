# These programs are built only on request: cmake --build build --target benchmarks
add_custom_target(benchmarks)

# ringhold-raft-node: a replica that only agrees, for tests/bench/raft.
add_executable(ringhold-raft-node raft_node.cpp)
target_link_libraries(ringhold-raft-node PRIVATE rh_raft_io rh_net rh_cli ringhold_malloc)

# ringhold-log-bench: what a replica's log costs on a real disk.
add_executable(ringhold-log-bench log_bench.cpp)
target_link_libraries(ringhold-log-bench PRIVATE rh_raft_io rh_net ringhold_malloc)

ringhold_fast_build(warm ringhold-raft-node ringhold-log-bench)
add_dependencies(benchmarks ringhold-raft-node ringhold-log-bench)

# ringhold-bench: what commands cost inside the process. Built where Google Benchmark is installed.
find_package(benchmark QUIET)
if(NOT benchmark_FOUND)
  message(STATUS "ringhold-bench is not built: Google Benchmark (libbenchmark-dev) is not installed")
  return()
endif()

add_executable(ringhold-bench main.cpp key_bench.cpp large_bench.cpp memory_bench.cpp message_bench.cpp)
target_link_libraries(ringhold-bench PRIVATE rh_commands rh_store rh_raft_io benchmark::benchmark ringhold_malloc)
ringhold_fast_build(warm ringhold-bench)
add_dependencies(benchmarks ringhold-bench)
