cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
project(cafe LANGUAGES CXX)

if(PROJECT_IS_TOP_LEVEL)
  find_package(Crema 0.1.0 REQUIRED)
endif()

file(GLOB sources CONFIGURE_DEPENDS src/*.cpp)
add_library(cafe_domain STATIC ${sources})
target_include_directories(cafe_domain PUBLIC src)
target_link_libraries(cafe_domain PUBLIC Crema::crema)
set_target_properties(cafe_domain PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)  # the files share most of their templates

crema_add_program(cafe SOURCES main.cpp MODULES devices guests kafka notifications otlp payments phone_numbers postgresql PAGES pages)
target_link_libraries(cafe PRIVATE cafe_domain)

# The tests of its rules, if Catch2 is installed.
find_package(Catch2 QUIET)
if(Catch2_FOUND)
  file(GLOB tests CONFIGURE_DEPENDS tests/*_test.cpp)
  find_package(nlohmann_json REQUIRED)
  add_executable(cafe_tests ${tests})
  target_compile_options(cafe_tests PRIVATE -O0)
  target_link_libraries(cafe_tests PRIVATE cafe_domain Crema::testing Catch2::Catch2WithMain nlohmann_json::nlohmann_json)
  set_target_properties(cafe_tests PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  enable_testing()
  add_test(NAME cafe_tests COMMAND cafe_tests)
endif()
