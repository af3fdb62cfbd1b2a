# One Catch2 binary per folder (tests/<folder>/*_test.cpp), and the Python suites that run the real binary.
find_package(Catch2 REQUIRED)
include(Catch)
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
  include_directories(support/catch3)
else()
  set(fail_without_a_test -w NoTests)  # the default in version 3
endif()

# Adding a field at the end of a record must not break tests that do not initialize it.
# In Clang, the later -Wextra enables the warning again.
add_compile_options(-Wno-missing-field-initializers $<$<CXX_COMPILER_ID:Clang>:-Wno-error=missing-field-initializers>)

# Only this file is compiled with the path of the source tree, so ccache can reuse all others in another checkout.
add_library(test_support STATIC ${CMAKE_SOURCE_DIR}/tests/support/source_directory.cpp)
target_link_libraries(test_support PUBLIC crema_flags)
target_compile_definitions(test_support PRIVATE CREMA_SOURCE_DIRECTORY="${CMAKE_SOURCE_DIR}")

# Labels choose the tests: ./test.sh runs "default" (docs/adr/0068), --all everything but "nightly", and --soak everything.
# The Catch2 cases of these binaries that have the tag get it as their label.
set(actors_tests_tag nightly)
set(sim_tests_tag nightly)
set(flow_tests_tag slow)
set(testkit_tests_tag slow)
set(default_binaries behaviors_tests flow_tests actors_tests actors_threads_tests testkit_tests)
add_custom_target(default_tests)
add_dependencies(default_tests crema ${default_binaries})

crema_precompile(test_headers OPTIONS -O0 HEADERS <catch2/catch.hpp>)

set(suite_timeout_s 5400)  # only a hang reaches it, even on a busy machine

# crema_nightly(NAME COMMAND…): a test that only --soak runs.
function(crema_nightly name)
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS nightly TIMEOUT ${suite_timeout_s})
endfunction()

function(crema_test_binary target folder links)
  add_executable(${target} ${ARGN})
  target_link_libraries(${target} PRIVATE crema_flags test_support Catch2::Catch2WithMain ${links})
  crema_compile_together(${target} 24 test_headers)  # a group of this size takes about 2 GiB to compile
  target_compile_options(${target} PRIVATE -O0)  # halves the tests' compile time; the code under test keeps its optimization
  if(folder MATCHES "^(actors|flow|sim|testkit)$")
    set(cost COST 20)  # some take a minute, so they begin before the short tests
  endif()
  set(label cases)
  if(target IN_LIST default_binaries)
    set(label default-cases)
  endif()
  # Tests run outside the source tree, so that none can depend on its working directory.
  # A name that ctest splits (one with a semicolon) would match no test, and pass.
  set(options EXTRA_ARGS ${fail_without_a_test} TEST_PREFIX "${folder}:" WORKING_DIRECTORY / PROPERTIES TIMEOUT 900 ${cost}
              SKIP_REGULAR_EXPRESSION left.out:)
  set(tag ${${target}_tag})
  if(tag)
    catch_discover_tests(${target} TEST_SPEC [${tag}] ${options} LABELS ${tag}-cases)
    set(untagged TEST_SPEC ~[${tag}])
  endif()
  catch_discover_tests(${target} ${untagged} ${options} LABELS ${label})
endfunction()

# crema_tests(folder LINKS … WITH FILES… APART FILE LINKS…): builds the tests in a/b as the target b_tests, with names "b:…".
# WITH lists further sources, or patterns. APART's file becomes a separate binary, <folder>_<file>_tests, so that a sanitizer can build it alone.
function(crema_tests name)
  cmake_parse_arguments(arg "" "" "LINKS;WITH;APART" ${ARGN})
  get_filename_component(room ${name} NAME)
  crema_sources(sources ${CMAKE_SOURCE_DIR}/tests ${name} *_test.cpp)
  if(arg_APART)
    list(POP_FRONT arg_APART file)
    list(REMOVE_ITEM sources ${CMAKE_SOURCE_DIR}/tests/${name}/${file}_test.cpp)
    crema_test_binary(${room}_${file}_tests ${room} "${arg_APART}" ${CMAKE_SOURCE_DIR}/tests/${name}/${file}_test.cpp)
  endif()
  list(TRANSFORM arg_WITH PREPEND ${CMAKE_SOURCE_DIR}/tests/${name}/)
  if(arg_WITH)
    file(GLOB arg_WITH CONFIGURE_DEPENDS ${arg_WITH})
  endif()
  crema_test_binary(${room}_tests ${room} "${arg_LINKS}" ${sources} ${arg_WITH})
