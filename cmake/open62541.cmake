# Finds open62541 1.4 for the opcua connector: the system's, else the copy that open62541.sh has unpacked.
# Only its headers are needed to build. The program loads the library when an endpoint uses it.
# Sets MILLRACE_HAS_OPCUA, and for the unpacked copy MILLRACE_OPEN62541_COPY to its folder of libraries.
set(MILLRACE_OPEN62541_ROOT "${PROJECT_SOURCE_DIR}/build/open62541" CACHE PATH "Where cmake/open62541.sh has unpacked the library")
set(MILLRACE_HAS_OPCUA OFF)
set(MILLRACE_OPEN62541_COPY "")
set(libraries "usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}")
if(EXISTS "/usr/include/open62541/client.h" AND EXISTS "/${libraries}/libopen62541.so.1.4")
  set(MILLRACE_HAS_OPCUA ON)
elseif(EXISTS "${MILLRACE_OPEN62541_ROOT}/${libraries}/libopen62541.so.1.4")
  set(MILLRACE_HAS_OPCUA ON)
  set(MILLRACE_OPEN62541_COPY "${MILLRACE_OPEN62541_ROOT}/${libraries}")
else()
  message(STATUS "open62541 was not found, so the opcua connector is absent")
endif()

# gen/ is on the include path already, and the program looks for the library in open62541/ beside itself.
if(MILLRACE_OPEN62541_COPY)
  file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/gen")
  file(CREATE_LINK "${MILLRACE_OPEN62541_ROOT}/usr/include/open62541" "${PROJECT_BINARY_DIR}/gen/open62541" SYMBOLIC)
  file(CREATE_LINK "${MILLRACE_OPEN62541_COPY}" "${PROJECT_BINARY_DIR}/open62541" SYMBOLIC)
else()
  file(REMOVE "${PROJECT_BINARY_DIR}/gen/open62541" "${PROJECT_BINARY_DIR}/open62541")
endif()
