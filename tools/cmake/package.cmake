# Rules for `cmake --install` and for the Debian packages, which tools/package.sh builds.
# Components: `program`, `dev` (the library), and `service`, which only the package has.

set(manuals ${PROJECT_BINARY_DIR}/manuals)
add_custom_command(
  OUTPUT ${manuals}/crema.1.gz
  COMMAND ${PROJECT_SOURCE_DIR}/tools/manuals.sh $<TARGET_FILE:crema> ${manuals}
  DEPENDS crema ${PROJECT_SOURCE_DIR}/tools/manuals.sh
  COMMENT "manuals" VERBATIM)
add_custom_target(manuals DEPENDS ${manuals}/crema.1.gz)

set(debian ${PROJECT_SOURCE_DIR}/deploy/debian)
install(TARGETS crema DESTINATION bin COMPONENT program)
set(service COMPONENT service EXCLUDE_FROM_ALL)
install(DIRECTORY ${manuals}/ DESTINATION share/man/man1 ${service})
install(FILES ${debian}/completion.bash DESTINATION share/bash-completion/completions RENAME crema ${service})
install(FILES ${debian}/crema.service ${debian}/crema.socket DESTINATION lib/systemd/system ${service})
install(FILES ${debian}/sysusers.conf DESTINATION lib/sysusers.d RENAME crema.conf ${service})
install(FILES ${debian}/tmpfiles.conf DESTINATION lib/tmpfiles.d RENAME crema.conf ${service})
install(FILES ${debian}/crema.json DESTINATION /etc/crema ${service})
install(FILES ${debian}/default DESTINATION /etc/default RENAME crema ${service})
install(FILES ${PROJECT_BINARY_DIR}/copyright ${PROJECT_SOURCE_DIR}/CHANGELOG.md DESTINATION share/doc/crema ${service})

install(FILES ${PROJECT_BINARY_DIR}/copyright DESTINATION share/doc/crema-dev COMPONENT dev OPTIONAL)  # tools/package.sh writes it
list(TRANSFORM public_headers APPEND /crema OUTPUT_VARIABLE headers)
install(DIRECTORY ${headers} DESTINATION include COMPONENT dev)
get_property(modules GLOBAL PROPERTY crema_modules)
foreach(module ${modules})
  if(EXISTS ${PROJECT_SOURCE_DIR}/modules/${module}/pages)
    install(DIRECTORY ${PROJECT_SOURCE_DIR}/modules/${module}/pages DESTINATION share/crema/modules/${module} COMPONENT dev)
  endif()
endforeach()
include(CMakePackageConfigHelpers)
write_basic_package_version_file(CremaConfigVersion.cmake COMPATIBILITY SameMinorVersion)
set(here ${CMAKE_CURRENT_LIST_DIR})
install(FILES ${here}/CremaConfig.cmake ${PROJECT_BINARY_DIR}/CremaConfigVersion.cmake ${here}/crema_add_program.cmake ${here}/embed-pages.sh
              ${here}/copy-page-kit.sh DESTINATION lib/cmake/Crema COMPONENT dev)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/web DESTINATION share/crema COMPONENT dev
        REGEX "/web/(node_modules|dist|generic|tests/[^/]+\\.test\\.ts|types\\.mjs|README\\.md)$" EXCLUDE)
install(FILES $<TARGET_FILE:app_serve> DESTINATION lib/crema RENAME libcrema_serve.a COMPONENT dev)
install(FILES $<TARGET_FILE:pages> DESTINATION lib/crema RENAME libcrema_pages.a COMPONENT dev)
set(testing_archives testkit testkit_rules modules_payments_testing modules_payments_testing_providers)
list(REMOVE_ITEM engine_archives app_serve ${testing_archives})
list(PREPEND engine_archives core storage actors http)  # as in Crema::serve
list(REMOVE_DUPLICATES engine_archives)
list(TRANSFORM engine_archives REPLACE ".+" "$<TARGET_FILE:\\0>")
list(TRANSFORM testing_archives REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE testing_files)
install(CODE "
  set(engine_archives \"${engine_archives};${rust_library};${kafka_library}\")
  set(testing_archives \"${testing_files}\")
  set(modules \"${modules}\")
  set(program \"$<TARGET_FILE:crema>\")
  set(ar \"${CMAKE_AR}\")
  set(strip \"${CMAKE_STRIP}\")
  set(objdump \"${CMAKE_OBJDUMP}\")
  include(\"${here}/install_library.cmake\")" COMPONENT dev)
# The targets that an installation needs, without the tests.
list(TRANSFORM modules PREPEND modules_)
add_custom_target(installable ALL DEPENDS crema pages ${testing_archives} ${modules})

set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON)  # the tests are not part of the package
set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENT_PROGRAM_GROUP runtime)
set(CPACK_COMPONENT_SERVICE_GROUP runtime)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "durable actors, and ordering systems built on them")
set(CPACK_DEBIAN_RUNTIME_PACKAGE_NAME crema)
set(CPACK_DEBIAN_DEV_DESCRIPTION "The headers, static libraries, test kit, page kit and CMake package for building a system of your own.")
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_PACKAGE_SUGGESTS "crema, mold, nodejs, npm")  # crema starts a service; tools/package.sh gives the dependencies
set(CPACK_DEBIAN_RUNTIME_DESCRIPTION "Each order, payment and drink is an actor with a mailbox, and everything that it answered is on disk.
One program has the storage, the HTTP server, the pages, and five complete ordering systems.")
set(CPACK_PACKAGE_CONTACT "The Crema authors")
set(CPACK_DEBIAN_RUNTIME_DEBUGINFO_PACKAGE ON)  # moves the symbols to crema-dbgsym
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_DEPENDS "systemd, ca-certificates, tzdata")
set(CPACK_DEBIAN_RUNTIME_PACKAGE_CONTROL_EXTRA ${debian}/postinst ${debian}/prerm ${debian}/postrm ${debian}/conffiles)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_SET_DESTDIR ON)  # for files in /etc
set(CPACK_INSTALL_PREFIX /usr)
include(CPack)
