# The ready policies and the library that they are made of: nothing to build.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/lua ${PROJECT_SOURCE_DIR}/policies
        DESTINATION ${CMAKE_INSTALL_DATADIR}/baton FILES_MATCHING REGEX "\\.(lua|sh|ps1|pl|awk)$")
# So that an editor completes the policies of /etc/baton: a link there, .luarc.json, leads to it.
configure_file(luarc.json.in luarc.json @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/luarc.json DESTINATION ${CMAKE_INSTALL_DATADIR}/baton)
# Ready hooks, all switched off: copied to /etc/baton/hooks by whoever wants them.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/hooks DESTINATION ${CMAKE_INSTALL_DATADIR}/baton
        USE_SOURCE_PERMISSIONS)
