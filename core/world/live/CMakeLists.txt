# Which hooks there are; also for who does not run them.
add_library(baton_hooks STATIC hooks_find.c)
target_link_libraries(baton_hooks PUBLIC baton_base PRIVATE baton_trust)

add_library(baton_live STATIC live.c request.c process.c child.c streams.c runner_link.c exec.c hooks.c log.c dial.c probe.c smtp_quit.c curl.c http.c
                              ssh.c ssh_pool.c ssh_login.c ssh_probe.c ssh_explain.c ssh_words.c mux.c mux_keepalive.c dialog.c shell.c
                              ping.c address.c address_far.c announce.c resolve.c secret.c lease.c store.c store_call.c store_login.c store_stream.c store_survey.c peer.c peer_listener.c peer_visitor.c peer_parse.c guard.c guard_link.c token_file.c token_file_windows.c order.c
                              powershell.c powershell_process.c powershell_text.c lockout.c handshake.c
                              winrm.c winrm_shell.c winrm_link.c winrm_http.c winrm_gss.c winrm_ticket.c)
# neighbours.c includes neighbours.pl as a list of bytes, without comments and indentation.
file(READ neighbours.pl perl)
string(REGEX REPLACE "(^|\n) *#[^\n]*" "" perl "${perl}")
string(REGEX REPLACE "\n[\n ]+" "\n" perl "${perl}")
string(HEX "${perl}" perl)
string(REGEX REPLACE "(..)" "0x\\1," perl "${perl}")
file(CONFIGURE OUTPUT neighbours.pl.inc CONTENT "${perl}\n")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS neighbours.pl)
target_sources(baton_live PRIVATE address_conflict.c neighbours.c)
set_source_files_properties(neighbours.c PROPERTIES INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(
  baton_live
  PUBLIC baton_spawn baton_runner baton_trust baton_hooks baton_group baton_etcd baton_wsman baton_guardian_protocol baton_journal PkgConfig::EVENT baton_text_json
  PRIVATE baton_config baton_journald baton_tls PkgConfig::CURL PkgConfig::TLS PkgConfig::NETLINK PkgConfig::GSSAPI Threads::Threads)
target_compile_definitions(
  baton_live PRIVATE BATON_GUARDIAN_PATH="${CMAKE_INSTALL_FULL_SBINDIR}/baton-guardian"
                     BATON_RUNNER_PATH="${CMAKE_INSTALL_FULL_LIBEXECDIR}/baton/baton-runner")

# Each on one fixture: the live world with a configuration made by hand.
foreach(test test_live test_child test_hooks test_log test_ssh test_mark test_lease test_lockout)
  baton_test(${test} SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/${test}.c
             ${PROJECT_SOURCE_DIR}/tests/unit/live_fixture.c
             ${PROJECT_SOURCE_DIR}/tests/unit/sshd_fixture.c LIBS baton_live baton_protocol)
endforeach()

# The same with scripted servers on loopback, some of them with TLS.
foreach(test test_tcp test_mail test_http test_address)
  baton_test(${test} SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/${test}.c
             ${PROJECT_SOURCE_DIR}/tests/unit/live_fixture.c
             ${PROJECT_SOURCE_DIR}/tests/unit/live_server.c
             LIBS baton_live event_openssl ssl crypto)
endforeach()

# Addresses of a node that is reached by ssh: a network of its own, and an sshd in it.
foreach(test test_address_far test_address_network)
  baton_test(${test} SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/${test}.c
             ${PROJECT_SOURCE_DIR}/tests/unit/live_fixture.c
             ${PROJECT_SOURCE_DIR}/tests/unit/live_server.c
             ${PROJECT_SOURCE_DIR}/tests/unit/sshd_fixture.c
             LIBS baton_live event_openssl ssl crypto)
endforeach()

# Both ends of the way to the runner.
baton_test(test_runner LIBS baton_live)
target_compile_definitions(test_runner PRIVATE RUNNER_PATH="$<TARGET_FILE:baton-runner>")
add_dependencies(test_runner baton-runner)

# With a guardian of its own.
baton_test(test_guard SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_guard.c
           ${PROJECT_SOURCE_DIR}/tests/unit/live_fixture.c LIBS baton_live baton_lease)
target_compile_definitions(test_guard PRIVATE GUARDIAN_PATH="$<TARGET_FILE:baton-guardian>")
add_dependencies(test_guard baton-guardian)

# Two worlds on loopback, and whoever else comes to the listener.
baton_test(test_peer SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_peer.c
           ${PROJECT_SOURCE_DIR}/tests/unit/live_fixture.c
           ${PROJECT_SOURCE_DIR}/tests/unit/live_server.c LIBS baton_live PkgConfig::TLS)
