# The ready policies and the library that they are made of: nothing to build.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/lua ${PROJECT_SOURCE_DIR}/policies
        DESTINATION ${CMAKE_INSTALL_DATADIR}/baton FILES_MATCHING REGEX "\\.(lua|sh|ps1|pl|awk|xml)$")
# So that an editor completes the policies of /etc/baton: a link there, .luarc.json, leads to it.
configure_file(luarc.json.in luarc.json @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/luarc.json DESTINATION ${CMAKE_INSTALL_DATADIR}/baton)
# The supplied hooks. Links in /etc/baton/hooks may point into hooks/lib, so that path must not change.
# The checkout's permissions depend on its umask, and batond refuses a hook that others can write.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/hooks DESTINATION ${CMAKE_INSTALL_DATADIR}/baton
        PATTERN examples EXCLUDE
        REGEX "/hooks/lib/[a-z-]+$"
        PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
# The examples are documentation, so that no package depends on Python or PowerShell.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/hooks/examples/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/hooks)
