# What shortens the build: optimising only where it pays, precompiled headers, and batches (unity builds).

# GCC collects its garbage from 512 MB on, which most batches do not reach.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(ringhold_flags INTERFACE --param=ggc-min-heapsize=262144)
endif()

# --- optimisation ---

# Most of the compiler's time goes into optimising, so each target says how much that is worth:
#   hot   runs for every command or byte
#   warm  has a few paths that every command takes; the default
#   cold  has a small share in the cost of a command, or none
#   test  runs about once for each time that it is compiled; -O0 compiles no faster
set(RINGHOLD_hot_OPTIONS -O3)
set(RINGHOLD_warm_OPTIONS -O2)
set(RINGHOLD_cold_OPTIONS -O1)
set(RINGHOLD_test_OPTIONS -Og -g0)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # These passes take time, and save this code next to no instructions (tests/integration/resources/test_instructions.py).
  foreach(kind hot warm)
    list(APPEND RINGHOLD_${kind}_OPTIONS -fno-devirtualize-speculatively -fno-gcse -fno-ipa-icf -fno-rerun-cse-after-loop)
  endforeach()
  # These take a sixth of the time at -O1. Without them, GCC reports uninitialised values and overrun arrays where there are none.
  # Preset dev looks for both.
  list(APPEND RINGHOLD_cold_OPTIONS -fno-dse -fno-ipa-modref -fno-thread-jumps -fno-tree-dominator-opts -fno-tree-dse
                                    -fno-tree-loop-optimize -fno-tree-pta -fno-inline-functions-called-once -Wno-maybe-uninitialized
                                    -Wno-array-bounds -Wno-stringop-overflow)
endif()

function(ringhold_optimise target kind)
  target_compile_options(${target} PRIVATE "$<$<CONFIG:Release,RelWithDebInfo>:${RINGHOLD_${kind}_OPTIONS}>")
  # Checks as calls and traps compile a quarter faster. They run slower, and a trap tells only where the behaviour was undefined.
  if(kind STREQUAL "test" AND RINGHOLD_SANITIZE MATCHES "address" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_compile_options(${target} PRIVATE --param=asan-instrumentation-with-call-threshold=0 -fsanitize-undefined-trap-on-error)
  endif()
endfunction()

# --- precompiled headers ---

# ringhold_precompile(KIND [HEADER...]): the headers of others are read once for each kind of code. GCC accepts headers that
# were precompiled at a higher level, but then spends that level's time on parts of the source. Sources still include all
# that they use, which preset dev checks: it goes without.
function(ringhold_precompile kind)
  set(name ringhold_${kind}_headers)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/${name}.cpp CONTENT "")
  add_library(${name} OBJECT ${PROJECT_BINARY_DIR}/${name}.cpp)
  target_link_libraries(${name} PRIVATE ringhold_flags fmt::fmt)
  ringhold_optimise(${name} ${kind})
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <chrono> <cstdint> <cstring> <deque> <functional> <map> <memory> <optional> <set> <span> <string>
    <string_view> <utility> <variant> <vector> <fmt/format.h> ${ARGN})
endfunction()
if(RINGHOLD_PRECOMPILED_HEADERS)
  ringhold_precompile(warm)
  ringhold_precompile(cold)
endif()

# ringhold_fast_build(KIND TARGET...): for every library and program but those that are compiled with flags of their own.
function(ringhold_fast_build kind)
  string(REPLACE hot warm headers ringhold_${kind}_headers)
  foreach(target ${ARGN})
    ringhold_optimise(${target} ${kind})
    if(TARGET ${headers})
      target_link_libraries(${target} PRIVATE fmt::fmt)
      target_precompile_headers(${target} REUSE_FROM ${headers})
    endif()
    ringhold_compile_in_batches(${target})
  endforeach()
endfunction()

# --- batches ---

