# Each <name>_test.cpp is a ctest of that name. The tests below one folder share a binary, such as
# actors_tests. `ninja <name>_test` builds a single file as a program of its own.
# `./mill test -R NAME` builds only the REQUIRED_FILES of the chosen tests, or everything if a test names none.
add_library(millrace_test_options INTERFACE)
target_compile_options(millrace_test_options INTERFACE -O0 $<$<NOT:$<CONFIG:Debug>>:-g0>)
target_compile_definitions(millrace_test_options INTERFACE BOOST_TEST_DYN_LINK MILLRACE_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
  MILLRACE_PROGRAM="${PROJECT_BINARY_DIR}/millrace" MILLRACE_PREVIOUS="${PROJECT_BINARY_DIR}/millrace_previous"
  MILLRACE_LEVEL_3="${PROJECT_BINARY_DIR}/millrace_level_3" MILLRACE_LEVEL_1="${PROJECT_BINARY_DIR}/millrace_level_1")
target_link_libraries(millrace_test_options INTERFACE Boost::unit_test_framework rapidcheck)
add_library(millrace_test_main STATIC support/main.cpp)
target_link_libraries(millrace_test_main PUBLIC millrace_test_options)
file(CONFIGURE OUTPUT empty.cpp CONTENT "")
add_library(millrace_precompiled_tests OBJECT "${CMAKE_CURRENT_BINARY_DIR}/empty.cpp")
target_precompile_headers(millrace_precompiled_tests PRIVATE ../cmake/precompiled.hpp <boost/test/unit_test.hpp>)
add_dependencies(millrace_precompiled_tests millrace_generated)
target_link_libraries(millrace_precompiled_tests PRIVATE millrace_options millrace_test_options)

# The first line of a test names the layer that it links, "// layer: schemas|cluster|actors|nodes" (default actors).
# "; starts the program" in that line marks an end-to-end test.
function(millrace_link_test target source)
  file(STRINGS "${source}" first LIMIT_COUNT 1)
  set(layer actors)
  if(first MATCHES "layer: ([a-z]+)")
    set(layer ${CMAKE_MATCH_1})
  endif()
  target_link_libraries(${target} PRIVATE millrace_${layer} millrace_test_main)
  if(first MATCHES "starts the program")
    add_dependencies(${target} millrace)
  endif()
  if(first MATCHES "and the previous one")
    add_dependencies(${target} older_programs)
  endif()
endfunction()

# A command prefix that validates the nodes' traffic against the API documents.
set(CHECK_TRAFFIC "${CMAKE_COMMAND}" -E env "MILLRACE_PROGRAM=${PROJECT_BINARY_DIR}/millrace"
    "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/support/api_conformance.py")

file(GLOB_RECURSE TESTS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" CONFIGURE_DEPENDS *_test.cpp)
set(binaries)
foreach(source IN LISTS TESTS)
  get_filename_component(name "${source}" NAME_WE)
  get_filename_component(folder "${source}" DIRECTORY)
  add_executable(${name} "${source}")
  millrace_link_test(${name} "${source}")
  set(prefix)
  if(name MATCHES "^cluster_(failover|members|upgrade)_test$")  # see api/wire_conformance_test.py
    set(prefix ${CHECK_TRAFFIC})
  endif()
  if(NOT folder OR NOT MILLRACE_UNITY)
    add_test(NAME ${name} COMMAND ${prefix} $<TARGET_FILE:${name}>)
    continue()
  endif()
  set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON PRECOMPILE_HEADERS_REUSE_FROM millrace_precompiled_tests)
  string(REGEX REPLACE "/.*" "" top "${folder}")
  set(binary ${top}_tests)
  if(NOT TARGET ${binary})
    add_executable(${binary})
    target_precompile_headers(${binary} REUSE_FROM millrace_precompiled_tests)
    list(APPEND binaries ${binary})
  endif()
  millrace_link_test(${binary} "${source}")
  list(APPEND ${binary}_sources "${CMAKE_CURRENT_SOURCE_DIR}/${source}")
  add_test(NAME ${name} COMMAND ${prefix} $<TARGET_FILE:${binary}> --run_test=${name})
  set_tests_properties(${name} PROPERTIES LABELS "${folder}" REQUIRED_FILES $<TARGET_FILE:${binary}>)
endforeach()
foreach(binary IN LISTS binaries)
  millrace_unity(suites ${binary} ${binary}_sources)
  target_sources(${binary} PRIVATE ${${binary}_sources})
  string(REPLACE "_tests" "_targets" alias "${binary}")  # such as cluster_targets, for `./mill sanitize`
  add_custom_target(${alias} DEPENDS ${binary})
endforeach()

