# crema_add_program(<name> SOURCES <file>... [PAGES <directory>])
#
# Adds the executable <name>. Its main() calls crema::serve (<crema/serve.hpp>). Link the library of your system to it with
# target_link_libraries(<name> PRIVATE ...), or list its files in SOURCES.
#
# The program serves the console and the generic pages below /ui/. With PAGES it serves the files of <directory> there instead. They are
# embedded again whenever <directory>/index.html changes, which may be the output of a custom command.
function(crema_add_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" PAGES SOURCES)
  if(arg_UNPARSED_ARGUMENTS OR NOT arg_SOURCES)
    message(FATAL_ERROR "Usage: crema_add_program(${name} SOURCES <file>... [PAGES <directory>])")
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE Crema::serve)
  target_link_options(${name} PRIVATE LINKER:-z,relro,-z,now)
  if(arg_PAGES)
    cmake_path(ABSOLUTE_PATH arg_PAGES)
    _crema_embed_pages(${name} ${arg_PAGES})
  else()
    target_link_libraries(${name} PRIVATE Crema::pages)
  endif()
endfunction()

# Adds the table of the files in `directory` to a target. Empty: a table without files.
function(_crema_embed_pages target directory)
  set(embed ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/embed-pages.sh)
  set(table ${CMAKE_CURRENT_BINARY_DIR}/${target}_files.cpp)
  set(inputs ${embed})
  if(directory)
    list(APPEND inputs ${directory}/index.html)
  endif()
  add_custom_command(OUTPUT ${table} COMMAND bash ${embed} ${table} ${directory} DEPENDS ${inputs} VERBATIM)
  target_sources(${target} PRIVATE ${table})
endfunction()
