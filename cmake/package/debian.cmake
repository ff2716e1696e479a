# CPack settings of the Debian packages, which `./mill package` builds.
set(MILLRACE_PACKAGER "Unspecified (local build)" CACHE STRING "The Maintainer field of the packages: NAME <EMAIL>")
set(CPACK_PACKAGE_CONTACT "${MILLRACE_PACKAGER}")
set(CPACK_GENERATOR DEB)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "integration cluster for ERP, MES and quality systems")
set(CPACK_COMPONENTS_ALL runtime dev)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_COMPRESSION_TYPE zstd)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_RUNTIME_PACKAGE_NAME millrace)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_SECTION net)
set(CPACK_DEBIAN_RUNTIME_DESCRIPTION "The node, the command line and the web console, with a systemd unit.")
set(CPACK_DEBIAN_RUNTIME_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_DEPENDS "ca-certificates, passwd, procps, tzdata")
set(CPACK_DEBIAN_RUNTIME_PACKAGE_CONTROL_EXTRA postinst prerm postrm)
list(TRANSFORM CPACK_DEBIAN_RUNTIME_PACKAGE_CONTROL_EXTRA PREPEND "${CMAKE_CURRENT_LIST_DIR}/")

set(CPACK_DEBIAN_DEV_PACKAGE_NAME millrace-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_DESCRIPTION "Headers, schemas, libraries and CMake files to build a node with custom kinds and connectors.")
string(JOIN ", " CPACK_DEBIAN_DEV_PACKAGE_DEPENDS "millrace (= ${PROJECT_VERSION})" "cmake (>= 3.25)" g++ make pkg-config python3
       cppzmq-dev flatbuffers-compiler libboost-dev libboost-test-dev libcaf-dev libcctz-dev libcjose-dev libcli11-dev
       libcurl4-openssl-dev libflatbuffers-dev libjansson-dev libjemalloc-dev liblmdb-dev liblua5.4-dev libmosquitto-dev
       libpq-dev libpugixml-dev libsimdjson-dev libsodium-dev libspdlog-dev libssl-dev libsystemd-dev libtomlplusplus-dev
       libutf8proc-dev libxml2-dev libxxhash-dev libzip-dev libzmq3-dev libzstd-dev prometheus-cpp-dev unixodbc-dev
       libqpid-proton11-dev librdkafka-dev zlib1g-dev)
include(CPack)
