# `ninja check`: formatting, clang-tidy and the layering test. It is not part of the test run. clang-tidy takes longer than the build, so it
# checks only files that have changed since they last passed.
# Reads the compilation database of this build directory, so generated headers, if any, must have been built.

find_program(CLANG_FORMAT NAMES clang-format clang-format-14)
find_program(CLANG_TIDY NAMES clang-tidy clang-tidy-14)
if(NOT CLANG_FORMAT OR NOT CLANG_TIDY)
  add_custom_target(check COMMAND ${CMAKE_COMMAND} -E echo "clang-format and clang-tidy are missing: tools/install-deps.sh all"
                    COMMAND ${CMAKE_COMMAND} -E false VERBATIM)
  return()
endif()

set(check_patterns)
foreach(folder actors app behaviors bench cluster config core examples/cafe examples/scanner examples/subscriptions http include modules storage tests tools/sandbox)
  list(APPEND check_patterns ${CMAKE_SOURCE_DIR}/${folder}/*.cpp ${CMAKE_SOURCE_DIR}/${folder}/*.hpp)
endforeach()
file(GLOB_RECURSE check_files CONFIGURE_DEPENDS ${check_patterns})

add_custom_target(check_format COMMAND ${CLANG_FORMAT} --dry-run -Werror ${check_files} VERBATIM COMMENT "clang-format")
add_custom_target(check_layering COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/tests/layering_test.py VERBATIM COMMENT "layering")

# One stamp per file. It is current if the file, its project headers and .clang-tidy are unchanged since the last clean check.
# Tests are left out: Catch's macros trip half of the checks.
set(tidy_stamps)
list(TRANSFORM public_headers PREPEND -I OUTPUT_VARIABLE include_options)
list(APPEND include_options -I${CMAKE_SOURCE_DIR}/examples/subscriptions/src)
foreach(file ${check_files})
  file(RELATIVE_PATH name ${CMAKE_SOURCE_DIR} ${file})
  if(NOT name MATCHES "\\.cpp$" OR name MATCHES "(^|/)(tests|testkit)/")
    continue()
  endif()
  set(stamp tidy/${name}.stamp)
  add_custom_command(
    OUTPUT ${CMAKE_BINARY_DIR}/${stamp}
    COMMAND ${CLANG_TIDY} -quiet --extra-arg=-Wno-unknown-warning-option -p ${CMAKE_BINARY_DIR}/tidy ${file}
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++${CMAKE_CXX_STANDARD} -I${CMAKE_SOURCE_DIR} ${include_options} -MM -MT ${stamp} -MF ${stamp}.d ${file}
    COMMAND ${CMAKE_COMMAND} -E touch ${stamp}
    DEPENDS ${file} ${CMAKE_SOURCE_DIR}/.clang-tidy
    DEPFILE ${CMAKE_BINARY_DIR}/${stamp}.d
    WORKING_DIRECTORY ${CMAKE_BINARY_DIR} COMMENT "clang-tidy ${name}" VERBATIM)
  list(APPEND tidy_stamps ${CMAKE_BINARY_DIR}/${stamp})
endforeach()
add_custom_target(check_tidy DEPENDS ${tidy_stamps})
# clang cannot read g++'s precompiled headers, and does not support all of its optimizer options.
add_custom_target(tidy_database COMMAND sed -E "s/-Winvalid-pch.*cmake_pch.hxx[^ ]* -o /-o /; s/ (-f[a-z-]+|--param=[^ ]+)//g" compile_commands.json > tidy/compile_commands.json
                  BYPRODUCTS tidy/compile_commands.json VERBATIM)
add_dependencies(check_tidy tidy_database)
add_custom_target(check)
add_dependencies(check check_format check_layering check_tidy)
