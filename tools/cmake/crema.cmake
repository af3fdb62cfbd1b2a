# Compiler flags, dependencies and the functions that make a folder a target.

# In another project's build, targets have a prefix: it may have a `core` or an `http` of its own.
if(NOT PROJECT_IS_TOP_LEVEL)
  set(crema_prefix crema_)
endif()

find_package(Threads REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(prometheus-cpp REQUIRED)
find_package(Boost 1.81 REQUIRED CONFIG COMPONENTS json url)
find_package(OpenSSL REQUIRED)
find_package(CURL REQUIRED)
find_package(ZLIB REQUIRED)

# Debian ships no CMake package for these.
function(crema_import target library header)
  if(TARGET ${target})
    return()
  endif()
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
crema_import(cjose::cjose cjose cjose/cjose.h)
crema_import(systemd::systemd systemd systemd/sd-daemon.h)
crema_import(abseil::symbolize absl_symbolize absl/debugging/symbolize.h)
crema_import(jemalloc::jemalloc jemalloc jemalloc/jemalloc.h)

# Adds the target name::headers, which links nothing. The library's usual target names stay free for a parent project's own version.
function(crema_import_headers name header)
  find_path(CREMA_${name}_INCLUDE ${header} REQUIRED)
  add_library(${name}::headers INTERFACE IMPORTED)
  target_include_directories(${name}::headers SYSTEM INTERFACE ${CREMA_${name}_INCLUDE})
endfunction()
crema_import_headers(icu unicode/utf8.h)  # its UTF-8 decoder consists of macros
crema_import_headers(spdlog spdlog/spdlog.h)
crema_import_headers(CLI11 CLI/CLI.hpp)

find_program(CCACHE ccache)
if(CCACHE AND PROJECT_IS_TOP_LEVEL)
  # Paths are taken relative to the checkout, so that a second clone of the same tree finds what the first one compiled.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()

option(CREMA_UNITY "Compile the files of a folder several at a time" ON)
# A file with uncommitted changes is compiled separately, so that each further edit takes seconds.
set(changed_files "")
if(PROJECT_IS_TOP_LEVEL)
  execute_process(COMMAND git diff --name-only --no-relative HEAD -- *.cpp WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
                  OUTPUT_VARIABLE changed_files ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE)
endif()
string(REPLACE "\n" ";" changed_files "${changed_files}")
list(APPEND changed_files ${CREMA_FILES_TO_CHANGE})  # set by tests/mutants/run.py
list(TRANSFORM changed_files PREPEND ${PROJECT_SOURCE_DIR}/)

file(GLOB public_headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/modules/*/include)  # installed as one directory

add_library(crema_flags INTERFACE)
target_include_directories(crema_flags INTERFACE ${PROJECT_SOURCE_DIR} ${public_headers})
target_compile_definitions(crema_flags INTERFACE CREMA_VERSION="${PROJECT_VERSION}")
# Unused parts of Asio.
target_compile_definitions(crema_flags INTERFACE BOOST_ASIO_DISABLE_BOOST_DATE_TIME BOOST_ASIO_DISABLE_CO_AWAIT BOOST_ASIO_NO_DEPRECATED)
target_compile_options(crema_flags INTERFACE -Wall -Wextra -Wpedantic -Wconversion)
# An untested compiler may add warnings, which must not stop a user's build.
if(PROJECT_IS_TOP_LEVEL AND (NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16))
  target_compile_options(crema_flags INTERFACE -Werror)
endif()
if(NOT CREMA_UNITY)
  target_compile_options(crema_flags INTERFACE -Wshadow)
else()  # what stands in a neighbour's unnamed namespace is neither shadowed nor exported
  target_compile_options(crema_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wshadow=local -Wno-subobject-linkage>)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # These come and go with what the optimiser happens to inline, so none of them stops a build. The last is wrong about `substr(0, find(…))`.
  target_compile_options(crema_flags INTERFACE -Wno-error=array-bounds -Wno-error=dangling-pointer -Wno-error=free-nonheap-object
    -Wno-error=maybe-uninitialized -Wno-error=nonnull -Wno-error=restrict -Wno-error=stringop-overflow -Wno-stringop-overread)
  # By default, g++ collects garbage from 128 MiB on, several times for each unit.
  target_compile_options(crema_flags INTERFACE --param=ggc-min-heapsize=786432)
endif()
# A record is given as one list of values, though its parts are structs of their own (include/crema/record.hpp). g++ warns of that only on request.
target_compile_options(crema_flags INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-missing-braces>)
# Checks the annotations of core/base/process/mutex.hpp.
target_compile_options(crema_flags INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
target_link_libraries(crema_flags INTERFACE Threads::Threads)
find_program(MOLD mold)
if(MOLD AND PROJECT_IS_TOP_LEVEL)
  target_link_options(crema_flags INTERFACE -fuse-ld=mold)
endif()
# Hardening. Debian's gcc makes position-independent programs by itself.
set(is_shipped $<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Release>>)
target_compile_options(crema_flags INTERFACE "$<${is_shipped}:-fstack-protector-strong;-fstack-clash-protection;-fcf-protection;-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=3>")
# A release has -O1, and the inlining of -O2. Orders are as fast as with -O2, and the build is shorter (docs/internals/build.md).
target_compile_options(crema_flags INTERFACE "$<${is_shipped}:-fdevirtualize;-findirect-inlining;-finline-small-functions;-fipa-sra>"
  "$<${is_shipped}:-foptimize-sibling-calls;-fpartial-inlining;-freorder-functions;-fstrict-aliasing>")
# Symbols are bound at startup, so library calls do not need the PLT.
target_compile_options(crema_flags INTERFACE -fno-plt)
# Catch's assertions and CAF's macros contain __FILE__. With an absolute path in it, ccache could not reuse the unit in another checkout.
target_compile_options(crema_flags INTERFACE "-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=")
if(CREMA_PACKAGED)  # CI does not build with these flags, so a warning would first appear during a release
  target_compile_options(crema_flags INTERFACE -Wno-error "-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.")
endif()
if(CREMA_SANITIZE)
  target_compile_options(crema_flags INTERFACE -fsanitize=${CREMA_SANITIZE} -fno-omit-frame-pointer)
  if(CREMA_SANITIZE MATCHES thread)  # Asio uses fences, which gcc's thread sanitizer warns that it does not follow
    target_compile_options(crema_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  endif()
  target_link_options(crema_flags INTERFACE -fsanitize=${CREMA_SANITIZE})
endif()

# crema_precompile(target OPTIONS … HEADERS …): the standard library and JSON are read once, for all that is compiled with these options.
function(crema_precompile target)
  cmake_parse_arguments(arg "" "" "OPTIONS;HEADERS" ${ARGN})
  file(CONFIGURE OUTPUT ${target}.cpp CONTENT "")
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${target}.cpp)
  target_link_libraries(${target} PRIVATE crema_flags nlohmann_json::nlohmann_json)
  target_compile_options(${target} PRIVATE ${arg_OPTIONS})
  target_precompile_headers(${target} PRIVATE <algorithm> <charconv> <chrono> <condition_variable> <deque> <filesystem> <fstream> <functional>
    <future> <list> <map> <optional> <random> <set> <span> <sstream> <thread> <unordered_set> <variant> <nlohmann/json.hpp> ${arg_HEADERS})
endfunction()
crema_precompile(${crema_prefix}common_headers)

# Large units save work, and small ones keep many cores busy. A package is the same on every machine.
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
set(files_max 0)
if(cores GREATER_EQUAL 8 AND NOT CREMA_PACKAGED)
  set(files_max 6)
endif()
set(CREMA_UNIT_FILES_MAX ${files_max} CACHE STRING "The most files that are compiled as one unit, or 0 for no limit")

# So many files of a target (0: all) are compiled as one: most of the time goes into headers. Names in unnamed namespaces must differ among them.
function(crema_compile_together target files precompiled)
  if(CREMA_UNIT_FILES_MAX)
    set(files ${CREMA_UNIT_FILES_MAX})
  endif()
  if(CREMA_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    target_precompile_headers(${target} REUSE_FROM ${crema_prefix}${precompiled})
  endif()
  set_source_files_properties(${changed_files} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${CREMA_UNITY} UNITY_BUILD_BATCH_SIZE ${files})
endfunction()

# The files below a folder, in the tree or in tests/, without its own tests, and those of subfolders that are libraries of their own and were named before it.
function(crema_sources result root folder pattern)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${root}/${folder}/${pattern})
  list(FILTER sources EXCLUDE REGEX "^${root}/${folder}/tests/")
  get_property(rooms GLOBAL PROPERTY crema_folders)
  foreach(room ${rooms})
    if(room MATCHES "^${folder}/")
      list(FILTER sources EXCLUDE REGEX "/${room}/")
    endif()
  endforeach()
  set(${result} ${sources} PARENT_SCOPE)
endfunction()

# For code that runs at startup or for an operator, or mostly waits: its compile time matters more than its speed.
function(crema_seldom target)
  if(NOT CREMA_PACKAGED)
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-Og>)
  endif()
endfunction()

# crema_unit(name folders… SELDOM): in a release, these folders are one library, so the templates that they share are compiled once.
# Other builds keep them apart: a sanitizer builds only what it tests.
# SELDOM: see crema_seldom.
function(crema_unit name)
  cmake_parse_arguments(arg SELDOM "" "" ${ARGN})
  if(NOT CREMA_UNITY OR NOT CMAKE_BUILD_TYPE STREQUAL Release)
    return()
  endif()
  string(PREPEND name "${crema_prefix}")
  add_library(${name} STATIC)
  set_property(GLOBAL APPEND PROPERTY crema_archives ${name})
  crema_compile_together(${name} 0 common_headers)
  if(arg_SELDOM)
    crema_seldom(${name})
  endif()
  foreach(folder ${arg_UNPARSED_ARGUMENTS})
    set_property(GLOBAL PROPERTY crema_unit_of_${folder} ${name})
  endforeach()
endfunction()

# crema_library(folder LINKS … PRIVATE_LINKS … APART … HOT … SELDOM): every .cpp below the folder, as one library; a/b is the target a_b.
# APART: the files whose paths in the folder begin with one of these are a second unit, because they include other headers than the rest.
# SELDOM: see crema_seldom.
# HOT: these files are compiled with -O3, each by itself: in a large unit, the compiler soon stops inlining.
function(crema_library folder)
  cmake_parse_arguments(arg SELDOM "" "LINKS;PRIVATE_LINKS;APART;HOT" ${ARGN})
  crema_sources(sources ${PROJECT_SOURCE_DIR} ${folder} *.cpp)
  set_property(GLOBAL APPEND PROPERTY crema_folders ${folder})
  string(REPLACE / _ name ${crema_prefix}${folder})
  list(TRANSFORM arg_LINKS PREPEND "${crema_prefix}" REGEX "^[a-z_]+$")
  list(TRANSFORM arg_PRIVATE_LINKS PREPEND "${crema_prefix}" REGEX "^[a-z_]+$")
  get_property(unit GLOBAL PROPERTY crema_unit_of_${folder})
  if(unit)
    target_sources(${unit} PRIVATE ${sources})
    target_link_libraries(${unit} PRIVATE crema_flags ${arg_LINKS} ${arg_PRIVATE_LINKS})
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE ${unit} crema_flags ${arg_LINKS})
  else()
    add_library(${name} STATIC ${sources})
    set_property(GLOBAL APPEND PROPERTY crema_archives ${name})
    crema_compile_together(${name} 0 common_headers)
    target_link_libraries(${name} PUBLIC crema_flags ${arg_LINKS} PRIVATE ${arg_PRIVATE_LINKS})
  endif()
  if(arg_SELDOM)
    crema_seldom(${name})
  endif()
  if(arg_APART AND NOT CREMA_UNIT_FILES_MAX)
    set_target_properties(${name} PROPERTIES UNITY_BUILD_MODE GROUP)
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP main)
    list(JOIN arg_APART | apart)
    list(FILTER sources INCLUDE REGEX "/${folder}/(${apart})")
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP apart)
  endif()
  list(TRANSFORM arg_HOT PREPEND ${PROJECT_SOURCE_DIR}/${folder}/)
  set_source_files_properties(${arg_HOT} PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O3> SKIP_PRECOMPILE_HEADERS ON)
endfunction()

# A library for each folder of behaviors/, and `behaviors`, which links them all. `systems` has their names.
function(crema_behaviors)
  file(GLOB systems CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}/behaviors ${PROJECT_SOURCE_DIR}/behaviors/*/*.hpp)
  list(TRANSFORM systems REPLACE "/.*" "")
  list(REMOVE_DUPLICATES systems)
  add_library(behaviors INTERFACE)
  list(TRANSFORM systems PREPEND behaviors/ OUTPUT_VARIABLE folders)
  list(REMOVE_ITEM folders behaviors/cafeteria)  # the first run builds only that one
  crema_unit(systems_unit ${folders})
  foreach(system ${systems})
    crema_library(behaviors/${system} LINKS core modules_kakaotalk)
    target_link_libraries(behaviors INTERFACE behaviors_${system})
  endforeach()
  set(systems ${systems} PARENT_SCOPE)
endfunction()

# The target behind Crema::name. It gives the public headers and links these libraries, but passes on none of Crema's compiler flags.
function(crema_public name)
  add_library(crema_public_${name} INTERFACE)
  add_library(Crema::${name} ALIAS crema_public_${name})
  target_include_directories(crema_public_${name} INTERFACE ${public_headers})
  target_compile_features(crema_public_${name} INTERFACE cxx_std_20)
  list(TRANSFORM ARGN PREPEND "${crema_prefix}" REGEX "^[a-z_]+$")
  list(TRANSFORM ARGN REPLACE ".+" "$<LINK_ONLY:\\0>")
  set_target_properties(crema_public_${name} PROPERTIES INTERFACE_LINK_LIBRARIES_DIRECT "${ARGN}")  # DIRECT: in this order
endfunction()

# crema_rust(name FOLDERS … AFTER …): builds the package crema-<name> of core/base/rust's workspace, and sets <name>_library to its static
# library. Crates are built once for all presets. What they need is fetched once; after that they build without a network.
# FOLDERS have its sources. AFTER: another such library, as only one cargo can run at a time.
function(crema_rust name)
  cmake_parse_arguments(arg "" AFTER FOLDERS ${ARGN})
  find_program(PROTOC protoc REQUIRED)
  execute_process(COMMAND ${PROJECT_SOURCE_DIR}/tools/find-rust.sh OUTPUT_VARIABLE rust OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  set(workspace ${PROJECT_SOURCE_DIR}/core/base/rust)
  set(target ${PROJECT_BINARY_DIR}/rust)
  if(PROJECT_IS_TOP_LEVEL)
    set(target ${PROJECT_SOURCE_DIR}/build/rust)
  endif()
  set(sources ${workspace}/Cargo.toml ${workspace}/Cargo.lock)
  foreach(folder ${arg_FOLDERS})
    file(GLOB own CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${folder}/src/*.rs ${PROJECT_SOURCE_DIR}/${folder}/Cargo.toml)
    list(APPEND sources ${own})
  endforeach()
  # Its messages name source files. The program must not differ with the place where it was built.
  string(ASCII 31 next)
  set(flags --remap-path-prefix=$ENV{HOME}=~${next}--remap-path-prefix=${PROJECT_SOURCE_DIR}=.)
  set(isolate ${PROJECT_SOURCE_DIR}/tools/cmake/isolate-rust.sh)
  set(library ${PROJECT_BINARY_DIR}/libcrema_${name}.a)
  add_custom_command(
    OUTPUT ${library}
    COMMAND ${CMAKE_COMMAND} -E env CARGO_ENCODED_RUSTFLAGS=${flags} RUSTC=${rust}/rustc PROTOC=${PROTOC}
            ${rust}/cargo build --release --locked --quiet --package crema-${name} --manifest-path ${workspace}/Cargo.toml --target-dir ${target}
    COMMAND ${isolate} ${target}/release/libcrema_${name}.a ${library}
    DEPENDS ${isolate} ${sources} ${arg_AFTER}
    COMMENT "Building the Rust package crema-${name}" VERBATIM)
  add_custom_target(${crema_prefix}${name}_crate DEPENDS ${library})
  # A path instead of a target, so that only linking waits for it.
  set(${name}_library ${library} PARENT_SCOPE)
endfunction()
