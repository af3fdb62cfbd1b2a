cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
project(tpcc LANGUAGES CXX)

if(PROJECT_IS_TOP_LEVEL)
  find_package(Crema 0.1.0 REQUIRED)
endif()

file(GLOB sources CONFIGURE_DEPENDS src/*.cpp)
add_library(tpcc_domain STATIC ${sources})
target_include_directories(tpcc_domain PUBLIC src)
target_link_libraries(tpcc_domain PUBLIC Crema::crema)

crema_add_program(tpcc SOURCES main.cpp)
target_link_libraries(tpcc PRIVATE tpcc_domain)

add_executable(tpcc_tests tests/tests.cpp)
target_compile_options(tpcc_tests PRIVATE -O0)
target_link_libraries(tpcc_tests PRIVATE tpcc_domain Crema::testing)
enable_testing()
add_test(NAME tpcc_tests COMMAND tpcc_tests WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
