# Runs first in cmake --install, with the files that it needs in `needed`: what has not been built is said before anything
# is copied. cluster/up, for one, builds the programs alone.
set(missing "")
foreach(file IN LISTS needed)
  if(EXISTS ${file}.building)  # see compile_in_background in scripts/build.sh
    message(STATUS "Waiting until ${file} is built")
    execute_process(COMMAND flock --shared 0 INPUT_FILE ${file}.building)
  endif()
  if(NOT EXISTS ${file})
    cmake_path(GET file FILENAME name)
    list(APPEND missing ${name})
  endif()
endforeach()
if(missing)
  list(JOIN missing ", " missing)
  message(FATAL_ERROR
    "nothing was installed, because ${missing} has not been built. Build everything with\n"
    "  cmake --build ${build}\n"
    "or install the programs alone, which cluster/up builds, with\n"
    "  cmake --install ${build} --component programs\n")
endif()
