file(GLOB_RECURSE SOURCES CONFIGURE_DEPENDS *.cpp)
list(FILTER SOURCES EXCLUDE REGEX "nodes/cli/main\\.cpp$")
if(MILLRACE_HAS_OPCUA)
  list(FILTER SOURCES EXCLUDE REGEX "nodes/adapters/opcua/absent_client")
else()
  list(FILTER SOURCES EXCLUDE REGEX "nodes/adapters/opcua/stack/")
endif()
# The simulators' mappings and the scenarios are built in, so that the program needs no files beside it.
set(built_in "// Generated from config/mappings.\n#include \"nodes/simulators/built_in_mapping.hpp\"\nstd::string_view millrace::simulator::built_in_mapping(std::string_view name) {\n")
file(GLOB mappings CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/config/mappings/*_simulator.json")
foreach(mapping IN LISTS mappings)
  get_filename_component(name "${mapping}" NAME_WE)
  string(REPLACE "_simulator" "" name "${name}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${mapping}")
  file(READ "${mapping}" text)
  string(APPEND built_in "  if (name == \"${name}\") return R\"json(${text})json\";\n")
endforeach()
file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/gen/nodes/built_in_mapping.cpp" CONTENT "${built_in}  return {};\n}\n")
# Appends an initializer {name, text} for each file that matches the pattern.
function(millrace_append_texts variable pattern delimiter indent)
  set(out "${${variable}}")
  file(GLOB files CONFIGURE_DEPENDS "${pattern}")
  foreach(file IN LISTS files)
    get_filename_component(name "${file}" NAME_WE)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${file}")
    file(READ "${file}" text)
    string(APPEND out "${indent}{\"${name}\", R\"${delimiter}(${text})${delimiter}\"},\n")
  endforeach()
  set(${variable} "${out}" PARENT_SCOPE)
endfunction()
set(built_in "// Generated from tests/scenarios.\n#include \"nodes/demo/scenario_player.hpp\"\nconst std::vector<millrace::demo::built_in_scenario>& millrace::demo::built_in_scenarios() {\n  static const std::vector<built_in_scenario> all{\n")
millrace_append_texts(built_in "${PROJECT_SOURCE_DIR}/tests/scenarios/*.txt" scenario "      ")
file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/gen/nodes/built_in_scenarios.cpp" CONTENT "${built_in}  };\n  return all;\n}\n")
set(built_in "// Generated from config/subscriptions.\n#include \"nodes/adapters/subscriptions/templates.hpp\"\nconst std::map<std::string, std::string_view>& millrace::connectors::subscriptions::templates() {\n  static const std::map<std::string, std::string_view> all{\n")
millrace_append_texts(built_in "${PROJECT_SOURCE_DIR}/config/subscriptions/*.json" json "      ")
file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/gen/nodes/built_in_subscriptions.cpp" CONTENT "${built_in}  };\n  return all;\n}\n")
# The templates of `millrace new`, as initializers of {name, text}.
set(built_in "")
millrace_append_texts(built_in setup/templates/*.in template "")
file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/gen/nodes/kind_templates.inc" CONTENT "${built_in}")
# Likewise those of `millrace mapping new`.
set(built_in "")
millrace_append_texts(built_in "${PROJECT_SOURCE_DIR}/config/templates/*.json" json "")
file(GENERATE OUTPUT "${PROJECT_BINARY_DIR}/gen/nodes/mapping_templates.inc" CONTENT "${built_in}")
include("${PROJECT_SOURCE_DIR}/cmake/console.cmake")
string(JOIN "|" cold_paths adapters/authoring/ adapters/odoo/ adapters/opcua/ adapters/sap/ adapters/tryton/ assembly/ audit/ backup/ cli/ client/ compat/ config/ console/ demo/
       fallback/ gateway/access/ gateway/admin/ gateway/history/ gateway/lookup/ gateway/upkeep/ health/ joining/ onboarding/ services/secrets/
       setup/ simulators/)
millrace_layer(millrace_nodes SOURCES ${SOURCES} COLD "^gen/|^nodes/(${cold_paths})"
               PRECOMPILE ../cluster/api/engine.hpp ../cluster/api/cluster_api.hpp adapters/kit/connector.hpp common/json_value.hpp
                          <schemas/inventory/batch_kind.hpp> <spdlog/spdlog.h>
               APART "${CONSOLE_ASSETS}"
                     "${PROJECT_BINARY_DIR}/gen/nodes/built_in_mapping.cpp" "${PROJECT_BINARY_DIR}/gen/nodes/built_in_scenarios.cpp"
                     "${PROJECT_BINARY_DIR}/gen/nodes/built_in_subscriptions.cpp")
target_link_libraries(millrace_nodes PUBLIC millrace_actors Boost::headers OpenSSL::SSL CURL::libcurl PkgConfig::ZMQ
                      prometheus-cpp::core simdjson::simdjson CLI11::CLI11 tomlplusplus::tomlplusplus)
target_link_libraries(millrace_nodes PUBLIC PkgConfig::CONNECTOR_LIBRARIES cjose sodium systemd)
if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/cli/main.cpp")
  add_library(millrace_main OBJECT cli/main.cpp)
  target_link_libraries(millrace_main PRIVATE millrace_nodes)
  target_compile_options(millrace_main PRIVATE ${MILLRACE_OPTIONS_cold})
  add_library(millrace_allocator INTERFACE)
  millrace_add_node(millrace)
  if(NOT PROJECT_IS_TOP_LEVEL)
    set_target_properties(millrace PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
  # A request is allocated on one thread and freed on another, where glibc's caches do not help: jemalloc is a fifth
  # faster under load and gives memory back. Sanitizers and debuggers keep the allocator they know.
  find_library(JEMALLOC_LIBRARY jemalloc)
  if(JEMALLOC_LIBRARY AND CMAKE_BUILD_TYPE MATCHES "^Rel")
    target_link_libraries(millrace_allocator INTERFACE "${JEMALLOC_LIBRARY}")
  endif()
  set_target_properties(millrace PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
  # The same program at a lower feature level, for tests of upgrades. One file is compiled for it: its own feature_level.cpp
  # goes before the library's.
  function(millrace_add_older name level version)
    add_executable(${name} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:millrace_main> "${PROJECT_SOURCE_DIR}/cluster/feature_level.cpp")
    target_compile_definitions(${name} PRIVATE MILLRACE_FEATURE_LEVEL_MAX=${level} MILLRACE_OLDER_VERSION="${version}-previous")
    target_link_libraries(${name} PRIVATE millrace_nodes)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
  endfunction()
  millrace_add_older(millrace_previous 6 0.5.0)  # the last release
  millrace_add_older(millrace_level_5 5 0.4.0)
  millrace_add_older(millrace_level_4 4 0.3.0)
  millrace_add_older(millrace_level_3 3 0.2.0)
  millrace_add_older(millrace_level_1 1 0.1.0)   # every gate is closed
endif()
