# One program per <name>_test.cpp, each a ctest of that name. Programs link the whole tree's libraries that they need.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT CMAKE_CXX_FLAGS MATCHES sanitize)
  add_compile_options(-Wno-stringop-overread)  # g++ 12 at -O2 takes a comparison of vectors for a read beyond all memory
endif()
file(GLOB_RECURSE TESTS CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp")
foreach(source IN LISTS TESTS)
  get_filename_component(name "${source}" NAME_WE)
  add_executable(${name} "${source}")
  target_compile_definitions(${name} PRIVATE BOOST_TEST_DYN_LINK)
  # Only where it is read: a path in the command keeps a compiler cache from serving two checkouts.
  file(STRINGS "${source}" reads_sources REGEX "MILLRACE_SOURCE_DIR|schema_fixture.hpp")
  if(reads_sources)
    target_compile_definitions(${name} PRIVATE MILLRACE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
  endif()
  # Optimizing what runs once costs more than it gives.
  target_compile_options(${name} PRIVATE $<$<CONFIG:Debug>:-O0>)
  # A test links the layer that its first line names: "// layer: schemas|cluster|actors|nodes" (default actors).
  file(STRINGS "${source}" first LIMIT_COUNT 1)
  if(first MATCHES "layer: ([a-z]+)")
    set(layer ${CMAKE_MATCH_1})
  else()
    set(layer actors)
  endif()
  target_link_libraries(${name} PRIVATE millrace_${layer} Boost::unit_test_framework)
  file(STRINGS "${source}" properties REGEX "rapidcheck.h")
  if(properties)
    target_link_libraries(${name} PRIVATE rapidcheck)
  endif()
  # "; starts the program" in that line: an end-to-end test, which gets the path of the built program.
  if(first MATCHES "starts the program" AND TARGET millrace)
    add_dependencies(${name} millrace)
    target_compile_definitions(${name} PRIVATE MILLRACE_PROGRAM="$<TARGET_FILE:millrace>")
    if(first MATCHES "and the previous one")
      add_dependencies(${name} millrace_previous)
      target_compile_definitions(${name} PRIVATE MILLRACE_PREVIOUS="$<TARGET_FILE:millrace_previous>")
    endif()
  endif()
  add_test(NAME ${name} COMMAND ${name})
endforeach()


# The tutorial of actors/README.md, followed to the letter with what this build has made.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND AND CMAKE_GENERATOR STREQUAL "Ninja")
  add_test(NAME tutorial COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/tutorial.py" "${CMAKE_SOURCE_DIR}" "${CMAKE_BINARY_DIR}")
endif()

# Each scenario is played by the real program on three nodes; `discrete` is what demo_test plays, here on one node.
file(GLOB SCENARIOS CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/*.txt")
foreach(scenario IN LISTS SCENARIOS)
  get_filename_component(name "${scenario}" NAME_WE)
  if(TARGET millrace AND NOT name STREQUAL "discrete")
    add_test(NAME scenario_${name} COMMAND millrace demo --scenario ${name} --once)
  endif()
endforeach()
if(TARGET millrace)
  add_test(NAME scenario_on_one_node COMMAND millrace demo --nodes 1 --once)
endif()

# The deterministic simulation: `./mill sim` runs many seeds, ctest 2,000, and shows that each mutant is caught.
file(GLOB SIMULATION CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/simulation/*.cpp")
add_executable(simulation ${SIMULATION})
target_link_libraries(simulation PRIVATE millrace_actors CLI11::CLI11)
add_test(NAME simulation COMMAND simulation --seeds 1750)
add_test(NAME simulation_cluster COMMAND simulation --nodes 3 --seeds 200)
add_test(NAME simulation_members COMMAND simulation --nodes 4 --seeds 50)
add_test(NAME simulation_mutants COMMAND simulation --mutants --seeds 100)
add_test(NAME simulation_cluster_mutants COMMAND simulation --mutants --nodes 3 --seeds 100)
# A seed replays exactly, so where memory came from can be asked later: run it again without these. The longest begin first.
set_tests_properties(simulation simulation_cluster simulation_members simulation_mutants simulation_cluster_mutants PROPERTIES COST 1000
  ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=0:quarantine_size_mb=2:thread_local_quarantine_size_kb=64")

# The fuzz targets. With clang's libFuzzer (preset "fuzz", `./mill fuzz`) they search; elsewhere a driver runs the corpus
# and seeded mutations of it, so that they are ordinary tests of a few seconds.
option(MILLRACE_FUZZ "Build the fuzz targets with libFuzzer (clang)" OFF)
file(GLOB FUZZ_TARGETS CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/fuzz/*.cpp")
list(FILTER FUZZ_TARGETS EXCLUDE REGEX "/(driver|entry_point)\\.cpp$")
add_custom_target(fuzz_targets)
foreach(source IN LISTS FUZZ_TARGETS)
  get_filename_component(target "${source}" NAME_WE)
  set(name fuzz_${target})
  add_executable(${name} "${source}")
  file(STRINGS "${source}" first LIMIT_COUNT 1)
  string(REGEX REPLACE "^// layer: ([a-z]+)$" "\\1" layer "${first}")
  target_link_libraries(${name} PRIVATE millrace_${layer})
  add_dependencies(fuzz_targets ${name})
  if(MILLRACE_FUZZ)
    target_sources(${name} PRIVATE fuzz/entry_point.cpp)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  else()
    target_sources(${name} PRIVATE fuzz/driver.cpp)
    add_test(NAME ${name} COMMAND ${name} "${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/${target}" -runs=20000)
  endif()
endforeach()
