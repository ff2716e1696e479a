file(GLOB SOURCES CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp" "${CMAKE_CURRENT_SOURCE_DIR}/*.c" "${CMAKE_CURRENT_SOURCE_DIR}/*/*.cpp")
if(NOT SOURCES)  # an empty layer still links
  file(WRITE "${CMAKE_CURRENT_BINARY_DIR}/anchor.cpp" "")
  set(SOURCES "${CMAKE_CURRENT_BINARY_DIR}/anchor.cpp")
endif()

# Each kind named in registry.cpp is made in a translation unit of its own: all in one take minutes and 3 GB.
set(MADE "${CMAKE_CURRENT_BINARY_DIR}/made")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS registry.cpp)
file(STRINGS registry.cpp lines REGEX "make_kind<[a-z_]+>")
set(declared "#pragma once\n#include \"cluster/kind.hpp\"\n")
foreach(line IN LISTS lines)
  string(REGEX REPLACE ".*make_kind<([a-z_]+)>.*" "\\1" kind "${line}")
  set(made "std::unique_ptr<kind> make_kind<actors::${kind}>(const schema_model&)")
  string(APPEND declared "namespace millrace::actors { struct ${kind}; }\nnamespace millrace { extern template ${made}; }\n")
  file(GLOB_RECURSE header RELATIVE "${CMAKE_SOURCE_DIR}" "${kind}.hpp")
  file(CONFIGURE OUTPUT "${MADE}/${kind}.cpp"
       CONTENT "#include \"${header}\"\n#include \"cluster/kind.hpp\"\nnamespace millrace { template ${made}; }\n" @ONLY)
  list(APPEND SOURCES "${MADE}/${kind}.cpp")
endforeach()
file(CONFIGURE OUTPUT "${MADE}/kinds_declared.hpp" CONTENT "${declared}" @ONLY)

add_library(millrace_actors STATIC ${SOURCES})
target_include_directories(millrace_actors PRIVATE "${MADE}")
target_link_libraries(millrace_actors PUBLIC millrace_cluster)
