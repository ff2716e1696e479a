# The library of the opcua connector. Debian 12 has no package to depend on, so a build there ships its copy.
if(MILLRACE_OPEN62541_COPY)
  foreach(library libopen62541.so.1.4 libmbedcrypto.so.16 libmbedx509.so.7)
    file(REAL_PATH "${MILLRACE_OPEN62541_COPY}/${library}" file)
    install(FILES "${file}" DESTINATION lib/millrace/open62541 RENAME ${library} COMPONENT runtime)
  endforeach()
  foreach(package libopen62541-1.4 libmbedcrypto16 libmbedx509-7)
    install(FILES "${MILLRACE_OPEN62541_ROOT}/usr/share/doc/${package}/copyright" DESTINATION share/doc/millrace
            RENAME copyright.${package} COMPONENT runtime)
  endforeach()
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS "${MILLRACE_OPEN62541_COPY}")
elseif(MILLRACE_HAS_OPCUA)
  set(CPACK_DEBIAN_RUNTIME_PACKAGE_RECOMMENDS libopen62541-1.4)
endif()