# A source that is edited after the whole build is compiled by itself from then on. The rest of its target is compiled once
# more, in small batches, so that all cores share that work and the next edit nearby costs less.
set(RINGHOLD_UNITY_AFTER_EDIT 8)
set(RINGHOLD_WHOLE_BUILD ${PROJECT_BINARY_DIR}/whole-build)
# When more sources than this have changed, as after a pull, a new whole build is faster.
set(RINGHOLD_EDITED_SOURCES_MAX 100)
set(edited_count 0)
file(GLOB_RECURSE all_sources client/*.cpp cluster/*.cpp common/*.cpp dataserver/*.cpp proxy/*.cpp tests/*.cpp transfer/*.cpp)
foreach(source ${all_sources})
  if(${source} IS_NEWER_THAN ${RINGHOLD_WHOLE_BUILD})  # also if there has been none
    math(EXPR edited_count "${edited_count} + 1")
  endif()
endforeach()
if(edited_count GREATER RINGHOLD_EDITED_SOURCES_MAX)
  file(TOUCH ${RINGHOLD_WHOLE_BUILD})
endif()

function(ringhold_compile_in_batches target)
  if(NOT RINGHOLD_UNITY)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "\\.cpp$")

  set(size ${RINGHOLD_UNITY})
  set(edited "")
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source OUTPUT_VARIABLE path)
    cmake_path(IS_PREFIX PROJECT_BINARY_DIR ${path} is_generated)
    if(is_generated)
      continue()
    elseif(${path} IS_NEWER_THAN ${RINGHOLD_WHOLE_BUILD})
      list(APPEND edited ${source})
      set(size ${RINGHOLD_UNITY_AFTER_EDIT})
    else()
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
    endif()
  endforeach()

  # By position among all sources, so that a source which leaves changes no other batch than its own.
  set(position 0)
  foreach(source ${sources})
    math(EXPR batch "${position} / ${size}")
    math(EXPR position "${position} + 1")
    if(NOT source IN_LIST edited)
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${batch})
    endif()
  endforeach()
endfunction()

# --- merged layers ---

# Each batch instantiates the standard library's templates anew, which takes about 2 s. With RINGHOLD_MERGE_LAYERS, layers
# that use the same templates become one library, under each of their names. List them in the order of their declarations.
# They must be the same kind of CODE, and merging them must not make a cycle of libraries. GCC inlines less in a large batch, so
# the codecs of proxied commands (rh_wire, rh_peer) stay apart.
function(ringhold_merge library)
  if(RINGHOLD_UNITY AND RINGHOLD_MERGE_LAYERS)
    set_property(GLOBAL PROPERTY ${library}_layers ${ARGN})
    foreach(layer ${ARGN})
      set_property(GLOBAL PROPERTY ${layer}_merged_into ${library})
    endforeach()
  endif()
endfunction()

ringhold_merge(rh_merged_core rh_base rh_types rh_tenants rh_status rh_reactor rh_resp rh_command rh_ring)
ringhold_merge(rh_merged_io rh_loop rh_disk rh_tls rh_net)
ringhold_merge(rh_merged_acl rh_acl rh_tracking)
ringhold_merge(rh_merged_formats rh_json rh_formats)
ringhold_merge(rh_merged_upstream rh_upstream rh_users)
ringhold_merge(rh_merged_cli rh_config_file rh_password rh_cli)
ringhold_merge(rh_merged_server rh_process_probe rh_server_cli)
ringhold_merge(rh_merged_topology rh_topology rh_cluster_admin rh_events)
ringhold_merge(rh_merged_raft rh_raft_log rh_raft rh_raft_formats rh_raft_io)
ringhold_merge(rh_merged_replica rh_lua rh_scripts rh_backup rh_load rh_replica)
ringhold_merge(rh_merged_dataserver rh_shard rh_archive rh_dispatch rh_membership rh_transactions rh_blocking rh_pubsub rh_migration rh_data_session rh_dataserver)
ringhold_merge(rh_merged_transfer_files rh_transfer_base rh_transfer_storage rh_transfer_net rh_transfer_writes rh_transfer_rdb rh_transfer_files rh_transfer_cluster)
ringhold_merge(rh_merged_transfer_load rh_transfer_load rh_transfer_redis)
ringhold_merge(rh_merged_transfer rh_transfer_archive rh_transfer_flushes rh_transfer)
ringhold_merge(rh_merged_transfer_process rh_transfer_s3 rh_transfer_process)
ringhold_merge(rh_merged_client rh_client_text rh_client_editor rh_client_gates rh_client_modes)
ringhold_merge(rh_merged_sim_load rh_sim_world rh_sim_load)
ringhold_merge(rh_merged_sim_scenario rh_sim_everything rh_sim_scenario rh_sim_raft)
ringhold_merge(rh_merged_sim_transfer rh_sim_transfer rh_sim_clients)

# Notes a layer of `library`, and declares the library after its last layer. Takes the arguments of ringhold_library.
function(ringhold_add_merged_layer library layer)
  cmake_parse_arguments(ARG "" "CODE" "SOURCES;HOT_SOURCES;LINKS" ${ARGN})
  foreach(variant "" _broken)
    add_library(${layer}${variant} INTERFACE)
    target_link_libraries(${layer}${variant} INTERFACE ${library}${variant})
  endforeach()
  list(TRANSFORM ARG_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  set_property(GLOBAL APPEND PROPERTY ${library}_sources ${ARG_SOURCES})
  list(TRANSFORM ARG_HOT_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  set_property(GLOBAL APPEND PROPERTY ${library}_hot ${ARG_HOT_SOURCES})
  set_property(GLOBAL APPEND PROPERTY ${library}_links ${ARG_LINKS})

  foreach(list layers sources hot links)
    get_property(${list} GLOBAL PROPERTY ${library}_${list})
  endforeach()
  list(GET layers -1 last)
  if(layer STREQUAL last)
    list(REMOVE_ITEM links ${layers})
    list(REMOVE_DUPLICATES links)
    ringhold_library(${library} SOURCES ${sources} HOT_SOURCES ${hot} LINKS ${links} CODE ${ARG_CODE})
  endif()
endfunction()