# Python tests drive the built program from outside. run_test.py exits with 77 when nothing ran.
add_custom_target(older_programs ALL DEPENDS millrace_previous millrace_level_5 millrace_level_4 millrace_level_3 millrace_level_1)
function(millrace_python_test name script label)  # CASES...
  add_test(NAME ${name} COMMAND "${Python3_EXECUTABLE}" tests/support/run_test.py "tests/${script}" ${ARGN}
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(${name} PROPERTIES LABELS "${label}" SKIP_RETURN_CODE 77
    REQUIRED_FILES "$<TARGET_FILE:millrace>;$<TARGET_FILE:millrace_previous>;$<TARGET_FILE:millrace_level_5>;$<TARGET_FILE:millrace_level_4>;$<TARGET_FILE:millrace_level_3>;$<TARGET_FILE:millrace_level_1>"
    ENVIRONMENT "MILLRACE_PROGRAM=${PROJECT_BINARY_DIR}/millrace;PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/support")
endfunction()
file(GLOB_RECURSE SCRIPTS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" CONFIGURE_DEPENDS *_test.py)
list(FILTER SCRIPTS EXCLUDE REGEX "^(support|node_modules)/")
foreach(script IN LISTS SCRIPTS)
  get_filename_component(name "${script}" NAME_WE)
  get_filename_component(folder "${script}" DIRECTORY)
  millrace_python_test(${name} "${script}" "${folder}")
endforeach()

# The tutorial of docs/guides/add-a-kind.md, followed to the letter with what this build has made.
if(CMAKE_GENERATOR STREQUAL "Ninja")
  add_test(NAME tutorial COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/tutorial.py" "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}")
endif()

# Each scenario is played by the real program on three nodes; `discrete` is what demo_test plays, here on one node.
file(GLOB SCENARIOS CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/scenarios/*.txt")
foreach(scenario IN LISTS SCENARIOS)
  get_filename_component(name "${scenario}" NAME_WE)
  if(TARGET millrace AND NOT name STREQUAL "discrete")
    add_test(NAME scenario_${name} COMMAND ${CHECK_TRAFFIC} $<TARGET_FILE:millrace> demo --scenario ${name} --once)
  endif()
endforeach()
if(TARGET millrace)
  add_test(NAME scenario_on_one_node COMMAND ${CHECK_TRAFFIC} $<TARGET_FILE:millrace> demo --nodes 1 --once)
endif()

# The deterministic simulation: `./mill sim` runs many seeds, ctest 500, and shows that each mutant is caught.
file(GLOB SIMULATION CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/simulation/*.cpp")
if(MILLRACE_UNITY)
  millrace_unity(sources simulation SIMULATION)
endif()
add_executable(simulation ${SIMULATION})
target_compile_options(simulation PRIVATE $<$<NOT:$<CONFIG:Debug>>:-O1>)
target_link_libraries(simulation PRIVATE millrace_actors CLI11::CLI11)
add_test(NAME simulation COMMAND simulation --seeds 400)
add_test(NAME simulation_cluster COMMAND simulation --nodes 3 --seeds 80)
# A late reply to a node's previous process acknowledged another command.
add_test(NAME simulation_late_reply COMMAND simulation --nodes 3 --seed 83)
# A timer fires just before the replicas are compared.
add_test(NAME simulation_late_timer COMMAND simulation --nodes 3 --seed 266700090)
# A reversal is parked, and its report is then discarded.
add_test(NAME simulation_discarded_report COMMAND simulation --nodes 1 --seed 1953800158)
# A use and a hold on a quantity have the same time, and the output follows the hold's disposition.
add_test(NAME simulation_use_at_hold COMMAND simulation --nodes 1 --seed 810500244)
# A former leader with uncommitted entries installs a snapshot in which an actor's row is behind.
add_test(NAME simulation_stale_log COMMAND simulation --nodes 3 --seed 712200081)
# A parked report still waits for its retry when the faults end.
add_test(NAME simulation_awaited_retry COMMAND simulation --nodes 1 --seed 215100332)
add_test(NAME simulation_members COMMAND simulation --nodes 4 --seeds 20)
add_test(NAME simulation_failover COMMAND simulation --failover --seeds 12)
add_test(NAME simulation_slow_erp COMMAND simulation --slow-erp --nodes 3 --seeds 40)
add_test(NAME simulation_slow_erp_mutants COMMAND simulation --slow-erp --mutants --nodes 3 --seeds 100)
add_test(NAME simulation_late_erp COMMAND simulation --late-erp --seeds 6)
add_test(NAME simulation_late_erp_cluster COMMAND simulation --late-erp --nodes 3 --seeds 3)
add_test(NAME simulation_mutants COMMAND simulation --mutants --seeds 100)
add_test(NAME simulation_cluster_mutants COMMAND simulation --mutants --nodes 3 --seeds 100)
# A seed replays exactly, so where memory came from can be asked later: run it again without these.
set_tests_properties(simulation simulation_failover simulation_cluster simulation_members simulation_mutants simulation_cluster_mutants
  simulation_slow_erp simulation_slow_erp_mutants PROPERTIES
  ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=0:quarantine_size_mb=2:thread_local_quarantine_size_kb=64")

# The fuzz targets. With clang's libFuzzer (preset "fuzz", `./mill fuzz`) they search; elsewhere a driver runs the corpus
# and seeded mutations of it, so that they are ordinary tests of a few seconds.
option(MILLRACE_FUZZ "Build the fuzz targets with libFuzzer (clang)" OFF)
file(GLOB FUZZ_TARGETS CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/fuzz/*.cpp")
list(FILTER FUZZ_TARGETS EXCLUDE REGEX "/(driver|entry_point)\\.cpp$")
add_custom_target(fuzz_targets)
add_library(fuzz_driver OBJECT EXCLUDE_FROM_ALL fuzz/driver.cpp)
target_link_libraries(fuzz_driver PRIVATE millrace_schemas)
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
    target_link_libraries(${name} PRIVATE fuzz_driver)
    target_compile_options(${name} PRIVATE ${MILLRACE_OPTIONS_cold})
    add_test(NAME ${name} COMMAND ${name} "${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/${target}" -runs=20000)
    set_tests_properties(${name} PROPERTIES LABELS fuzz REQUIRED_FILES $<TARGET_FILE:${name}>)
  endif()
endforeach()

include(suites.cmake)
