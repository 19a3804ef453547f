# What shortens the build: precompiled headers for every build, and batches (unity builds) for whole builds.

# GCC collects its garbage from 512 MB on, which most batches do not reach.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(ringhold_flags INTERFACE --param=ggc-min-heapsize=262144)
endif()

# --- precompiled headers ---

# Three quarters of a source's compilation would go into headers of others. They are read once, in ringhold_headers. Sources
# still include all that they use, which preset dev checks: it goes without.
function(ringhold_precompile name)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/${name}.cpp CONTENT "")
  add_library(${name} OBJECT ${PROJECT_BINARY_DIR}/${name}.cpp)
  target_link_libraries(${name} PRIVATE ringhold_flags fmt::fmt)
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <chrono> <cstdint> <cstring> <deque> <functional> <map> <memory> <optional> <set> <span> <string>
    <string_view> <utility> <variant> <vector> <fmt/core.h> ${ARGN})
endfunction()
if(RINGHOLD_PRECOMPILED_HEADERS)
  ringhold_precompile(ringhold_headers)
endif()

# ringhold_fast_build(TARGET... [HEADERS ringhold_headers]): for every library and program but those that are compiled with
# flags of their own.
function(ringhold_fast_build)
  cmake_parse_arguments(ARG "" "HEADERS" "" ${ARGN})
  if(NOT ARG_HEADERS)
    set(ARG_HEADERS ringhold_headers)
  endif()
  foreach(target ${ARG_UNPARSED_ARGUMENTS})
    if(TARGET ${ARG_HEADERS})
      target_link_libraries(${target} PRIVATE fmt::fmt)
      target_precompile_headers(${target} REUSE_FROM ${ARG_HEADERS})
    endif()
    ringhold_compile_in_batches(${target})
  endforeach()
endfunction()

# For targets that optimise less than the precompiled headers do. From version 13 on, GCC would not use the headers for them.
include(CheckCXXCompilerFlag)
check_cxx_compiler_flag(-munroll-only-small-loops RINGHOLD_HAS_SMALL_LOOPS)
set(RINGHOLD_LIKE_HEADERS "")
if(RINGHOLD_HAS_SMALL_LOOPS)
  set(RINGHOLD_LIKE_HEADERS $<$<CONFIG:RelWithDebInfo>:-munroll-only-small-loops> $<$<CONFIG:RelWithDebInfo>:-mvzeroupper>)
endif()

# For code whose speed does not matter, such as what no command on keys runs: it compiles in three quarters of the time.
set(RINGHOLD_COLD_CODE $<$<CONFIG:RelWithDebInfo>:-O1> ${RINGHOLD_LIKE_HEADERS})

# --- batches ---

# A source that is edited after the whole build is compiled by itself from then on. The rest of its target is compiled once
# more, in small batches, so that all cores share that work and the next edit nearby costs less.
set(RINGHOLD_UNITY_AFTER_EDIT 8)
set(RINGHOLD_WHOLE_BUILD ${PROJECT_BINARY_DIR}/whole-build)
if(NOT EXISTS ${RINGHOLD_WHOLE_BUILD})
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
# They must have the same OPTIONS, and merging them must not make a cycle of libraries. GCC inlines less in a large batch, so
# the codecs of proxied commands (rh_wire, rh_peer) stay apart.
function(ringhold_merge library)
  if(RINGHOLD_MERGE_LAYERS)
    set_property(GLOBAL PROPERTY ${library}_layers ${ARGN})
    foreach(layer ${ARGN})
      set_property(GLOBAL PROPERTY ${layer}_merged_into ${library})
    endforeach()
  endif()
endfunction()

ringhold_merge(rh_merged_core rh_base rh_reactor rh_resp rh_command rh_ring)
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
ringhold_merge(rh_merged_transfer rh_transfer_flushes rh_transfer)
ringhold_merge(rh_merged_client rh_client_text rh_client_editor rh_client_modes)
ringhold_merge(rh_merged_sim_load rh_sim_world rh_sim_load)
ringhold_merge(rh_merged_sim_scenario rh_sim_everything rh_sim_scenario rh_sim_raft)

# Notes a layer of `library`, and declares the library after its last layer. Takes the arguments of ringhold_library.
function(ringhold_add_merged_layer library layer)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS;OPTIONS" ${ARGN})
  foreach(variant "" _broken)
    add_library(${layer}${variant} INTERFACE)
    target_link_libraries(${layer}${variant} INTERFACE ${library}${variant})
  endforeach()
  list(TRANSFORM ARG_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  set_property(GLOBAL APPEND PROPERTY ${library}_sources ${ARG_SOURCES})
  set_property(GLOBAL APPEND PROPERTY ${library}_links ${ARG_LINKS})

  foreach(list layers sources links)
    get_property(${list} GLOBAL PROPERTY ${library}_${list})
  endforeach()
  list(GET layers -1 last)
  if(layer STREQUAL last)
    list(REMOVE_ITEM links ${layers})
    list(REMOVE_DUPLICATES links)
    ringhold_library(${library} SOURCES ${sources} LINKS ${links} OPTIONS ${ARG_OPTIONS})
  endif()
endfunction()
