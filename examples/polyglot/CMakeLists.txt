# This example extends behaviors/cafeteria, so it is built in Crema's tree, and only on request: ./run.sh in this folder.
find_package(PkgConfig REQUIRED)
pkg_check_modules(grpc QUIET IMPORTED_TARGET grpc++ protobuf)
if(NOT grpc_FOUND)
  return()
endif()

# The stubs are generated when CMake runs, because the linter needs them without a build.
set(stubs ${CMAKE_CURRENT_BINARY_DIR}/stubs)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cafeteria.proto)
if(${CMAKE_CURRENT_SOURCE_DIR}/cafeteria.proto IS_NEWER_THAN ${stubs}/cafeteria.grpc.pb.cc)
  file(MAKE_DIRECTORY ${stubs})
  execute_process(COMMAND protoc --cpp_out=${stubs} --grpc_out=${stubs} --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} cafeteria.proto
                  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} COMMAND_ERROR_IS_FATAL ANY)
endif()
add_library(polyglot_stubs STATIC ${stubs}/cafeteria.pb.cc ${stubs}/cafeteria.grpc.pb.cc)
target_include_directories(polyglot_stubs SYSTEM PUBLIC ${stubs})
target_link_libraries(polyglot_stubs PUBLIC PkgConfig::grpc)
set_target_properties(polyglot_stubs PROPERTIES UNITY_BUILD ON)

add_executable(polyglot main.cpp src/front_door.cpp src/reservation.cpp src/system.cpp)
target_include_directories(polyglot PRIVATE src)
target_link_libraries(polyglot PRIVATE crema_flags polyglot_stubs behaviors_cafeteria)
set_target_properties(polyglot PROPERTIES UNITY_BUILD ON RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
crema_link_node(polyglot MODULES kakaotalk notifications otlp phone_numbers postgresql)
