# Install rules. The component `runtime` is the package millrace, and `dev` is millrace-dev.
# Building the target millrace is enough for both.
set(here "${CMAKE_CURRENT_LIST_DIR}")
set(staged "${PROJECT_BINARY_DIR}/staged")

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME runtime)
install(TARGETS millrace DESTINATION bin)
install(FILES "${here}/millrace.service" DESTINATION lib/systemd/system)
install(FILES "${here}/sysusers.conf" DESTINATION lib/sysusers.d RENAME millrace.conf)
install(DIRECTORY config/ DESTINATION share/millrace PATTERN golden EXCLUDE PATTERN README.md EXCLUDE
        PATTERN *.sh PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
install(DIRECTORY docs DESTINATION share/doc/millrace PATTERN *.py EXCLUDE PATTERN __pycache__ EXCLUDE PATTERN catalogues EXCLUDE)
install(FILES README.md DESTINATION share/doc/millrace)
install(CODE "
  file(MAKE_DIRECTORY \"${staged}\")
  execute_process(COMMAND \"${Python3_EXECUTABLE}\" \"${here}/notices.py\" \"${MILLRACE_CONSOLE_PACKAGE}\"
                  OUTPUT_FILE \"${staged}/THIRD-PARTY-NOTICES\" COMMAND_ERROR_IS_FATAL ANY)")
install(FILES "${staged}/THIRD-PARTY-NOTICES" DESTINATION share/doc/millrace)
set(shells bash zsh fish)
set(completions bash-completion/completions/millrace zsh/vendor-completions/_millrace fish/vendor_completions.d/millrace.fish)
foreach(shell completion IN ZIP_LISTS shells completions)
  get_filename_component(folder ${completion} DIRECTORY)
  get_filename_component(name ${completion} NAME)
  install(CODE "execute_process(COMMAND \"$<TARGET_FILE:millrace>\" completion ${shell}
                                OUTPUT_FILE \"${staged}/${name}\" COMMAND_ERROR_IS_FATAL ANY)")
  install(FILES "${staged}/${name}" DESTINATION share/${folder})
endforeach()

include("${here}/open62541.cmake")

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME dev)
install(TARGETS ${MILLRACE_PUBLIC_TARGETS} EXPORT MillraceTargets ARCHIVE DESTINATION lib/millrace RUNTIME DESTINATION lib/millrace)
install(CODE "
  set(objects \"${MILLRACE_PROGRAM_OBJECTS}\")
  list(FILTER objects INCLUDE REGEX \"[.]o$\")  # not the precompiled headers
  file(REMOVE \"${staged}/libmillrace_program.a\")
  execute_process(COMMAND \"${CMAKE_AR}\" qcs \"${staged}/libmillrace_program.a\" \${objects} COMMAND_ERROR_IS_FATAL ANY)")
install(FILES "${staged}/libmillrace_program.a" DESTINATION lib/millrace)
# Our copy of LMDB has renamed symbols, and Debian 12 has this version of libraft only in backports.
install(FILES "${PROJECT_BINARY_DIR}/cluster/liblmdb.a" "${RAFT_LIBRARY}" DESTINATION lib/millrace)
foreach(archive liblmdb.a libraft.a)
  target_link_libraries(millrace_cluster INTERFACE "$<INSTALL_INTERFACE:$<INSTALL_PREFIX>/lib/millrace/${archive}>")
endforeach()
target_include_directories(millrace_options INTERFACE $<INSTALL_INTERFACE:include/millrace>)
install(DIRECTORY schemas DESTINATION include/millrace FILES_MATCHING PATTERN *.fbs PATTERN baselines EXCLUDE)
install(DIRECTORY "${PROJECT_BINARY_DIR}/gen/schemas" DESTINATION include/millrace FILES_MATCHING REGEX "\\.(hpp|h)$")
install(CODE "execute_process(COMMAND \"${Python3_EXECUTABLE}\" \"${here}/headers.py\" \"${PROJECT_BINARY_DIR}/forwarding\"
                              OUTPUT_VARIABLE headers COMMAND_ERROR_IS_FATAL ANY)")
install(CODE [[
  while(headers)
    list(POP_FRONT headers name source)
    get_filename_component(folder "${name}" DIRECTORY)
    file(INSTALL "${source}" DESTINATION "${CMAKE_INSTALL_PREFIX}/include/millrace/${folder}")
  endwhile()]])
install(FILES tests/kind_harness.hpp DESTINATION include/millrace/tests)
install(FILES tests/support/memory_actor.hpp DESTINATION include/millrace/tests/support)
install(FILES tests/connectors/connector_contract.py tests/support/millrace_cluster.py DESTINATION lib/millrace/testing)
include(CMakePackageConfigHelpers)
write_basic_package_version_file("${staged}/MillraceConfigVersion.cmake" COMPATIBILITY SameMajorVersion)
install(EXPORT MillraceTargets NAMESPACE Millrace:: DESTINATION lib/cmake/Millrace)
install(FILES "${here}/MillraceConfig.cmake" "${staged}/MillraceConfigVersion.cmake" cmake/MillraceKinds.cmake
        cmake/custom_connectors.cpp.in cmake/custom_kinds.cpp.in cmake/dependencies.cmake cmake/FindCAF.cmake DESTINATION lib/cmake/Millrace)

include("${here}/debian.cmake")
