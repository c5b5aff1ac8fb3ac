# All but main.c, so that tests can call a command, too.
add_library(baton_commands STATIC commands.c options.c client.c print.c status.c peers.c watch.c move.c maintenance.c drill.c history.c machine.c policy.c site.c
                     simulate.c explore.c story.c report_text.c report_json.c report_junit.c
                     report_html.c draw.c flag.c lane.c axis.c tag.c save.c
                     run_migrate.c
                     ground.c preflight.c preflight_text.c
                     new.c new_ask.c new_address.c new_server.c new_ssh.c new_config.c
                     cluster.c certificates.c support.c redact.c
                     hooks.c hooks_test.c
                     complete.c
                     token.c monitor.c
                     fold.c screen.c)
target_compile_definitions(baton_commands PUBLIC BATON_VERSION="${PROJECT_VERSION}"
    BATON_BIN_DIRECTORY="${CMAKE_INSTALL_FULL_BINDIR}"
    BATON_LUA_DIRECTORY="${CMAKE_INSTALL_FULL_DATADIR}/baton/lua"
    BATON_REPORT_CSS="${CMAKE_CURRENT_SOURCE_DIR}/report.css")
# The styles of the pages are in the program.
set_source_files_properties(report_html.c PROPERTIES OBJECT_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/report.css)
target_link_libraries(baton_commands PUBLIC baton_rehearse baton_explore baton_stage baton_loader baton_control baton_live baton_shadow baton_journal baton_fsm baton_rewrite PkgConfig::CRYPTO PkgConfig::JANSSON
                                    baton_expiry baton_tls PkgConfig::CURL PkgConfig::SMARTCOLS PkgConfig::XML)
add_executable(baton main.c)
target_link_libraries(baton PRIVATE baton_commands)
add_executable(baton-migrate main.c ../migrate/commands.c
               setup.c setup_run.c setup_undo.c setup_record.c setup_world.c setup_tell.c progress.c rewrite.c)
target_include_directories(baton-migrate PRIVATE .)
target_link_libraries(baton-migrate PRIVATE baton_commands)
add_dependencies(baton baton-migrate)
install(TARGETS baton baton-migrate RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})

# Tests that run the command itself; `cli_fixture` for those that stand on it.
set(unit ${PROJECT_SOURCE_DIR}/tests/unit)
function(command_test name)
  baton_test(${name} ${ARGN})
  target_include_directories(${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_compile_definitions(${name} PRIVATE BATON_PATH="$<TARGET_FILE:baton>" BATOND_PATH="$<TARGET_FILE:batond>")
  add_dependencies(${name} baton batond)
endfunction()

command_test(test_simulate SOURCES ${unit}/test_simulate.c print.c axis.c LIBS baton_scenario baton_text_json PkgConfig::XML util)
command_test(test_baton SOURCES ${unit}/test_baton.c ${unit}/cli_fixture.c LIBS sim_daemon util)
command_test(test_watch SOURCES ${unit}/test_watch.c fold.c print.c ${unit}/cli_fixture.c LIBS sim_daemon util)
command_test(test_hooks_command SOURCES ${unit}/test_hooks_command.c ${unit}/cli_fixture.c LIBS util)
command_test(test_words SOURCES ${unit}/test_words.c ${unit}/cli_fixture.c LIBS util)
command_test(test_daemon_shadow LIBS PkgConfig::JANSSON)
command_test(test_explore_command)
command_test(test_setup SOURCES ${unit}/test_setup.c ${unit}/cli_fixture.c LIBS sim_daemon util PkgConfig::JANSSON)
command_test(test_preflight SOURCES ${unit}/test_preflight.c ${unit}/cli_fixture.c LIBS baton_journal PkgConfig::JANSSON PkgConfig::EVENT util)
baton_test(test_redact SOURCES ${unit}/test_redact.c redact.c LIBS baton_base)
target_include_directories(test_redact PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
baton_test(test_progress SOURCES ${unit}/test_progress.c progress.c)
target_include_directories(test_progress PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})

# A file is rewritten while system calls go wrong.
baton_test(test_calls_rewrite
           SOURCES ${unit}/story_rewrite.c ${unit}/story.c ${unit}/bad_calls.c rewrite.c print.c progress.c
           LIBS baton_rewrite baton_text_json PkgConfig::CRYPTO PkgConfig::SECCOMP WRAP _mark_point)
target_include_directories(test_calls_rewrite PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
