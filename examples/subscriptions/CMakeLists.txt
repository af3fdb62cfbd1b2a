cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
project(subscriptions LANGUAGES CXX)

if(PROJECT_IS_TOP_LEVEL)
  find_package(Crema 0.1.0 REQUIRED)
endif()

file(GLOB sources CONFIGURE_DEPENDS src/*.cpp)
add_library(subscriptions_domain STATIC ${sources})
target_include_directories(subscriptions_domain PUBLIC src)
target_link_libraries(subscriptions_domain PUBLIC Crema::crema)

crema_add_program(subscriptions SOURCES main.cpp)
target_link_libraries(subscriptions PRIVATE subscriptions_domain)

# The release before the change of evolve, to try the upgrade with.
crema_add_program(subscriptions_v1 SOURCES tests/first_release.cpp)
target_link_libraries(subscriptions_v1 PRIVATE subscriptions_domain)

add_executable(subscriptions_tests tests/tests.cpp)
target_link_libraries(subscriptions_tests PRIVATE subscriptions_domain Crema::testing)
enable_testing()
add_test(NAME subscriptions_tests COMMAND subscriptions_tests)
