add_subdirectory(base)
add_subdirectory(storage)
add_subdirectory(net)
add_subdirectory(files)
