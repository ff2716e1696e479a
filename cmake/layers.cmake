# How a layer's library is compiled: unity groups, a precompiled header, and two optimisation levels.
# Hot code is on the path of commands, deliveries or bulk input. Cold code gets -Og in optimised builds,
# which halves its compile time.
option(MILLRACE_UNITY "Compile sources in unity groups with a precompiled header" ON)
set(MILLRACE_UNIT_LINES 3000 CACHE STRING "Larger unity groups shorten the cold build and lengthen the rebuild after an edit")
# GCC stops inlining once a unit has grown by 40 %. A unity unit reaches that before it has inlined
# even the moves of strings. With the higher limit, GCC 12 gives false warnings about inlined strings.
set(MILLRACE_OPTIONS_hot
    "$<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=inline-unit-growth=120;-Wno-stringop-overflow;-Wno-array-bounds;-Wno-restrict>")
set(MILLRACE_OPTIONS_cold $<$<NOT:$<CONFIG:Debug>>:-Og>)
# Kinds that see few commands, as paths below actors/ and schemas/.
string(JOIN "|" MILLRACE_COLD_KINDS system/ platform/ maintenance/ masterdata/ logistics/ inventory/stock_reconciliation
       "production/(recipe|batch_r)" "quality/(batch_release|capa|nonconformance|supplier)")

# Replaces the sources in the variable `list` with unity units. `mode` is that of unity.py.
function(millrace_unity mode name list)
  execute_process(COMMAND "${Python3_EXECUTABLE}" "${PROJECT_SOURCE_DIR}/cmake/unity.py" ${mode} ${MILLRACE_UNIT_LINES}
                          "${CMAKE_CURRENT_BINARY_DIR}/unity/${name}" ${${list}}
                  OUTPUT_VARIABLE units COMMAND_ERROR_IS_FATAL ANY)
  set(${list} ${units} PARENT_SCOPE)
endfunction()

# millrace_layer(TARGET [COLD regex] SOURCES grouped... APART ungrouped... PRECOMPILE headers...)
# Makes the static library TARGET. COLD is matched against paths relative to the source or build root.
function(millrace_layer target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" COLD "SOURCES;APART;PRECOMPILE")
  add_library(${target} STATIC)
  list(REMOVE_ITEM arg_SOURCES "" ${arg_APART})
  set(heats hot cold)
  if(CMAKE_BUILD_TYPE STREQUAL Debug)
    set(heats hot)
  endif()
  foreach(set SOURCES APART)
    foreach(source IN LISTS arg_${set})
      string(REPLACE "${PROJECT_BINARY_DIR}/" "" path "${source}")
      string(REPLACE "${PROJECT_SOURCE_DIR}/" "" path "${path}")
      if(cold IN_LIST heats AND path MATCHES "${arg_COLD}")
        list(APPEND cold_${set} "${source}")
      else()
        list(APPEND hot_${set} "${source}")
      endif()
    endforeach()
  endforeach()
  foreach(heat IN LISTS heats)
    set(part ${target}_${heat})
    add_library(${part} OBJECT)
    set_target_properties(${part} PROPERTIES UNITY_BUILD ${MILLRACE_UNITY} UNITY_BUILD_MODE GROUP)
    if(MILLRACE_UNITY)
      millrace_unity(sources ${heat} ${heat}_SOURCES)
      target_precompile_headers(${part} PRIVATE "${PROJECT_SOURCE_DIR}/cmake/precompiled.hpp" ${arg_PRECOMPILE})
    endif()
    target_sources(${part} PRIVATE ${${heat}_SOURCES} ${${heat}_APART})
    target_link_libraries(${part} PRIVATE millrace_options)
    target_compile_options(${part} PRIVATE ${MILLRACE_OPTIONS_${heat}})
    target_compile_definitions(${part} PRIVATE $<TARGET_PROPERTY:${target},COMPILE_DEFINITIONS>)
    target_include_directories(${part} PRIVATE $<TARGET_PROPERTY:${target},INCLUDE_DIRECTORIES>)
    add_dependencies(${part} millrace_generated)
    target_sources(${target} PRIVATE $<TARGET_OBJECTS:${part}>)
  endforeach()
endfunction()
