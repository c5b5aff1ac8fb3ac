# The ready policies and the library that they are made of: nothing to build.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/lua ${PROJECT_SOURCE_DIR}/policies
        DESTINATION ${CMAKE_INSTALL_DATADIR}/baton FILES_MATCHING REGEX "\\.(lua|sh|ps1|pl|awk|xml)$")
# Version 1.0 had these modules in other directories, where `require` would find the old files first.
install(CODE "set(lua \"${CMAKE_INSTALL_DATADIR}/baton/lua\")" CODE [[
  cmake_path(ABSOLUTE_PATH lua BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")
  set(lua "$ENV{DESTDIR}${lua}")
  if(EXISTS "${lua}/prelude.lua")
    file(GLOB moved "${lua}/policy/*" "${lua}/runtime/*" "${lua}/checks/*" "${lua}/util/*")
    list(TRANSFORM moved REPLACE ".*/" "")
    foreach(name IN LISTS moved)
      file(REMOVE "${lua}/${name}" "${lua}/fences/${name}" "${lua}/resources/${name}")
    endforeach()
    file(REMOVE "${lua}/resource.lua")
  endif()
]])
# So that an editor completes the policies of /etc/baton: a link there, .luarc.json, leads to it.
configure_file(luarc.json.in luarc.json @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/luarc.json DESTINATION ${CMAKE_INSTALL_DATADIR}/baton)
# The supplied hooks. Links in /etc/baton/hooks may point into hooks/lib, so that path must not change.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/hooks DESTINATION ${CMAKE_INSTALL_DATADIR}/baton
        USE_SOURCE_PERMISSIONS PATTERN examples EXCLUDE)
# The examples are documentation, so that no package depends on Python or PowerShell.
install(DIRECTORY ${PROJECT_SOURCE_DIR}/hooks/examples/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/hooks)
