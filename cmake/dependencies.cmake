# The libraries that Millrace links. The installed MillraceConfig.cmake reads this file too.
find_package(Threads REQUIRED)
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
pkg_check_modules(UTF8PROC REQUIRED IMPORTED_TARGET libutf8proc)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
# Libraries of the connectors and file readers.
pkg_check_modules(CONNECTOR_LIBRARIES REQUIRED IMPORTED_TARGET pugixml libxml-2.0 lua5.4-c++ libmosquitto libpq odbc rdkafka libzip zlib)
# On Debian 13 these name Kerberos with -isystem, which likewise differs between the runs. No source includes its headers.
list(FILTER CONNECTOR_LIBRARIES_INCLUDE_DIRS EXCLUDE REGEX "/mit-krb5$")
set_target_properties(PkgConfig::CONNECTOR_LIBRARIES PROPERTIES
  INTERFACE_INCLUDE_DIRECTORIES "${CONNECTOR_LIBRARIES_INCLUDE_DIRS}" INTERFACE_COMPILE_OPTIONS "")
# Debian's pkg-config file for Qpid Proton names directories that do not exist.
find_library(PROTON_LIBRARY qpid-proton REQUIRED)
set_property(TARGET PkgConfig::CONNECTOR_LIBRARIES APPEND PROPERTY INTERFACE_LINK_LIBRARIES "${PROTON_LIBRARY}")
