# The target ringhold_lua: Lua 5.1.5, static and compiled as C++. Debian and Ubuntu package it; elsewhere it is built here.
set(RINGHOLD_LUA_SOURCE_DIR "" CACHE PATH "The unpacked sources of Lua 5.1.5, to use instead of Debian's library")

add_library(ringhold_lua INTERFACE)
if(NOT RINGHOLD_LUA_SOURCE_DIR)
  find_path(LUA_INCLUDES lua.h PATH_SUFFIXES lua5.1)
  find_library(LUA_LIBRARY NAMES liblua5.1-c++.a)
  if(NOT LUA_INCLUDES OR NOT LUA_LIBRARY)
    message(FATAL_ERROR "Lua 5.1 compiled as C++ (liblua5.1-c++.a) was not found. On Debian or Ubuntu, install liblua5.1-0-dev. "
                        "Elsewhere, unpack the sources of Lua 5.1.5, and pass -DRINGHOLD_LUA_SOURCE_DIR=DIR to cmake.")
  endif()
  target_include_directories(ringhold_lua SYSTEM INTERFACE ${LUA_INCLUDES})
  target_link_libraries(ringhold_lua INTERFACE ${LUA_LIBRARY} ${CMAKE_DL_LIBS})
  return()
endif()

set(lua_folder ${RINGHOLD_LUA_SOURCE_DIR})
if(EXISTS ${lua_folder}/src/ldo.c)
  string(APPEND lua_folder /src)
endif()
set(lua_release "")
if(EXISTS ${lua_folder}/ldo.c AND EXISTS ${lua_folder}/lua.h)
  file(STRINGS ${lua_folder}/lua.h lua_release REGEX "LUA_RELEASE.*\"Lua 5\\.1\\.5\"")
endif()
if(NOT lua_release)
  message(FATAL_ERROR "RINGHOLD_LUA_SOURCE_DIR: ${RINGHOLD_LUA_SOURCE_DIR} does not hold the sources of Lua 5.1.5.")
endif()

# Lua 5.1.5 reserves too little stack for a function with many parameters and `...` (CVE-2014-5461). Debian's library has
# this correction; here a copy of the file gets it.
file(READ ${lua_folder}/ldo.c lua_calls)
string(REPLACE "luaD_checkstack(L, p->maxstacksize)" "luaD_checkstack(L, p->maxstacksize + p->numparams)" lua_calls "${lua_calls}")
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/lua/ldo.c CONTENT "@lua_calls@" @ONLY)

set(lua_sources lapi lauxlib lbaselib lcode ldblib ldebug ldump lfunc lgc linit liolib llex lmathlib lmem loadlib lobject lopcodes
                loslib lparser lstate lstring lstrlib ltable ltablib ltm lundump lvm lzio)
list(TRANSFORM lua_sources REPLACE "(.+)" "${lua_folder}/\\1.c")
list(APPEND lua_sources ${PROJECT_BINARY_DIR}/lua/ldo.c)
set_source_files_properties(${lua_sources} PROPERTIES LANGUAGE CXX)
add_library(lua_from_source STATIC ${lua_sources})
# The linker can replace a function of Lua only where the call comes from another object (dataserver/lua/string_table.cpp).
set_target_properties(lua_from_source PROPERTIES UNITY_BUILD OFF)
target_compile_definitions(lua_from_source PRIVATE LUA_USE_POSIX)
target_compile_options(lua_from_source PRIVATE -w)
target_include_directories(lua_from_source SYSTEM PUBLIC ${lua_folder})
target_link_libraries(ringhold_lua INTERFACE lua_from_source)
