# Runs at installation (package.cmake). Joins the static libraries, and lists the shared libraries that they need.

set(prefix $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX})

# One archive, so that a program needs no particular link order. The members keep their order, because the linker keeps the first copy of an
# inline function.
function(join_archives name)
  message(STATUS "Installing: ${prefix}/lib/crema/${name}")
  set(work ${prefix}/lib/crema/${name}.parts)
  file(REMOVE_RECURSE ${work})
  file(MAKE_DIRECTORY ${work})
  set(script "create joined.a\n")
  foreach(archive ${ARGN})
    cmake_path(GET archive FILENAME part)
    file(CREATE_LINK ${archive} ${work}/${part} SYMBOLIC)  # ar's scripts cannot quote a path
    string(APPEND script "addlib ${part}\n")
  endforeach()
  file(WRITE ${work}/script "${script}save\nend\n")
  execute_process(COMMAND ${ar} -DM INPUT_FILE ${work}/script WORKING_DIRECTORY ${work} COMMAND_ERROR_IS_FATAL ANY)
  if(CMAKE_INSTALL_CONFIG_NAME STREQUAL Release)  # Rust's standard library has debug information
    execute_process(COMMAND ${strip} -D --strip-debug ${work}/joined.a COMMAND_ERROR_IS_FATAL ANY)
  endif()
  file(RENAME ${work}/joined.a ${prefix}/lib/crema/${name})
  file(CHMOD ${prefix}/lib/crema/${name} PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  file(REMOVE_RECURSE ${work})
endfunction()
join_archives(libcrema.a ${engine_archives})
join_archives(libcrema_testing.a ${testing_archives})
if(CMAKE_INSTALL_CONFIG_NAME STREQUAL Release)
  execute_process(COMMAND ${strip} -D --strip-debug libcrema_serve.a libcrema_pages.a WORKING_DIRECTORY ${prefix}/lib/crema COMMAND_ERROR_IS_FATAL ANY)
endif()
list(APPEND CMAKE_INSTALL_MANIFEST_FILES ${CMAKE_INSTALL_PREFIX}/lib/crema/libcrema.a ${CMAKE_INSTALL_PREFIX}/lib/crema/libcrema_testing.a)

# The archives were compiled for exactly the library versions that the program loads. Linking by file name needs no development packages.
execute_process(COMMAND ${objdump} -p ${program} OUTPUT_VARIABLE headers COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ldd ${program} OUTPUT_VARIABLE loaded COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "NEEDED +[^\n]+" needed "${headers}")
list(TRANSFORM needed REPLACE "NEEDED +" "")
list(FILTER needed EXCLUDE REGEX "^(libc|libm|libgcc_s|libstdc\\+\\+|ld-linux[^.]*)\\.so")  # the compiler adds these
set(text "# Written at installation: the modules, and the shared libraries that Crema was built with.\nset(_crema_modules \"${modules}\")\n")
foreach(library ${needed})
  if(NOT loaded MATCHES "\t${library} => (/[^\n]+) \\(")
    message(FATAL_ERROR "${program} needs ${library}, which ldd does not find.")
  endif()
  string(APPEND text "list(APPEND _crema_libraries \"${CMAKE_MATCH_1}\")\n")
endforeach()
file(WRITE ${prefix}/lib/cmake/Crema/CremaLibraries.cmake "${text}")
file(CHMOD ${prefix}/lib/cmake/Crema/CremaLibraries.cmake PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
list(APPEND CMAKE_INSTALL_MANIFEST_FILES ${CMAKE_INSTALL_PREFIX}/lib/cmake/Crema/CremaLibraries.cmake)