endfunction()

crema_sources(sources ${CMAKE_SOURCE_DIR}/tests behaviors *_test.cpp)
file(GLOB system_tests CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/behaviors/*/tests/*_test.cpp)
file(GLOB flows CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/behaviors/*/tests/*flow_test.cpp)
list(REMOVE_ITEM system_tests ${flows})  # they need a node, which the tests of pure rules do not link
crema_test_binary(flow_tests flow "simulation;faulty_disk" ${flows} sim/campaign_test.cpp)
crema_test_binary(behaviors_tests behaviors "behaviors;testkit_rules" ${sources} ${system_tests})
crema_tests(core LINKS behaviors testkit_rules WITH declaration/unseen_evolve.cpp)
set_source_files_properties(core/declaration/unseen_evolve.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
get_property(modules GLOBAL PROPERTY crema_modules)
list(TRANSFORM modules PREPEND modules_ OUTPUT_VARIABLE module_libraries)
file(GLOB module_tests CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/modules/*/tests/*_test.cpp)
set(client_tests ${CMAKE_SOURCE_DIR}/modules/notifications/tests/webhook_test.cpp ${CMAKE_SOURCE_DIR}/modules/otlp/tests/otlp_test.cpp)
list(REMOVE_ITEM module_tests ${client_tests})  # they are part of outbound_tests, which a sanitizer runs
crema_test_binary(modules_tests modules "${module_libraries};actors;testkit_rules" ${module_tests})
crema_tests(storage LINKS storage faulty_disk WITH kv/directory/*_test.cpp)
crema_tests(config LINKS app_module behaviors)
_crema_link_modules(config_tests ${modules})
crema_tests(core/base/process LINKS core_base_process)
crema_tests(core/base/telemetry LINKS core_base_telemetry spdlog::headers)
crema_tests(http/identity LINKS http_identity)
crema_tests(core/feed LINKS core_feed)
crema_sources(sources ${CMAKE_SOURCE_DIR}/tests cluster/transport *_test.cpp)
crema_test_binary(cluster_transport_tests cluster cluster_transport ${sources})
crema_tests(actors LINKS testkit behaviors_breakfast behaviors_cafeteria behaviors_rewards WITH books.cpp scenarios.cpp stepped_node.cpp stepped_shards.cpp test_system.cpp APART threads actors behaviors_cafeteria)
crema_tests(cluster LINKS cluster_member faulty_disk APART threads cluster_member behaviors_cafeteria)
crema_tests(http LINKS http ZLIB::ZLIB zstd::zstd APART server http)
crema_tests(app/outbound LINKS modules_notifications modules_otlp Boost::headers OpenSSL::SSL)
target_sources(outbound_tests PRIVATE ${client_tests})

# Additions to the test kit for Crema's own simulations. `simulation` runs the five systems.
file(GLOB workloads_of_systems CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/behaviors/*/tests/workload.cpp)
foreach(system ${systems})
  if("${CMAKE_SOURCE_DIR}/behaviors/${system}/tests/workload.cpp" IN_LIST workloads_of_systems)
    string(APPEND declared_workloads "namespace crema::${system} { sim::workload simulated_workload(); }\n")
    list(APPEND workloads "${system}::simulated_workload()")
  endif()
