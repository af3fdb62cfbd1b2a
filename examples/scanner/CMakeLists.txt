cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
project(scanner LANGUAGES CXX)

if(PROJECT_IS_TOP_LEVEL)
  find_package(Crema 0.1.0 REQUIRED)
endif()

add_library(scanner_domain STATIC src/actors.cpp src/system.cpp)
target_include_directories(scanner_domain PUBLIC src)
target_link_libraries(scanner_domain PUBLIC Crema::crema)

add_executable(scanner main.cpp)
target_link_libraries(scanner PRIVATE scanner_domain)
crema_link_node(scanner)

add_executable(scanner_tests tests/tests.cpp)
target_link_libraries(scanner_tests PRIVATE scanner_domain Crema::testing)
enable_testing()
add_test(NAME scanner_tests COMMAND scanner_tests)
