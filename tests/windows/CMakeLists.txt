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
else()
  message(STATUS "no windows_lab, and none of its tests: needs libtree-sitter-dev and tests/windows/fetch")
endif()
