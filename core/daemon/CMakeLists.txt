# Loads a policy from its file; also for `baton policy check`.
add_library(baton_loader STATIC loader.c)
target_link_libraries(baton_loader PUBLIC baton_policy baton_config baton_trust baton_group)

# A group of the configuration, ready to run in the simulated world.
add_library(baton_stage STATIC stage.c placement.c)
target_link_libraries(baton_stage PUBLIC baton_loader baton_scenario)

# The check of a policy: lint and a short exploration; also for `baton policy check`.
add_library(baton_rehearse STATIC rehearse.c explored.c facts.c)
target_link_libraries(baton_rehearse PUBLIC baton_json_file baton_stage baton_explore baton_controller baton_hooks baton_text_json)

# When certificates end, and how etcd is; also for `baton preflight`.
add_library(baton_expiry STATIC expiry.c etcd_health.c)
target_link_libraries(baton_expiry PUBLIC baton_live baton_stage baton_control PRIVATE baton_tls)

# What the process owes to systemd and to the machine's memory.
add_library(baton_process STATIC notify.c)

add_library(baton_daemon STATIC daemon.c groups.c become.c batons.c shared.c trial.c reload.c reload_check.c check.c guarded.c)
target_link_libraries(baton_daemon PUBLIC baton_loader baton_rehearse baton_process baton_rights baton_filter baton_control baton_controller baton_pool
                                          baton_expiry baton_live baton_shadow baton_journal PkgConfig::EVENT)

add_executable(batond main.c)
target_compile_definitions(batond PRIVATE BATON_VERSION="${PROJECT_VERSION}")
target_link_libraries(batond PRIVATE baton_daemon)
install(TARGETS batond RUNTIME DESTINATION ${CMAKE_INSTALL_SBINDIR})

baton_test(test_loader LIBS baton_loader baton_process)
baton_test(test_stage LIBS baton_stage)
baton_test(test_idle LIBS baton_stage)
baton_test(test_etcd_health LIBS baton_expiry)
baton_test(test_facts LIBS baton_rehearse)
baton_test(test_rehearse LIBS baton_rehearse)
baton_test(test_daemon)
target_compile_definitions(test_daemon PRIVATE BATOND_PATH="$<TARGET_FILE:batond>" SANITIZED=$<BOOL:${BATON_SANITIZE}>)
add_dependencies(test_daemon batond)

# Stories that are told again and again while system calls go wrong.
set(unit ${PROJECT_SOURCE_DIR}/tests/unit)
baton_test(test_calls
           SOURCES ${unit}/story_daemon.c ${unit}/story.c ${unit}/bad_calls.c ${unit}/journal_bench.c
           LIBS baton_stage baton_journal PkgConfig::EVENT PkgConfig::SECCOMP WRAP _mark_point)
baton_test(test_calls_control
           SOURCES ${unit}/story_control.c ${unit}/story.c ${unit}/bad_calls.c
           LIBS sim_daemon PkgConfig::TLS PkgConfig::SECCOMP WRAP _mark_point)
baton_test(test_calls_world
           SOURCES ${unit}/story_world.c ${unit}/story.c ${unit}/bad_calls.c ${unit}/live_server.c
                   ${unit}/sshd_fixture.c
           LIBS baton_live event_openssl ssl crypto PkgConfig::SECCOMP WRAP _mark_point)
