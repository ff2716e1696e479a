file(GLOB_RECURSE SOURCES CONFIGURE_DEPENDS *.cpp)
# Users' kinds directly in this folder are compiled one by one.
file(GLOB apart *.cpp)
file(GLOB c_sources CONFIGURE_DEPENDS *.c)

# Each kind named in registry.cpp is instantiated in a source of its own, which joins a unit of its domain.
set(MADE "${CMAKE_CURRENT_BINARY_DIR}/made")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS registry.cpp)
file(STRINGS registry.cpp lines REGEX "make_kind<[a-z_]+>")
set(declared "#pragma once\n#include \"cluster/kind.hpp\"\n")
foreach(line IN LISTS lines)
  string(REGEX REPLACE ".*make_kind<([a-z_]+)>.*" "\\1" kind "${line}")
  set(made "std::unique_ptr<kind> make_kind<actors::${kind}>(const schema_model&)")
  string(APPEND declared "namespace millrace::actors { struct ${kind}; }\nnamespace millrace { extern template ${made}; }\n")
  file(GLOB_RECURSE header RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${kind}.hpp")
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${kind}.hpp")
    set(header "${kind}.hpp")
  endif()
  string(REGEX REPLACE "hpp$" "cpp" source "${MADE}/${header}")
  file(CONFIGURE OUTPUT "${source}"
       CONTENT "#include \"actors/${header}\"\n#include \"cluster/kind.hpp\"\nnamespace millrace { template ${made}; }\n" @ONLY)
  list(APPEND SOURCES "${source}")
endforeach()
file(CONFIGURE OUTPUT "${MADE}/kinds_declared.hpp" CONTENT "${declared}" @ONLY)

millrace_layer(millrace_actors SOURCES ${SOURCES} APART ${apart} COLD "^actors/(made/)?(${MILLRACE_COLD_KINDS})"
               PRECOMPILE ../cluster/kind.hpp <schemas/inventory/batch_kind.hpp> <schemas/masterdata/material_kind.hpp>
                          <schemas/platform/plant_kind.hpp> <schemas/platform/rule_set_kind.hpp>)
set_source_files_properties(${apart} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
target_sources(millrace_actors PRIVATE ${c_sources})
target_include_directories(millrace_actors PRIVATE "${MADE}")
target_link_libraries(millrace_actors PUBLIC millrace_cluster)
