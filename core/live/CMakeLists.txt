layer(live baton_config PkgConfig::CURL PkgConfig::NETLINK PkgConfig::GSSAPI PkgConfig::SQLITE Threads::Threads)
target_compile_definitions(
  baton_live PRIVATE BATON_GUARDIAN_PATH="${CMAKE_INSTALL_FULL_SBINDIR}/baton-guardian"
                     BATON_RUNNER_PATH="${CMAKE_INSTALL_FULL_LIBEXECDIR}/baton/baton-runner")

# neighbours.c includes neighbours.pl as a list of bytes, without comments and indentation.
file(READ address/neighbours.pl perl)
string(REGEX REPLACE "(^|\n) *#[^\n]*" "" perl "${perl}")
string(REGEX REPLACE "\n[\n ]+" "\n" perl "${perl}")
string(HEX "${perl}" perl)
string(REGEX REPLACE "(..)" "0x\\1," perl "${perl}")
file(CONFIGURE OUTPUT neighbours.pl.inc CONTENT "${perl}\n")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS address/neighbours.pl)
set_source_files_properties(address/neighbours.c PROPERTIES INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR})
