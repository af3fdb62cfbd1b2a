# The benchmark programs. They are not part of the default build: bench/run.sh builds the ones that it needs.
add_compile_options(-Wno-missing-field-initializers)  # as in the tests: a record may gain fields

function(crema_bench name)
  add_executable(${name} EXCLUDE_FROM_ALL ${name}.cpp)
  target_link_libraries(${name} PRIVATE crema_flags ${ARGN})
endfunction()

crema_bench(bare_server Boost::headers)
crema_bench(backup_day storage)
crema_bench(bulk_load behaviors actors)
crema_bench(embedded behaviors)
crema_link_node(embedded MODULES ${modules_of_crema})

# tests/bench runs the row `reads`, so the tests build its program.
crema_bench(embedded_reads behaviors)
crema_link_node(embedded_reads MODULES ${modules_of_crema})
set_target_properties(embedded_reads PROPERTIES EXCLUDE_FROM_ALL $<NOT:$<BOOL:${CREMA_TESTS}>>)

# tests/bench runs the row `tpcc`, so the tests build its driver.
add_executable(tpcc_driver tpcc/main.cpp tpcc/population.cpp tpcc/terminals.cpp)
target_link_libraries(tpcc_driver PRIVATE crema_flags)
set_target_properties(tpcc_driver PROPERTIES UNITY_BUILD ${CREMA_UNITY} EXCLUDE_FROM_ALL $<NOT:$<BOOL:${CREMA_TESTS}>>)

add_custom_target(bench DEPENDS bare_server backup_day bulk_load embedded embedded_reads tpcc_driver)

# The allocator that crema itself is linked with.
if(NOT CREMA_SANITIZE)
  target_link_libraries(bulk_load PRIVATE jemalloc::jemalloc)
endif()
