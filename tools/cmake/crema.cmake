# Compiler flags, dependencies and the functions that make a folder a target.

find_package(Threads REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(spdlog REQUIRED)
find_package(prometheus-cpp REQUIRED)
find_package(CLI11 REQUIRED)
find_package(Boost 1.81 REQUIRED CONFIG COMPONENTS url)
find_package(OpenSSL REQUIRED)
find_package(CURL REQUIRED)
find_package(ZLIB REQUIRED)

# Debian ships no CMake package for these.
function(crema_import target library header)
  find_library(${target}_LIBRARY NAMES ${library} REQUIRED)
  find_path(${target}_INCLUDE ${header} PATH_SUFFIXES crema REQUIRED)
  add_library(${target} INTERFACE IMPORTED)
  target_link_libraries(${target} INTERFACE ${${target}_LIBRARY} Threads::Threads)
  target_include_directories(${target} SYSTEM INTERFACE ${${target}_INCLUDE})
endfunction()
crema_import(caf::core caf_core caf/all.hpp)
crema_import(lmdb::lmdb lmdb lmdb.h)
crema_import(xxhash::xxhash xxhash xxhash.h)
crema_import(zstd::zstd zstd zstd.h)
crema_import(cctz::cctz cctz cctz/time_zone.h)
# On Debian 12, tools/install-deps.sh puts only its headers beside the library.
crema_import(phonenumber::phonenumber "phonenumber;libphonenumber.so.8" phonenumbers/phonenumberutil.h)
crema_import(protobuf::protobuf protobuf google/protobuf/message_lite.h)
crema_import(icu::uc icuuc unicode/ucurr.h)
crema_import(cjose::cjose cjose cjose/cjose.h)
crema_import(libpq::libpq pq postgresql/libpq-fe.h)
crema_import(systemd::systemd systemd systemd/sd-daemon.h)
crema_import(jemalloc::jemalloc jemalloc jemalloc/jemalloc.h)

find_program(CCACHE ccache)
if(CCACHE)
  # Paths are taken relative to the checkout, so that a second clone of the same tree finds what the first one compiled.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()

option(CREMA_UNITY "Compile the files of a folder several at a time" ON)
# What somebody works on is compiled by itself until it is committed, so that each further change of it takes seconds.
execute_process(COMMAND git diff --name-only --no-relative HEAD -- *.cpp WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
                OUTPUT_VARIABLE changed_files ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE)
string(REPLACE "\n" ";" changed_files "${changed_files}")
list(TRANSFORM changed_files PREPEND ${CMAKE_SOURCE_DIR}/)

add_library(crema_flags INTERFACE)
target_include_directories(crema_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_definitions(crema_flags INTERFACE CREMA_VERSION="${PROJECT_VERSION}")
target_compile_options(crema_flags INTERFACE -Wall -Wextra -Wpedantic -Wconversion)
# A compiler that nobody has tried it with may warn of more. That must not stop who only wants to run it.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  target_compile_options(crema_flags INTERFACE -Werror)
endif()
if(NOT CREMA_UNITY)
  target_compile_options(crema_flags INTERFACE -Wshadow)
else()  # what stands in a neighbour's unnamed namespace is neither shadowed nor exported
  target_compile_options(crema_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wshadow=local -Wno-subobject-linkage>)
endif()
# A record is given as one list of values, though its parts are structs of their own (behaviors/core/facts.hpp). g++ warns of that only on request.
target_compile_options(crema_flags INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-missing-braces>)
target_link_libraries(crema_flags INTERFACE Threads::Threads)
find_program(MOLD mold)
if(MOLD)
  target_link_options(crema_flags INTERFACE -fuse-ld=mold)
endif()
# What turns many a memory fault into an end instead of a way in. Debian's gcc makes position-independent programs by itself.
set(is_shipped $<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:RelWithDebInfo>>)
target_compile_options(crema_flags INTERFACE "$<${is_shipped}:-fstack-protector-strong;-fstack-clash-protection;-fcf-protection;-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=3>")
target_link_options(crema_flags INTERFACE -Wl,-z,relro,-z,now)
# All is bound at the start, so a call into a library needs no detour.
target_compile_options(crema_flags INTERFACE -fno-plt)
# It is made of debug information, too, which names the directory of the build: a package of the same sources would not be the same.
target_link_options(crema_flags INTERFACE -Wl,--build-id=none)
if(CREMA_SANITIZE)
  target_compile_options(crema_flags INTERFACE -fsanitize=${CREMA_SANITIZE} -fno-omit-frame-pointer)
  if(CREMA_SANITIZE MATCHES thread)  # Asio uses fences, which gcc's thread sanitizer warns that it does not follow
    target_compile_options(crema_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  endif()
  target_link_options(crema_flags INTERFACE -fsanitize=${CREMA_SANITIZE})
endif()

# Many files of a target are compiled as one: most of the time goes into headers. Names in unnamed namespaces must differ among them.
function(crema_compile_together target files)
  set_source_files_properties(${changed_files} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${CREMA_UNITY} UNITY_BUILD_BATCH_SIZE ${files})
endfunction()

# The files below a folder, in the tree or in tests/, without its own tests, and those of rooms that are libraries of their own and were named before it.
function(crema_sources result root folder pattern)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${root}/${folder}/${pattern})
  list(FILTER sources EXCLUDE REGEX "^${root}/${folder}/tests/")
  get_property(rooms GLOBAL PROPERTY crema_rooms)
  foreach(room ${rooms})
    if(room MATCHES "^${folder}/")
      list(FILTER sources EXCLUDE REGEX "/${room}/")
    endif()
  endforeach()
  set(${result} ${sources} PARENT_SCOPE)
endfunction()

# crema_library(folder LINKS … PRIVATE_LINKS … SELDOM HOT …): every .cpp below the folder, as one static library; a/b is the target a_b.
# SELDOM: it runs at a start, or when somebody asks for it by hand, so it is compiled in half the time instead of to be fast.
# HOT: these files are compiled to be fast, each by itself: in a large unit, the compiler soon stops inlining.
function(crema_library folder)
  cmake_parse_arguments(arg "SELDOM" "" "LINKS;PRIVATE_LINKS;HOT" ${ARGN})
  crema_sources(sources ${CMAKE_SOURCE_DIR} ${folder} *.cpp)
  set_property(GLOBAL APPEND PROPERTY crema_rooms ${folder})
  string(REPLACE / _ name ${folder})
  add_library(${name} STATIC ${sources})
  crema_compile_together(${name} 50)
  if(arg_SELDOM)
    target_compile_options(${name} PRIVATE $<$<CONFIG:RelWithDebInfo>:-Og>)
  endif()
  list(TRANSFORM arg_HOT PREPEND ${CMAKE_SOURCE_DIR}/${folder}/)
  set_source_files_properties(${arg_HOT} PROPERTIES COMPILE_OPTIONS $<$<CONFIG:RelWithDebInfo>:-O3>)
  target_link_libraries(${name} PUBLIC crema_flags ${arg_LINKS} PRIVATE ${arg_PRIVATE_LINKS})
endfunction()

# The domain: its core, each system by itself, and `behaviors`, the list of them all. Who needs one system builds no other.
# `systems` has their names, the default first.
function(crema_behaviors)
  crema_library(behaviors/core LINKS nlohmann_json::nlohmann_json HOT codec.cpp)
  file(GLOB headers CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}/behaviors ${CMAKE_SOURCE_DIR}/behaviors/*/*.hpp)
  set(systems cafeteria)
  foreach(header ${headers})
    get_filename_component(folder ${header} DIRECTORY)
    if(header STREQUAL "${folder}/${folder}.hpp")
      list(APPEND systems ${folder})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES systems)
  crema_list_systems(listed ${systems})
  add_library(behaviors STATIC ${listed})
  target_link_libraries(behaviors PUBLIC behaviors_core)
  foreach(system ${systems})
    crema_library(behaviors/${system} LINKS behaviors_core)
    target_link_libraries(behaviors PUBLIC behaviors_${system})
  endforeach()
  set(systems ${systems} PARENT_SCOPE)
endfunction()

# The file that lists these systems, in the present build directory.
function(crema_list_systems result)
  foreach(system ${ARGN})
    string(APPEND system_headers "#include \"behaviors/${system}/${system}.hpp\"\n")
    string(APPEND systems_listed "    std::pair{\"${system}\", &${system}::${system}},\n")
  endforeach()
  configure_file(${CMAKE_SOURCE_DIR}/behaviors/systems.cpp.in ${CMAKE_CURRENT_BINARY_DIR}/systems.cpp @ONLY)
  set(${result} ${CMAKE_CURRENT_BINARY_DIR}/systems.cpp PARENT_SCOPE)
endfunction()

# base/rust links the crates. They are built once for all presets, beside the C++ code. What they need is fetched once; after that they build
# without a network.
function(crema_rust result)
  find_program(PROTOC protoc REQUIRED)
  execute_process(COMMAND ${CMAKE_SOURCE_DIR}/tools/find-rust.sh OUTPUT_VARIABLE rust OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  set(crate ${CMAKE_SOURCE_DIR}/base/rust)
  set(target ${CMAKE_SOURCE_DIR}/build/rust)
  set(sources)
  foreach(folder base/rust cluster/raft app/kafka/codec)
    file(GLOB own CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${folder}/src/*.rs ${CMAKE_SOURCE_DIR}/${folder}/Cargo.*)
    list(APPEND sources ${own})
  endforeach()
  # Its messages name source files. The program must not differ with the place where it was built.
  string(ASCII 31 next)
  set(flags --remap-path-prefix=$ENV{HOME}=~${next}--remap-path-prefix=${CMAKE_SOURCE_DIR}=.)
  add_custom_command(
    OUTPUT ${target}/release/libcrema_rust.a
    COMMAND ${CMAKE_COMMAND} -E env CARGO_ENCODED_RUSTFLAGS=${flags} RUSTC=${rust}/rustc PROTOC=${PROTOC} ${rust}/cargo build --release --locked --quiet --manifest-path ${crate}/Cargo.toml --target-dir ${target}
    DEPENDS ${sources}
    COMMENT "base/rust" VERBATIM)
  add_custom_target(rust DEPENDS ${target}/release/libcrema_rust.a)
  # By its path: who links it waits for it, who compiles does not.
  set(${result} ${target}/release/libcrema_rust.a PARENT_SCOPE)
endfunction()
