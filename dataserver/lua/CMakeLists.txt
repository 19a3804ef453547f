# Lua 5.1 with what scripts may use of it.

# luaS_newlstr(lua_State*, const char*, size_t), which string_table.cpp replaces.
if(CMAKE_SIZEOF_VOID_P EQUAL 8)
  set(new_string _Z12luaS_newlstrP9lua_StatePKcm)
else()
  set(new_string _Z12luaS_newlstrP9lua_StatePKcj)
endif()
target_compile_definitions(ringhold_lua INTERFACE RINGHOLD_LUA_NEW_STRING="${new_string}")
target_link_options(ringhold_lua INTERFACE LINKER:--wrap=${new_string} LINKER:--undefined=__wrap_${new_string})

ringhold_library(rh_lua
  SOURCES bit_library.cpp character_class.cpp interpreter.cpp json_decoder.cpp json_encoder.cpp json_library.cpp
          heap.cpp libraries.cpp long_brackets.cpp string_table.cpp
          json_tokenizer.cpp lua_to_resp.cpp msgpack_library.cpp msgpack_packer.cpp msgpack_unpacker.cpp pattern_match.cpp
          random_numbers.cpp redis_library.cpp resp_to_lua.cpp safe_functions.cpp safe_load.cpp safe_tables.cpp sandbox.cpp script.cpp
          string_patterns.cpp struct_library.cpp text_buffer.cpp
  LINKS rh_base rh_resp rh_command ringhold_lua PkgConfig::xxhash)
