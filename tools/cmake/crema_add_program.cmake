# crema_add_program(<name> SOURCES <file>... [MODULES <module>...] [PAGES <directory>...])
#
# Adds the executable <name>. Its main() calls crema::serve (<crema/serve.hpp>). Link the library of your system to it with
# target_link_libraries(<name> PRIVATE ...), or list its files in SOURCES.
#
# MODULES names the optional parts of Crema that the program has (modules/README.md). By default, it has none.
#
# The program serves the console and the generic pages below /ui/. PAGES adds the pages that <directory>/pages.ts lists (docs/how-to/add-web-pages.md).
# Only PAGES needs Node.js and npm.
function(crema_add_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;MODULES;PAGES")
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR "Usage: crema_add_program(${name} SOURCES <file>... [MODULES <module>...] [PAGES <directory>...])")
  endif()
  add_executable(${name} ${arg_SOURCES})
  crema_link_node(${name} MODULES ${arg_MODULES} PAGES ${arg_PAGES})
endfunction()

# crema_link_node(<target> [MODULES <module>...] [PAGES <directory>...])
#
# The same for an executable that exists already, and starts a crema::node (<crema/node.hpp>). Call it in the target's directory.
function(crema_link_node name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "MODULES;PAGES")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "Usage: crema_link_node(${name} [MODULES <module>...] [PAGES <directory>...])")
  endif()
  target_link_libraries(${name} PRIVATE Crema::serve)
  target_link_options(${name} PRIVATE LINKER:-z,relro,-z,now LINKER:--gc-sections)  # each Rust library is one object
  _crema_link_modules(${name} ${arg_MODULES})
  get_property(kit GLOBAL PROPERTY crema_page_kit)  # not set with CREMA_WEB=OFF
  if(arg_PAGES AND kit)
    _crema_bundle_pages(${name} ${CMAKE_CURRENT_BINARY_DIR}/${name}_files "${arg_MODULES}" ${arg_PAGES})
  else()
    target_link_libraries(${name} PRIVATE Crema::pages)
  endif()
endfunction()

# Links the modules, and adds their table (<crema/serve.hpp>).
function(_crema_link_modules target)
  get_property(known GLOBAL PROPERTY crema_modules)
  set(modules ${ARGN})
  list(REMOVE_DUPLICATES modules)
  set(declarations "")
  set(entries "")
  foreach(module IN LISTS modules)
    if(NOT module IN_LIST known)
      list(JOIN known ", " known)
      message(FATAL_ERROR "MODULES of ${target}: there is no module '${module}'. Choose from: ${known}.")
    endif()
    target_link_libraries(${target} PRIVATE Crema::module_${module})
    string(APPEND declarations "namespace crema::${module} { std::unique_ptr<node_module> make_module(); }\n")
    string(APPEND entries "{\"${module}\", ${module}::make_module}, ")
  endforeach()
  set(table ${CMAKE_CURRENT_BINARY_DIR}/${target}_modules.cpp)
  file(CONFIGURE OUTPUT ${table} @ONLY CONTENT [[
#include <crema/serve.hpp>
@declarations@
std::vector<crema::detail::linked_module> crema::detail::linked_modules() { return {@entries@}; }
]])
  target_sources(${target} PRIVATE ${table})
endfunction()

# _crema_bundle_pages(<target> <bundle> <modules> [<directory>...]): builds the console, the modules' pages and these in the directory
# <bundle>, and embeds it.
function(_crema_bundle_pages target bundle modules)
  get_property(kit GLOBAL PROPERTY crema_page_kit)
  cmake_path(GET kit PARENT_PATH root)
  list(REMOVE_DUPLICATES modules)
  set(directories "")
  foreach(module IN LISTS modules)
    if(EXISTS ${root}/modules/${module}/pages)
      list(APPEND directories ${root}/modules/${module}/pages)
    endif()
  endforeach()
  foreach(directory IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH directory NORMALIZE)
    if(NOT EXISTS ${directory}/pages.ts)
      message(FATAL_ERROR "PAGES of ${target}: ${directory} has no pages.ts. That file lists the pages; see Crema's docs/how-to/add-web-pages.md.")
    endif()
    list(APPEND directories ${directory})
  endforeach()
  find_program(CREMA_NPM npm)
  if(NOT CREMA_NPM)
    message(FATAL_ERROR "PAGES of ${target} needs Node.js 18 or later, and npm. Install them, or remove PAGES.")
  endif()
  set(copy ${CMAKE_BINARY_DIR}/crema-web)
  if(NOT TARGET crema_page_kit)
    _crema_copy_page_kit(${copy})
  endif()
  add_dependencies(${target} crema_page_kit)
  add_custom_command(
    OUTPUT ${bundle}/index.html
    COMMAND node ${copy}/build.mjs --out ${bundle} --depfile ${bundle}.d ${directories}
    DEPENDS ${copy}/copied
    DEPFILE ${bundle}.d
    COMMENT "Bundling the web UI for ${target}" VERBATIM)
  _crema_embed_pages(${target} ${bundle})
endfunction()

# Adds the target crema_page_kit. All programs of a build share one copy, so npm runs once.
function(_crema_copy_page_kit copy)
  get_property(kit GLOBAL PROPERTY crema_page_kit)
  file(GLOB entries CONFIGURE_DEPENDS LIST_DIRECTORIES true ${kit}/*)
  set(sources "")
  foreach(entry IN LISTS entries)
    if(NOT IS_DIRECTORY ${entry})
      list(APPEND sources ${entry})
    elseif(NOT entry MATCHES "/(node_modules|dist|generic)$")
      file(GLOB_RECURSE files CONFIGURE_DEPENDS ${entry}/*)
      list(APPEND sources ${files})
    endif()
  endforeach()
  # Modification times do not show a removed file, or an upgrade to a package whose files are older than the copy.
  set(checksums "")
  foreach(source IN LISTS sources)
    file(SHA256 ${source} checksum)
    string(APPEND checksums "${checksum}  ${source}\n")
  endforeach()
  file(CONFIGURE OUTPUT ${copy}.sha256 CONTENT "@checksums@" @ONLY)
  set(script ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/copy-page-kit.sh)
  add_custom_command(
    OUTPUT ${copy}/copied
    COMMAND bash ${script} ${kit} ${copy} --omit=dev
    COMMAND ${CMAKE_COMMAND} -E touch ${copy}/copied
    DEPENDS ${sources} ${copy}.sha256 ${script}
    COMMENT "Preparing the page kit" VERBATIM)
  add_custom_target(crema_page_kit DEPENDS ${copy}/copied)
endfunction()

# Adds the table of the files in `directory` to a target. Empty: a table without files.
function(_crema_embed_pages target directory)
  set(embed ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/embed-pages.sh)
  set(table ${CMAKE_CURRENT_BINARY_DIR}/${target}_files.cpp)
  set(inputs ${embed})
  if(directory)
    list(APPEND inputs ${directory}/index.html)  # written anew with each bundle
  endif()
  add_custom_command(OUTPUT ${table} COMMAND bash ${embed} ${table} ${directory} DEPENDS ${inputs} VERBATIM)
  target_sources(${target} PRIVATE ${table})
endfunction()
