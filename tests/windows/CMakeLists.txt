# A WinRM server with a model of Windows hosts. PowerShell is parsed by tree-sitter, whose grammar
# tests/windows/fetch gets from npm; without it (or a library) there is no windows_lab, and the
# tests that need it say so.
set(GRAMMAR ${CMAKE_SOURCE_DIR}/build/npm/tree-sitter-powershell CACHE PATH "from tests/windows/fetch")
pkg_check_modules(TREE_SITTER IMPORTED_TARGET tree-sitter)
if(TREE_SITTER_FOUND AND EXISTS ${GRAMMAR}/src/parser.c)
  add_library(powershell_grammar STATIC ${GRAMMAR}/src/parser.c ${GRAMMAR}/src/scanner.c)
  target_include_directories(powershell_grammar PRIVATE ${GRAMMAR}/src)
  # Not ours: no warnings, and no sanitizers, with which clang takes minutes for its tables.
  set_target_properties(powershell_grammar PROPERTIES COMPILE_OPTIONS "-w;-O1;-fPIE")
  add_executable(windows_lab main.c wsman.c negotiate.c ssh.c process.c tree.c bytes.c)
  target_compile_definitions(windows_lab PRIVATE WINDOWS_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
  target_link_libraries(windows_lab PRIVATE powershell_grammar PkgConfig::TREE_SITTER PkgConfig::LUA
                        PkgConfig::EVENT PkgConfig::TLS PkgConfig::XML PkgConfig::GSSAPI)

  foreach(test test_powershell test_winrm test_winrm_kerberos test_mark_windows)
    baton_test(${test} SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/${test}.c
               ${PROJECT_SOURCE_DIR}/tests/unit/windows_fixture.c
               ${PROJECT_SOURCE_DIR}/tests/unit/live_fixture.c
               ${PROJECT_SOURCE_DIR}/tests/unit/sshd_fixture.c
               ${PROJECT_SOURCE_DIR}/tests/unit/live_server.c LIBS baton_live event_openssl ssl crypto)
    target_compile_definitions(${test} PRIVATE WINDOWS_LAB="$<TARGET_FILE:windows_lab>"
                                               PWSH="${CMAKE_SOURCE_DIR}/build/pwsh/bin/pwsh")
    add_dependencies(${test} windows_lab)
    set_property(TEST ${ctest_name} APPEND PROPERTY LABELS all)
  endforeach()

  # Here a ticket is old at once, so that each login renews it.
  target_sources(test_winrm_kerberos PRIVATE ${PROJECT_SOURCE_DIR}/core/world/live/winrm_ticket.c)
  target_compile_definitions(test_winrm_kerberos PRIVATE TICKET_FRESH_MS=1)
  target_link_libraries(test_winrm_kerberos PRIVATE PkgConfig::CURL PkgConfig::GSSAPI)
else()
  message(STATUS "no windows_lab, and none of its tests: needs libtree-sitter-dev and tests/windows/fetch")
endif()
