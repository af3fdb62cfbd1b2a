cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
project(tickets LANGUAGES CXX)

find_package(Crema 0.1.0 REQUIRED)

file(GLOB sources CONFIGURE_DEPENDS src/*.cpp)
add_library(tickets_domain STATIC ${sources})
target_include_directories(tickets_domain PUBLIC src)
target_link_libraries(tickets_domain PUBLIC Crema::crema)
target_precompile_headers(tickets_domain PRIVATE <crema/system_builder.hpp>)

crema_add_program(tickets SOURCES main.cpp MODULES payments)
target_link_libraries(tickets PRIVATE tickets_domain)

add_executable(tickets_tests tests/tests.cpp)
target_compile_options(tickets_tests PRIVATE -O0)
target_link_libraries(tickets_tests PRIVATE tickets_domain Crema::testing)
find_program(MOLD mold)  # a faster linker, only for the tests: with it, the program would depend on libraries that it does not use
if(MOLD)
  target_link_options(tickets_tests PRIVATE -fuse-ld=mold)
endif()
enable_testing()
add_test(NAME tickets_tests COMMAND tickets_tests)
