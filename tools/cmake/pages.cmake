# The browser pages. web/ is built twice, beside the C++ code: alone (the generic pages), and with behaviors/<system>/pages/.

# crema_pages(): the target `pages` has the generic pages; `crema_shipped_pages` is the directory of the others. Without CREMA_WEB there
# are none, and the node says so. A release's source archive has the generic pages built, so a subproject needs no Node.js.
function(crema_pages)
  set(web ${PROJECT_SOURCE_DIR}/web)
  if(CREMA_WEB AND NOT PROJECT_IS_TOP_LEVEL AND EXISTS ${web}/generic/index.html)
    set(generic ${web}/generic)
  elseif(CREMA_WEB AND EXISTS ${web}/package.json)
    find_program(NPM npm)
    if(NOT NPM)
      message(FATAL_ERROR "Crema's browser pages need Node.js and npm. Install them, use a release's source archive, or set CREMA_WEB=OFF.")
    endif()
    set(build ${PROJECT_SOURCE_DIR}/tools/build-pages.sh)
    set(built ${PROJECT_BINARY_DIR}/web)
    set(generic ${built}/web/generic)
    crema_web_sources(sources ${web})
    add_custom_command(
      OUTPUT ${generic}/index.html ${built}/web/dist/index.html
      COMMAND ${build} ${built}
      DEPENDS ${sources} ${build}
      COMMENT "web" VERBATIM)
    set(crema_shipped_pages ${built}/web/dist PARENT_SCOPE)
  endif()
  add_library(${crema_prefix}pages STATIC)
  _crema_embed_pages(${crema_prefix}pages "${generic}")
  target_link_libraries(${crema_prefix}pages PRIVATE crema_flags)
endfunction()

# Excludes files that are installed or generated there during development.
function(crema_web_sources result web)
  file(GLOB entries CONFIGURE_DEPENDS LIST_DIRECTORIES true ${web}/* ${web}/.npmrc)
  set(sources)
  foreach(entry ${entries})
    if(NOT IS_DIRECTORY ${entry})
      list(APPEND sources ${entry})
    elseif(NOT entry MATCHES "/(node_modules|dist|generic)$")
      file(GLOB_RECURSE files CONFIGURE_DEPENDS ${entry}/*)
      list(APPEND sources ${files})
    endif()
  endforeach()
  file(GLOB of_systems CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/behaviors/*/pages/*)
  set(${result} ${sources} ${of_systems} PARENT_SCOPE)
endfunction()
