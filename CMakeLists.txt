# Millrace: one library per layer (schemas <- cluster <- actors <- nodes), one program, one test binary per test folder.
cmake_minimum_required(VERSION 3.25)
project(millrace LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/cmake")

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_C_COMPILER_LAUNCHER "${CCACHE}")
  # Without these settings ccache skips everything that uses a precompiled header.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=1 "${CCACHE}")
  add_compile_options("$<$<COMPILE_LANG_AND_ID:CXX,Clang>:SHELL:-Xclang -fno-pch-timestamp>")
endif()
# Not mold: Debian 12's version sometimes hangs, and sometimes lays out RELRO so that the loader refuses the program.
find_program(LLD ld.lld)
if(LLD)
  add_link_options(-fuse-ld=lld)
endif()

find_package(Threads REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
find_package(PkgConfig REQUIRED)
find_package(CAF REQUIRED)
find_package(FlatBuffers REQUIRED)
find_package(spdlog REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(CURL REQUIRED)
find_package(Boost 1.74 REQUIRED COMPONENTS unit_test_framework)
find_package(simdjson REQUIRED)
find_package(prometheus-cpp REQUIRED)
find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq)
# These name only ZeroMQ's own dependencies, and differ between the first and second CMake run, which forces a rebuild.
set_target_properties(PkgConfig::ZMQ PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "" INTERFACE_COMPILE_OPTIONS "")
find_library(RAFT_LIBRARY NAMES libraft.a REQUIRED)
find_path(RAFT_INCLUDE raft.h REQUIRED)

# Warnings are errors for our own code; what is generated or a dependency's is included as a system header.
add_library(millrace_options INTERFACE)
target_compile_options(millrace_options INTERFACE -Wall -Wextra -Wpedantic $<$<CXX_COMPILER_ID:GNU>:-Wshadow> -Werror)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  if(CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
    # CI uses GCC 12. A warning that only a later version gives must not stop a user's build.
    target_compile_options(millrace_options INTERFACE -Wno-error)
  endif()
  # Fewer garbage collections inside the compiler.
  add_compile_options(--param=ggc-min-heapsize=1048576)
  # False positives: GCC 14 on a look-up in the compiled schema, GCC 12 on a comparison of vectors.
  target_compile_options(millrace_options INTERFACE -Wno-stringop-overread)
endif()
# Clang warns inside libstdc++ 12's stable_sort, and about the macro that makes raft.h readable as C++.
target_compile_options(millrace_options INTERFACE "$<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations;-Wno-keyword-macro>")
target_include_directories(millrace_options INTERFACE "${CMAKE_SOURCE_DIR}")
target_link_libraries(millrace_options INTERFACE Threads::Threads)
target_include_directories(millrace_options SYSTEM INTERFACE "${CMAKE_BINARY_DIR}/gen")
# GCC mistakes a source that a unity unit includes for a header.
target_compile_options(millrace_options INTERFACE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-subobject-linkage>)
include(forwarding_headers)
include(layers)

add_subdirectory(schemas)
add_subdirectory(cluster)
add_subdirectory(actors)
add_subdirectory(nodes)

option(MILLRACE_TESTS "Build the tests" ON)
option(MILLRACE_BENCH "Build the benchmarks" ON)
if(MILLRACE_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(MILLRACE_BENCH)
  add_subdirectory(bench)
endif()
