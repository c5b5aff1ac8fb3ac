# Modelled Windows hosts: see lab.h. Their scripts run in the PowerShell that tests/windows/fetch provides. Without it
# there is no StandIns.dll, and the tests that need the hosts are skipped.
set(pwsh ${PROJECT_SOURCE_DIR}/build/pwsh/bin/pwsh)
set(stand_ins ${CMAKE_CURRENT_BINARY_DIR}/StandIns.dll)
add_executable(windows_lab main.c wsman.c negotiate.c ssh.c process.c clients.c bytes.c)
target_compile_definitions(windows_lab PRIVATE WINDOWS_DIR="${CMAKE_CURRENT_SOURCE_DIR}" PWSH="${pwsh}"
                           STAND_INS="${stand_ins}")
target_link_libraries(windows_lab PRIVATE PkgConfig::LUA PkgConfig::EVENT PkgConfig::TLS PkgConfig::XML
                      PkgConfig::GSSAPI)

if(EXISTS ${pwsh})
  file(GLOB sources CONFIGURE_DEPENDS stand-ins/*.cs)
  add_custom_command(OUTPUT ${stand_ins} DEPENDS ${sources} stand-ins/build.ps1 VERBATIM
                     COMMAND ${CMAKE_COMMAND} -E env HOME=${CMAKE_CURRENT_BINARY_DIR}/home POWERSHELL_TELEMETRY_OPTOUT=1
                             DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 TERM=dumb ${pwsh} -NoProfile -NonInteractive
                             -File ${CMAKE_CURRENT_SOURCE_DIR}/stand-ins/build.ps1 ${stand_ins})
  add_custom_target(stand_ins DEPENDS ${stand_ins})
  add_dependencies(windows_lab stand_ins)
endif()
