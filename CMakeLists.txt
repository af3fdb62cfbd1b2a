cmake_minimum_required(VERSION 3.25)
project(crema VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
endif()

option(CREMA_TESTS "Build the tests, unless Crema is a subproject" ON)
option(CREMA_WEB "Build the browser pages, which takes Node.js and npm" ON)
option(CREMA_PACKAGED "Build for distribution: optimize all C++ code, and omit the checkout's path" OFF)
set(CREMA_SANITIZE "" CACHE STRING "address, thread, fuzzer-no-link … or empty")

include(tools/cmake/crema.cmake)
include(tools/cmake/crema_add_program.cmake)
include(tools/cmake/pages.cmake)

# Small folders are compiled together (docs/adr/0068).
crema_unit(base_unit base/calendar base/process base/telemetry base/text)
crema_unit(cluster_unit cluster cluster/facade cluster/fitness cluster/host cluster/member)
crema_unit(adapters_unit app/outbound base/tls cluster/transport feed http/identity)
crema_unit(commands_unit app/backup app/cli app/commands app/module config http/openapi SELDOM)

# One target a folder, below behaviors one a system; the arrows are the design's layering (tests/layering_test.py holds the includes to it).
crema_rust(rust_library)
crema_library(base/text PRIVATE_LINKS icu::headers)
crema_library(base/calendar PRIVATE_LINKS cctz::cctz ${rust_library})
crema_library(base/process PRIVATE_LINKS abseil::symbolize systemd::systemd ${rust_library})
crema_library(base/telemetry LINKS base_text PRIVATE_LINKS prometheus-cpp::core spdlog::headers)
crema_library(base/tls LINKS base_telemetry Boost::headers OpenSSL::SSL)
crema_library(core LINKS base_text base_telemetry nlohmann_json::nlohmann_json PRIVATE_LINKS cctz::cctz OpenSSL::Crypto HOT codec.cpp parsed_json.cpp)
crema_library(storage LINKS core base_process Boost::headers PRIVATE_LINKS lmdb::lmdb xxhash::xxhash zstd::zstd)
crema_library(http/identity LINKS nlohmann_json::nlohmann_json PRIVATE_LINKS storage cjose::cjose OpenSSL::Crypto)
crema_library(cluster/transport LINKS core base_telemetry base_tls PRIVATE_LINKS storage xxhash::xxhash)
crema_library(config LINKS core base_calendar PRIVATE_LINKS cctz::cctz)
crema_library(app/outbound LINKS core base_telemetry CURL::libcurl PRIVATE_LINKS OpenSSL::SSL)
crema_library(app/cli LINKS config core app_outbound CLI11::headers)
crema_library(actors LINKS core storage base_telemetry caf::core PRIVATE_LINKS base_calendar xxhash::xxhash)
crema_library(cluster/facade LINKS actors)
crema_library(cluster/fitness LINKS core base_tls)
crema_library(cluster/host LINKS cluster cluster_facade cluster_fitness cluster_transport base_telemetry PRIVATE_LINKS xxhash::xxhash)
crema_library(cluster/member LINKS cluster_host)
crema_library(cluster LINKS storage PRIVATE_LINKS ${rust_library})
crema_library(feed LINKS core base_telemetry base_process HOT topics.cpp)
crema_library(http/openapi LINKS http)
crema_library(http LINKS base_process feed http_openapi core http_identity base_telemetry base_tls PRIVATE_LINKS base_calendar Boost::url xxhash::xxhash ZLIB::ZLIB zstd::zstd)
crema_library(app/module LINKS config)
crema_library(app/backup LINKS storage app_outbound PRIVATE_LINKS OpenSSL::Crypto)
crema_library(app/commands LINKS app_backup app_cli app_module actors cluster_member http app_outbound base_process)
crema_library(app/serve LINKS app_commands)
add_subdirectory(modules EXCLUDE_FROM_ALL)
add_subdirectory(testkit EXCLUDE_FROM_ALL)
crema_pages()
if(NOT CMAKE_GENERATOR MATCHES Ninja)  # only Ninja finds the command for a file that another directory links
  add_dependencies(${crema_prefix}core ${crema_prefix}rust)
endif()

# The public targets (docs/library.md). tools/cmake/CremaConfig.cmake has the same of an installation.
crema_public(crema modules_payments modules_kakaotalk modules_devices core)
# Of an inline function, the linker keeps the first copy. So what is compiled to be fast stands before the rest.
crema_public(serve app_serve core storage actors http)
if(NOT CREMA_SANITIZE)
  target_link_libraries(crema_public_serve INTERFACE $<LINK_ONLY:jemalloc::jemalloc>)
endif()
crema_public(pages pages)
crema_public(testing testkit)

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

get_property(engine_archives GLOBAL PROPERTY crema_archives)  # all libraries up to here are installed
crema_behaviors()
crema_library(app/drill PRIVATE_LINKS app_outbound base_process)
target_compile_options(app_drill PRIVATE -Og)  # a drill mostly waits, so compile time matters more
include(app/drill/definitions.cmake)
crema_library(app/new)
include(app/new/template.cmake)
file(GLOB page_directories CONFIGURE_DEPENDS behaviors/*/pages)
set(modules_of_crema kafka kakaotalk notifications otlp phone_numbers postgresql)
crema_add_program(crema SOURCES app/main.cpp MODULES ${modules_of_crema} PAGES ${page_directories})
set(crema_parts crema_flags $<TARGET_NAME_IF_EXISTS:systems_unit> behaviors app_drill app_new)  # the unit by name, so that it stands early
target_link_libraries(crema PRIVATE ${crema_parts})
set_target_properties(crema PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# The café is a project of its own. Here, it gets Crema's compiler flags, and its program is placed beside `crema`.
add_subdirectory(examples/cafe)
crema_compile_together(cafe_domain 0 common_headers)
target_link_libraries(cafe_domain PUBLIC crema_flags)
set_target_properties(cafe PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

include(tools/cmake/package.cmake)
include(tools/cmake/check.cmake)

if(CREMA_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
add_subdirectory(bench)
