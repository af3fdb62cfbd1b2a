# The benchmark programs. They are not part of the default build: bench/run.sh builds the ones that it needs.
add_compile_options(-Wno-missing-field-initializers)  # as in the tests: a record may gain fields

function(crema_bench name)
  add_executable(${name} EXCLUDE_FROM_ALL ${name}.cpp)
  target_link_libraries(${name} PRIVATE crema_flags ${ARGN})
endfunction()

crema_bench(bare_server Boost::headers)
crema_bench(many_customers Boost::headers)
crema_bench(commit_cost storage)
crema_bench(backup_day storage)
crema_bench(bulk_load behaviors actors)

# A crema binary for perf, which cannot unwind binaries linked by mold: their code has different offsets in the file and in memory. The flag
# is passed as a library, so that it follows the default linker flag.
crema_add_program(crema_profiled SOURCES ${PROJECT_SOURCE_DIR}/app/main.cpp MODULES ${modules_of_crema})
set_target_properties(crema_profiled PROPERTIES EXCLUDE_FROM_ALL ON)
target_link_libraries(crema_profiled PRIVATE ${crema_parts} -fuse-ld=bfd)

crema_add_program(warehouse SOURCES warehouse.cpp)
set_target_properties(warehouse PROPERTIES EXCLUDE_FROM_ALL ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
target_link_libraries(warehouse PRIVATE crema_flags)

crema_bench(embedded behaviors)
crema_link_node(embedded MODULES ${modules_of_crema})

add_custom_target(bench DEPENDS embedded warehouse bare_server many_customers commit_cost backup_day bulk_load crema_profiled)

# Micro-benchmarks: `ninja bench`, then build/release/bench/micro. Requires Google Benchmark.
find_package(benchmark QUIET)
if(benchmark_FOUND)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/micro/*_bench.cpp)
  add_executable(micro EXCLUDE_FROM_ALL ${sources})
  target_link_libraries(micro PRIVATE crema_flags behaviors actors http benchmark::benchmark_main)
  add_dependencies(bench micro)
endif()

# The allocator that crema itself is linked with.
if(NOT CREMA_SANITIZE)
  foreach(program bulk_load micro)
    if(TARGET ${program})
      target_link_libraries(${program} PRIVATE jemalloc::jemalloc)
    endif()
  endforeach()
endif()
