cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
project(wholesale LANGUAGES CXX)

if(PROJECT_IS_TOP_LEVEL)
  find_package(Crema 0.1.0 REQUIRED)
endif()

file(GLOB sources CONFIGURE_DEPENDS src/*.cpp)
add_library(wholesale_domain STATIC ${sources})
target_include_directories(wholesale_domain PUBLIC src)
target_link_libraries(wholesale_domain PUBLIC Crema::crema)

crema_add_program(wholesale SOURCES main.cpp)
target_link_libraries(wholesale PRIVATE wholesale_domain)

add_executable(wholesale_tests tests/tests.cpp)
target_link_libraries(wholesale_tests PRIVATE wholesale_domain Crema::testing)
enable_testing()
add_test(NAME wholesale_tests COMMAND wholesale_tests)
