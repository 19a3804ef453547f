add_subdirectory(connection)
add_subdirectory(text)
add_subdirectory(editor)
add_subdirectory(modes)

add_executable(ringhold main.cpp)
target_link_libraries(ringhold PRIVATE rh_client_modes)
ringhold_fast_build(cold ringhold)
add_subdirectory(library)