endforeach()
list(JOIN workloads ", " workloads)
configure_file(sim/workloads.cpp.in workloads.cpp @ONLY)
set(campaigns campaign isolation outage reverted_disk)
list(TRANSFORM campaigns REPLACE ".+" "${CMAKE_SOURCE_DIR}/tests/sim/\\0.cpp")
add_library(simulation STATIC ${campaigns} ${workloads_of_systems} ${CMAKE_CURRENT_BINARY_DIR}/workloads.cpp)
target_link_libraries(simulation PUBLIC behaviors testkit)
# `full_simulation` adds the café with its payments, and the runs of shards, liveness and backups.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tests/sim/*.cpp)
list(FILTER sources EXCLUDE REGEX "(_test|/main)\\.cpp$")
list(REMOVE_ITEM sources ${campaigns})
add_library(full_simulation STATIC ${sources})
target_link_libraries(full_simulation PUBLIC simulation cafe_domain PRIVATE modules_payments_testing xxhash::xxhash)
foreach(target simulation full_simulation)
  crema_compile_together(${target} 0 common_headers)
  crema_seldom(${target})
endforeach()
add_executable(crema-sim ${CMAKE_SOURCE_DIR}/tests/sim/main.cpp)
target_compile_options(crema-sim PRIVATE -O0)
target_link_libraries(crema-sim PRIVATE crema_flags full_simulation faulty_disk CLI11::headers)
crema_sources(sources ${CMAKE_SOURCE_DIR}/tests sim *_test.cpp)
list(FILTER sources EXCLUDE REGEX "/campaign_test\\.cpp$")
crema_test_binary(sim_tests sim "full_simulation;faulty_disk" ${sources})
crema_tests(testkit LINKS testkit behaviors WITH box_office.cpp ../actors/stepped_node.cpp)
# mold keeps the first copy of an inline function on its command line. The tests' unoptimized copies make the engine 2.5 times as slow.
foreach(target actors_tests cluster_tests crema-sim flow_tests sim_tests storage_tests testkit_tests)
  target_link_options(${target} PRIVATE $<TARGET_FILE:core> $<TARGET_FILE:storage>)
  if(NOT target STREQUAL storage_tests)
    target_link_options(${target} PRIVATE $<TARGET_FILE:actors>)
  endif()
endforeach()
add_test(NAME "simulation: 80 more seeds of clusters" COMMAND crema-sim --nodes 3 --seeds 21-100)  # sim/campaign_test.cpp has the first
add_test(NAME "simulation: 4 more seeds of payments" COMMAND crema-sim --payments --seeds 25-28)  # sim/cafe/payments_test.cpp has the first
add_test(NAME "simulation: 20 seeds of clusters without placements" COMMAND crema-sim --nodes 3 --shards 3 --unplaced --seeds 20)
add_test(NAME "simulation: 20 seeds of microservices" COMMAND crema-sim --microservices --seeds 20)
add_test(NAME "simulation: 2 seeds of microservices on nodes of their own" COMMAND crema-sim --microservices --nodes 3 --seeds 5-6)
add_test(NAME "simulation: 6 seeds of backups" COMMAND crema-sim --backup --seeds 6)
add_test(NAME "simulation: two processes come to the same hashes"
         COMMAND bash -c [=[diff <("$0" --seeds 50 --verbose | head -n 50) <("$0" --seeds 50 --verbose | head -n 50)]=] $<TARGET_FILE:crema-sim>)

# The soak's simulations. Most take 10 to 30 seconds of processor time, to fit the soak's budget (docs/HACKING.md#the-soak). The seeds
# follow those of CI, unless a test case asserts something about all its seeds together.
function(crema_simulation subject seeds program)
  set(name "simulation: ${subject}, seeds ${seeds}")
  if(program STREQUAL crema-sim)
    crema_nightly(${name} crema-sim ${ARGN} --seeds ${seeds})
  else()
    crema_nightly(${name} ${program} ${ARGN} ${fail_without_a_test})
    set_tests_properties(${name} PROPERTIES ENVIRONMENT CREMA_SEEDS=${seeds})
  endif()
