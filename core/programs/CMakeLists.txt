# program(NAME FOLDER DESTINATION LIBRARY…)
function(program name folder destination)
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.c)
  add_executable(${name} ${sources})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${folder})
  target_link_libraries(${name} PRIVATE ${ARGN})
  install(TARGETS ${name} RUNTIME DESTINATION ${destination})
endfunction()

program(batond batond ${CMAKE_INSTALL_SBINDIR} baton_check)
program(baton-runner runner ${CMAKE_INSTALL_LIBEXECDIR}/baton baton_system)

# The guardian links none of the project's libraries: only libc, and libseccomp for its startup.
program(baton-guardian guardian ${CMAKE_INSTALL_SBINDIR} PkgConfig::SECCOMP)
foreach(name base/date base/stop_list system/guardian/address system/guardian/kernel system/guardian/protocol
        system/journald system/socket_activation system/syscall_filter)
  target_sources(baton-guardian PRIVATE ${PROJECT_SOURCE_DIR}/core/${name}.c)
endforeach()
