cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
project(bugs LANGUAGES CXX)

find_package(Crema REQUIRED)
crema_add_program(bugs SOURCES main.cpp)
