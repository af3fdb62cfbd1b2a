# libFuzzer (clang): one binary per kind of external input. `crema_fuzz(name [sources])` adds the binary, and a short run over its corpus as
# a test for the preset's ctest.
set(CREMA_FUZZ_SECONDS 10 CACHE STRING "How long each fuzzer runs as a test")

add_custom_target(fuzzers)

function(crema_fuzz name)
  add_executable(${name}_fuzz ${name}_fuzz.cpp ${ARGN})
  target_link_libraries(${name}_fuzz PRIVATE behaviors config http storage)
  add_dependencies(fuzzers ${name}_fuzz)
  target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
  set(found ${CMAKE_CURRENT_BINARY_DIR}/${name})
  file(MAKE_DIRECTORY ${found})
  # New inputs go to the build tree; the corpus in the source tree is read-only.
  add_test(NAME "fuzz: ${name}" COMMAND ${name}_fuzz ${${name}_options} -max_total_time=${CREMA_FUZZ_SECONDS} -max_len=4096 -timeout=10 -rss_limit_mb=2048
           -print_final_stats=1 -artifact_prefix=${found}/ ${found} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  set_tests_properties("fuzz: ${name}" PROPERTIES TIMEOUT 300)
endfunction()

crema_fuzz(http ${CMAKE_SOURCE_DIR}/testkit/sim/transport.cpp)
crema_fuzz(json)
crema_fuzz(journal)
crema_fuzz(settings)
crema_fuzz(tokens)
set(kafka_options -entropic=0)  # each input covers so much code that weighting it takes ten times as long as running it
crema_fuzz(kafka)
target_link_libraries(kafka_fuzz PRIVATE modules_kafka)
crema_fuzz(transport)
target_link_libraries(transport_fuzz PRIVATE cluster_transport)