endfunction()
crema_simulation("every system" 201-1000 crema-sim)
crema_simulation("clusters" 101-300 crema-sim --nodes 3)
crema_simulation("large clusters" 1-100 crema-sim --nodes 5)
crema_simulation("shards on more nodes than replicas" 41-70 crema-sim --nodes 5 --shards 3)
crema_simulation("clusters without placements" 21-70 crema-sim --nodes 3 --shards 3 --unplaced)
crema_simulation("microservices" 21-170 crema-sim --microservices)
crema_simulation("microservices on nodes of their own" 7-16 crema-sim --microservices --nodes 3)
crema_simulation("backups" 7-36 crema-sim --backup)
crema_simulation("liveness" 1-84 crema-sim --liveness)
crema_simulation("payments" 29-150 crema-sim --payments)
crema_simulation("payments with refunds and a restore" 554-554 crema-sim --payments)
crema_simulation("payments in clusters" 1-60 crema-sim --payments --nodes 3)
crema_simulation("payments in shards" 1-80 crema-sim --payments --shards 3)
crema_simulation("payments in microservices" 1-1 crema-sim --payments --microservices --nodes 3)
crema_simulation("failing chains" 1-40 flow_tests "*: given faults and failing chains*")
crema_simulation("a café" 1-25 sim_tests "simulated: *")
crema_simulation("compared layouts" 4-8 sim_tests "compared: *")
crema_simulation("senders" 2-8 sim_tests "senders: *")
crema_simulation("reverted disks" 1-25 sim_tests "reverted: *")
crema_simulation("restored twins" 1-30 sim_tests "restored: *")
crema_nightly("model: the commit protocol of chains" ${CMAKE_SOURCE_DIR}/tests/model/check.sh)

add_test(NAME "layering: every include is allowed" COMMAND /usr/bin/python3 ${CMAKE_SOURCE_DIR}/tests/layering_test.py)
add_test(NAME "links: every file that is named exists" COMMAND /usr/bin/python3 -B ${CMAKE_SOURCE_DIR}/tests/links_test.py)
# The program uses jemalloc, so it must not call any function of the C library's allocator.
if(NOT CREMA_SANITIZE)
  set(one_allocator "allocator: the program calls no other than jemalloc")
  add_test(NAME ${one_allocator} COMMAND ${CMAKE_NM} --dynamic --undefined-only $<TARGET_FILE:crema>)
  set_tests_properties(${one_allocator} PROPERTIES FAIL_REGULAR_EXPRESSION " (mall[a-z0-9_]+|[a-z_]*alloc|[a-z_]*memalign|free)@+GLIBC_")
endif()
crema_tests(app/cli LINKS app_cli app_drill app_new Boost::headers)
crema_tests(app/launch LINKS app_launch behaviors_cafeteria)
add_test(NAME "mutants: each patch applies" COMMAND /usr/bin/python3 -B ${CMAKE_SOURCE_DIR}/tests/mutants/mutants_test.py)
set_tests_properties("layering: every include is allowed" "links: every file that is named exists" "mutants: each patch applies" PROPERTIES LABELS default)

# Tests of the real binary over HTTP, with kills and restarts. pytest finds it in CREMA_BIN. name: the folder, "tools" or "tools:hotel".
# These suites mostly wait, so they start first and run in parallel with all other tests. The longest start first.
# A test that takes 10 minutes more than its whole suite should has hung: it fails with the stacks of all threads, and the suite continues.
function(crema_pytest name expected_s)
  math(EXPR test_timeout_s "${expected_s} + 600")
  string(REGEX REPLACE ":.*" "" folder ${name})
  cmake_parse_arguments(arg "NIGHTLY" "" "ONLY;EXCEPT" ${ARGN})  # files or tests, relative to the repository
  if(NOT arg_ONLY)
    set(arg_ONLY tests/${folder})
  endif()
  list(TRANSFORM arg_ONLY PREPEND ${CMAKE_SOURCE_DIR}/)
  list(TRANSFORM arg_EXCEPT PREPEND --deselect=)
  add_test(NAME ${name} COMMAND /usr/bin/python3 -m pytest -q ${arg_ONLY} ${arg_UNPARSED_ARGUMENTS} ${arg_EXCEPT})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "CREMA_BIN=$<TARGET_FILE:crema>;CREMA_SUITE=${name};PYTHONDONTWRITEBYTECODE=1;PYTEST_TIMEOUT=${test_timeout_s}"
                       TIMEOUT ${suite_timeout_s} COST ${expected_s})
  if(arg_NIGHTLY)
    set_tests_properties(${name} PROPERTIES LABELS nightly)
  endif()
