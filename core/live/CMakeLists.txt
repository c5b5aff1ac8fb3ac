layer(live baton_config baton_report PkgConfig::CURL PkgConfig::GSSAPI PkgConfig::SQLITE PkgConfig::SYSTEMD Threads::Threads)
target_compile_definitions(baton_live PRIVATE BATON_RUNNER_PATH="${CMAKE_INSTALL_FULL_LIBEXECDIR}/baton/baton-runner")

file(GLOB node_parts CONFIGURE_DEPENDS node/posix/*)
add_custom_command(OUTPUT node.sh COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/node/posix/join > node.sh
  DEPENDS ${node_parts} ${PROJECT_SOURCE_DIR}/lua/scripts/linux/limit.sh
    ${PROJECT_SOURCE_DIR}/lua/scripts/linux/sockets.sh VERBATIM)
embed(node/node_script.c BATON_NODE_SH ${CMAKE_CURRENT_BINARY_DIR}/node.sh)
embed(node/node_script.c BATON_NODE_PS1 node/node.ps1)
embed(node/node_script.c BATON_JOBS_PS1 ../../lua/scripts/windows/jobs.ps1)
embed(node/node_script.c BATON_DETACHED_PS1 node/detached.ps1)
embed(node/node_script.c BATON_NEIGHBOURS_PL ../../lua/scripts/linux/neighbours.pl)
embed(node/node_script.c BATON_REAPER_PL node/reaper.pl)
embed(node/node_script.c BATON_EVENTS_PL node/events.pl)
embed(removal/removal.c BATON_LIMIT_SH ../../lua/scripts/linux/limit.sh)
embed(removal/removal.c BATON_LEAVE_SH removal/leave.sh)
embed(removal/removal.c BATON_LEAVE_PS1 removal/leave.ps1)
