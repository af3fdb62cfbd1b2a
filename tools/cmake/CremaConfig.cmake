# find_package(Crema) gives:
#   Crema::crema        the public headers and their implementation; link the library of your system to it
#   Crema::testing      the test kit; for test programs only, as it replaces the C library's file calls
#   crema_add_program   makes the program (crema_add_program.cmake); it links Crema::serve and Crema::pages
#   crema_link_node     links the same into your own executable

include(${CMAKE_CURRENT_LIST_DIR}/crema_add_program.cmake)

# Uses the `prefix` of its caller.
function(_crema_import name archive)
  add_library(Crema::${name} STATIC IMPORTED)
  set_target_properties(Crema::${name} PROPERTIES
    IMPORTED_LOCATION ${prefix}/lib/crema/${archive}
    IMPORTED_LINK_INTERFACE_LANGUAGES CXX
    INTERFACE_INCLUDE_DIRECTORIES ${prefix}/include
    INTERFACE_COMPILE_FEATURES cxx_std_20
    INTERFACE_LINK_LIBRARIES "${ARGN}")
endfunction()

function(_crema_import_all)
  get_filename_component(prefix ${CMAKE_CURRENT_FUNCTION_LIST_DIR} REALPATH)  # CMake may have come through /lib, a link to /usr/lib
  get_filename_component(prefix ${prefix}/../../.. ABSOLUTE)
  set(_crema_libraries "")
  include(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/CremaLibraries.cmake)
  foreach(library ${_crema_libraries})
    if(NOT EXISTS ${library})
      set(Crema_FOUND FALSE PARENT_SCOPE)
      set(Crema_NOT_FOUND_MESSAGE "Crema was built with ${library}, which is missing. Install it, or build Crema on this machine." PARENT_SCOPE)
      return()
    endif()
  endforeach()
  # Only a program that serves gets jemalloc, so tests can run under a sanitizer.
  set(allocator ${_crema_libraries})
  list(FILTER allocator INCLUDE REGEX /libjemalloc)
  list(FILTER _crema_libraries EXCLUDE REGEX /libjemalloc)
  # libcrema.a has all modules. The linker takes only those that a program refers to, and only the shared libraries that they need.
  _crema_import(crema libcrema.a -Wl,--push-state,--as-needed ${_crema_libraries} -Wl,--pop-state -pthread)
  foreach(module ${_crema_modules})
    add_library(Crema::module_${module} ALIAS Crema::crema)
  endforeach()
  set_property(GLOBAL PROPERTY crema_modules ${_crema_modules})
  _crema_import(testing libcrema_testing.a Crema::crema)
  _crema_import(serve libcrema_serve.a Crema::crema ${allocator})
  _crema_import(pages libcrema_pages.a)
  set_property(GLOBAL PROPERTY crema_page_kit ${prefix}/share/crema/web)
endfunction()

if(NOT TARGET Crema::crema)
  _crema_import_all()
endif()