endfunction()

# The default suites need only pytest and requests. The full suites below exclude these tests.
set(default_api resources errors events finders idempotency pages representations)
set(default_operations all_systems books process released restore)
list(TRANSFORM default_api REPLACE ".+" "tests/contract/test_\\0.py")
list(TRANSFORM default_operations REPLACE ".+" "tests/contract/test_\\0.py")
set(default_drills
  tests/drills/test_cluster_drills.py::test_a_dead_leader_is_replaced_and_comes_back
  tests/drills/test_cluster_drills.py::test_two_of_three_go_on_after_a_power_cut_of_all
  tests/drills/test_drill_command.py::test_passes[rolling-cafeteria]
  tests/drills/test_shards_drills.py::test_a_backup_of_busy_shards_is_consistent)
set(default_crash tests/crash/test_crash.py)
crema_pytest(contract:api 200 ONLY ${default_api})
crema_pytest(contract:operations 200 ONLY ${default_operations})
crema_pytest(drills:cluster 200 ONLY ${default_drills})
crema_pytest(crash:node 200 --rounds 4 ONLY ${default_crash})
set_tests_properties(contract:api contract:operations drills:cluster crash:node PROPERTIES LABELS default)

crema_pytest(scripts 60)
crema_pytest(bench 60)
file(GLOB contracts CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/behaviors/*/tests/test_*_contract.py)
crema_pytest(contract 1000 ${contracts} EXCEPT ${default_api} ${default_operations})
# The whole contract runs in one process. The other layouts repeat the seeds' scenarios, and what depends on the layout.
crema_pytest(layouts:shards 200 ${contracts} --layout=shards -m every_layout ONLY tests/contract)
foreach(layout cluster microservices)
  crema_pytest(layouts:${layout} 1200 ${contracts} --layout=${layout} -m every_layout
               ONLY tests/contract examples/cafe/tests examples/scanner/tests examples/subscriptions/tests modules/postgresql/tests)
endforeach()
crema_pytest(drills 900 EXCEPT ${default_drills})
crema_pytest(containers 1200)  # the first test builds all images, which begins with up to 900 s for Debian
crema_pytest(packages 600)
crema_pytest(postgresql 300 ONLY modules/postgresql/tests)
crema_add_program(box_office SOURCES ${CMAKE_SOURCE_DIR}/tests/builds/box_office.cpp MODULES postgresql)
target_link_libraries(box_office PRIVATE crema_flags)
target_compile_options(box_office PRIVATE -O0)
crema_pytest(builds 200)
foreach(program versions bakery)
  crema_add_program(${program} SOURCES ${CMAKE_SOURCE_DIR}/tests/schema/${program}.cpp)
  target_link_libraries(${program} PRIVATE crema_flags)
  target_compile_options(${program} PRIVATE -O0)
endforeach()
crema_pytest(schema 200)
crema_add_program(baskets SOURCES ${CMAKE_SOURCE_DIR}/tests/nested/main.cpp MODULES phone_numbers postgresql)
target_link_libraries(baskets PRIVATE crema_flags)
target_compile_options(baskets PRIVATE -O0)
crema_pytest(nested 60)
crema_pytest(kafka 1800 NIGHTLY -m long --events 100000 ONLY modules/kafka/tests)
crema_pytest(kafka:everyday 600 -m "not long" ONLY modules/kafka/tests)
crema_pytest(kubernetes 1200)  # the first run on a machine compiles Helm and the Kubernetes API
crema_add_program(warehouse SOURCES ${CMAKE_SOURCE_DIR}/tests/crash/warehouse.cpp)
target_link_libraries(warehouse PRIVATE crema_flags)
target_compile_options(warehouse PRIVATE -O0)
crema_pytest(crash 900 NIGHTLY --rounds 15)
crema_pytest(crash:everyday 300 --rounds 4 EXCEPT ${default_crash})
crema_pytest(payments 300)
crema_pytest(subscriptions 120 ONLY examples/subscriptions/tests)
crema_pytest(scanner 120 ONLY examples/scanner/tests)
crema_pytest(cafe 600 -k "not _pages.py and not test_proof" ONLY examples/cafe/tests)
crema_pytest(cafe:proof 1500 NIGHTLY --orders 2000 ONLY examples/cafe/tests/test_proof.py)
# The web UI: browser tests of all pages. web:console also checks the types and the style, and runs the unit tests.
if(CREMA_WEB)
  file(GLOB pages_of_systems CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/behaviors/*/tests/test_*_pages.py)
  set(everyday "test_welcome or test_cafeteria or test_intents")
  crema_pytest(web:everyday 700 ${pages_of_systems} -k ${everyday})
  crema_pytest(web:systems 900 ${pages_of_systems} -k "_pages.py and not (${everyday})")
  crema_pytest(web:cafe 900 -k _pages.py ONLY examples/cafe/tests)
  crema_pytest(web:freshness 900 -k test_freshness)
  crema_pytest(web:console 900 -k "not (_pages.py or test_freshness or ${everyday})")
  crema_pytest(library:pages 500 ONLY tests/library/test_own_pages.py tests/library/test_cafe.py)
  crema_pytest(site 600 NIGHTLY)
  # Chromium aborts its requests when the machine gains or loses a network address (ERR_NETWORK_CHANGED). These suites add addresses.
  foreach(suite containers crash crash:everyday packages)
    foreach(browser web:everyday web:cafe web:systems web:freshness web:console library:pages site)
      set_property(TEST ${suite} ${browser} APPEND PROPERTY RESOURCE_LOCK "${suite} or ${browser}")
    endforeach()
  endforeach()
