# `ninja check`: formatting, clang-tidy and the layering test. Of the test runs, only --soak includes the linters.

find_program(CLANG_FORMAT NAMES clang-format clang-format-14)
find_program(CLANG_TIDY NAMES clang-tidy clang-tidy-14)
if(NOT CLANG_FORMAT OR NOT CLANG_TIDY)
  add_custom_target(check COMMAND ${CMAKE_COMMAND} -E echo "clang-format and clang-tidy are missing: tools/install-deps.sh all"
                    COMMAND ${CMAKE_COMMAND} -E false VERBATIM)
  return()
endif()

set(check_patterns)
foreach(folder actors app behaviors bench cluster config core examples/bank examples/cafe examples/polyglot examples/scanner examples/subscriptions examples/tpcc examples/wholesale http include kernel modules recovery storage testkit tests tools/sandbox)
  list(APPEND check_patterns ${CMAKE_SOURCE_DIR}/${folder}/*.cpp ${CMAKE_SOURCE_DIR}/${folder}/*.hpp)
endforeach()
file(GLOB_RECURSE check_files CONFIGURE_DEPENDS ${check_patterns})

add_custom_target(check_format COMMAND ${CLANG_FORMAT} --dry-run -Werror ${check_files} VERBATIM COMMENT "clang-format")
add_custom_target(check_layering COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/tests/layering_test.py VERBATIM COMMENT "layering")
add_custom_target(check_tidy COMMAND ${CMAKE_SOURCE_DIR}/tools/tidy.py ${CMAKE_BINARY_DIR} VERBATIM USES_TERMINAL COMMENT "clang-tidy")
add_custom_target(check)
add_dependencies(check check_format check_layering check_tidy)

add_test(NAME "lint: clang-format" COMMAND ${CLANG_FORMAT} --dry-run -Werror ${check_files})
add_test(NAME "lint: clang-tidy and thread safety" COMMAND ${CMAKE_SOURCE_DIR}/tools/tidy.py ${CMAKE_BINARY_DIR})
set_tests_properties("lint: clang-format" PROPERTIES LABELS nightly)
set_tests_properties("lint: clang-tidy and thread safety" PROPERTIES LABELS nightly TIMEOUT 5400 COST 3000 PROCESSORS ${cores})
