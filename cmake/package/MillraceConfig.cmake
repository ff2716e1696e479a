# find_package(Millrace): the targets Millrace::* and the functions of MillraceKinds.cmake.
if(TARGET Millrace::nodes)
  return()
endif()
enable_language(C)  # the packages of some dependencies run C checks
list(PREPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_LIST_DIR}")
include("${CMAKE_CURRENT_LIST_DIR}/dependencies.cmake")
list(REMOVE_ITEM CMAKE_MODULE_PATH "${CMAKE_CURRENT_LIST_DIR}")
include("${CMAKE_CURRENT_LIST_DIR}/MillraceTargets.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/MillraceKinds.cmake")
get_target_property(_millrace_root Millrace::options INTERFACE_INCLUDE_DIRECTORIES)
set(MILLRACE_SCHEMA_ROOT "${_millrace_root}" CACHE INTERNAL "The folder that contains Millrace's schemas/")
set(MILLRACE_PYTHON_PATH "${CMAKE_CURRENT_LIST_DIR}/../../millrace/testing" CACHE INTERNAL "The contract suite")
