cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
project(bank LANGUAGES CXX)

if(PROJECT_IS_TOP_LEVEL)
  find_package(Crema 0.1.0 REQUIRED)
endif()

file(GLOB sources CONFIGURE_DEPENDS src/*.cpp)
add_library(bank_domain STATIC ${sources})
target_include_directories(bank_domain PUBLIC src)
target_link_libraries(bank_domain PUBLIC Crema::crema)

crema_add_program(bank SOURCES main.cpp)
target_link_libraries(bank PRIVATE bank_domain)

add_executable(bank_tests tests/tests.cpp)
target_link_libraries(bank_tests PRIVATE bank_domain Crema::testing)
enable_testing()
add_test(NAME bank_tests COMMAND bank_tests)