endif()
# Third-party tools, run against each system separately.
foreach(system none cafe ${systems})
  crema_pytest(tools:${system} 300 --system ${system} -k "not test_schemathesis_finds and not test_every_operation")
  if(NOT system STREQUAL none AND NOT system STREQUAL cafeteria)
    set_tests_properties(tools:${system} PROPERTIES LABELS nightly)
  endif()
endforeach()
crema_pytest(tools:schemathesis 1200 NIGHTLY -k test_schemathesis_finds)
crema_pytest(tools:clients 600 ONLY tests/tools/test_every_operation.py)

crema_pytest(readme 300)
crema_pytest(library:everyday 60 -m "not builds and not long")
crema_pytest(library 1100 -m builds EXCEPT tests/library/test_own_pages.py tests/library/test_cafe.py)
crema_pytest(library:subproject 1800 NIGHTLY -m long)  # it compiles Crema without a cache, on shared processors

# The tests with the marker `timed` are about a deadline or a share of capacity. The suites above leave them out (conftest.py), and those of
# each folder run while no other test does.
file(GLOB python_tests RELATIVE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/tests/*/test_*.py ${CMAKE_SOURCE_DIR}/*/*/tests/test_*.py)
foreach(file ${python_tests})
  file(STRINGS ${CMAKE_SOURCE_DIR}/${file} markers REGEX "mark\\.timed")
  if(markers AND NOT file MATCHES ^build/)
    get_filename_component(folder ${file} DIRECTORY)
    list(APPEND timed_folders ${folder})
    list(APPEND timed_files_in_${folder} ${file})
  endif()
endforeach()
list(REMOVE_DUPLICATES timed_folders)
foreach(folder ${timed_folders})
  crema_pytest(timed:${folder} 1 ONLY ${timed_files_in_${folder}})
  set_tests_properties(timed:${folder} PROPERTIES RUN_SERIAL TRUE)
endforeach()

if(CREMA_SANITIZE MATCHES fuzzer)
  add_subdirectory(fuzz)
endif()
