# Installs the configuration files for monitoring systems. There is nothing to build.
file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*)
list(FILTER files EXCLUDE REGEX "CMakeLists\\.txt$")
install(FILES ${files} DESTINATION ${CMAKE_INSTALL_DATADIR}/baton/monitoring)
