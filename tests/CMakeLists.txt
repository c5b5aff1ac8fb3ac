# Each test is built by the target of its name, and all unit tests by the target "unit". The default target builds no
# tests and needs none of their dependencies.
pkg_check_modules(CHECK IMPORTED_TARGET check)
add_custom_target(unit)

# The classes of tests, as ctest resources. tools/test provides at least 5 slots of "timed", and some of "nice".
# A test that uses real time takes one slot.
set(slots_of_NORMAL timed:1)
# Starting PowerShell takes a CPU second. Two such tests on two CPUs would exceed the policy's timeouts.
set(slots_of_WINDOWS timed:3)
# A test with short timeouts or virtual machines shares two CPUs only with NICE tests.
set(slots_of_ALONE timed:5)
# A test that only computes runs at the lowest priority. Its duration depends on the other tests.
set(slots_of_NICE nice:1)

# declare_test(name CLASS COMMAND…): adds a test, and sets `ctest_name` to its name in ctest. A sanitizer build adds a
# prefix, because `tools/test --all` runs the tests of both builds together.
function(declare_test name class)
  set(environment CK_DEFAULT_TIMEOUT=300)
  if(BATON_SANITIZE)
    set(name sanitize/${name})
    # Shorter stack traces and a smaller quarantine make allocation-heavy tests 20 % faster. Leak detection is off,
    # because it fails in processes that are killed or drop their privileges.
    list(APPEND environment CK_TIMEOUT_MULTIPLIER=8 CK_EXCLUDE_TAGS=wide UBSAN_OPTIONS=print_stacktrace=1
         ASAN_OPTIONS=malloc_context_size=8:quarantine_size_mb=8:detect_leaks=0)
  endif()
  if(class STREQUAL NICE)
    add_test(NAME ${name} COMMAND nice -n 19 ${ARGN})
    set_tests_properties(${name} PROPERTIES TIMEOUT 14400)
    list(APPEND environment CK_TIMEOUT_MULTIPLIER=40)
  else()
    add_test(NAME ${name} COMMAND ${ARGN})
  endif()
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}"
                       RESOURCE_GROUPS ${slots_of_${class}})
  if(BATON_SANITIZE)
    set_tests_properties(${name} PROPERTIES LABELS all)
  endif()
  set(ctest_name ${name} PARENT_SCOPE)
endfunction()

# unit_test(name CLASS ARGUMENT…): declares a test program. `tools/test --all` runs it only with sanitizers, unless it
# is in `also_released`. Those programs do less with sanitizers: they skip cases tagged "wide", and run only one in
# ONE_IN of their random cases.
set(also_released test_daemon test_explore test_explore_command test_guardian test_idle test_policy_match
    test_rewrite_bad)
function(unit_test name class)
  declare_test(${name} ${class} $<TARGET_FILE:${name}> ${ARGN})
  if(BATON_SANITIZE)
    set_property(TEST ${ctest_name} APPEND PROPERTY ENVIRONMENT
                 ASAN_OPTIONS=malloc_context_size=8:quarantine_size_mb=8:detect_leaks=1)
  elseif(NOT name IN_LIST also_released)
    set_tests_properties(${ctest_name} PROPERTIES LABELS sanitized)
  endif()
  add_dependencies(unit ${name})
  set(ctest_name ${ctest_name} PARENT_SCOPE)
endfunction()

foreach(folder lab live windows unit fuzz bench)
  add_subdirectory(${folder})
endforeach()

# Declares a test that is not a unit test. Its dependencies are built by the target of its name, with "-" for each "/".
#
# script(FILE [ALL] [LONG] [SANITIZED] [ALONE] [NICE] [COST N] [BUILDS TARGET…]) runs tests/FILE with the build
# directory as its argument. Exit code 0 is a pass, and 77 a skip whose reason is the last line of output.
#   ALL         only run by `tools/test --all`
#   LONG        only run by `tools/test --long`, or by its name
#   SANITIZED   `tools/test --all` runs it in the build with sanitizers
#   ALONE, NICE its class; see above
#   COST N      its duration in seconds: the longest tests begin first
# A test that is listed in the file known-failures is expected to fail.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS known-failures)
add_custom_target(programs DEPENDS batond baton baton-guardian baton-runner)
function(script file)
  cmake_parse_arguments(T "ALL;LONG;SANITIZED;ALONE;NICE" "COST" "BUILDS" ${ARGN})
  if(BATON_SANITIZE AND NOT T_SANITIZED)
    return()
  endif()
  set(command ${CMAKE_CURRENT_SOURCE_DIR}/${file})
  if(file MATCHES "\\.lua$")
    set(command lua5.4 ${command})
  endif()
  file(STRINGS ${file} windows_hosts REGEX "support/windows-|windows_lab")
  if(T_ALONE)
    set(class ALONE)
    math(EXPR T_COST "10000 + 0${T_COST}") # These begin first, so that the NICE tests use the CPU time they leave.
  elseif(T_NICE)
    set(class NICE)
  elseif(windows_hosts)
    set(class WINDOWS)
  else()
    set(class NORMAL)
  endif()
  file(STRINGS known-failures known REGEX "^${file} ")
  if(known MATCHES "^[^ ]+ +([0-9]+) ")
    set(command ${CMAKE_CURRENT_SOURCE_DIR}/lab/known-failure ${CMAKE_MATCH_1} ${command})
  endif()
  declare_test(${file} ${class} ${command} ${PROJECT_BINARY_DIR})
  string(REPLACE "/" "-" target ${file})
  add_custom_target(${target})
  if(T_BUILDS)
    add_dependencies(${target} ${T_BUILDS})
  endif()
  if(T_ALL)
    set_property(TEST ${ctest_name} APPEND PROPERTY LABELS all)
  endif()
  if(T_LONG)
    set_property(TEST ${ctest_name} APPEND PROPERTY LABELS all long)
  endif()
  if(T_SANITIZED AND NOT BATON_SANITIZE)
    set_property(TEST ${ctest_name} APPEND PROPERTY LABELS sanitized)
  endif()
  if(T_COST)
    set_tests_properties(${ctest_name} PROPERTIES COST ${T_COST})
  endif()
  set(ctest_name ${ctest_name} PARENT_SCOPE)
endfunction()

# ---- Tests that need no build, or only the baton command ----

foreach(name fence guards limits path_scan shipped smartermail)
  script(policy/${name}.lua)
  string(JOIN "\\;" path "${PROJECT_SOURCE_DIR}/lua/?.lua" "${CMAKE_CURRENT_SOURCE_DIR}/policy/?.lua")
  if(NOT BATON_SANITIZE)
    set_property(TEST ${ctest_name} APPEND PROPERTY ENVIRONMENT "LUA_PATH=${path}\\;\\;")
  endif()
endforeach()
script(hooks/notify ALL COST 15)
script(hooks/act ALL COST 40)
script(hooks/examples ALL)
script(lint/format NICE)
script(lint/words)
script(lint/lua ALL)
script(lint/shell ALL NICE COST 30)
script(lint/man ALL)
script(lint/cppcheck ALL NICE COST 200)
script(lint/tidy ALL NICE COST 300)
script(tree/advice)
script(tree/configure)
script(tree/layout)
script(lab/test-judge)
script(node/posix COST 40)
script(node/windows ALL BUILDS windows_lab COST 30)
script(tree/report ALL)
script(tree/purity BUILDS programs)
script(tree/machine ALL NICE BUILDS mutant_test_fsm mutant_test_group mutant_test_group_lease COST 20)
file(GLOB group_tests CONFIGURE_DEPENDS unit/engine/group/test_group*.c)
list(TRANSFORM group_tests REPLACE ".*/|\\.c$" "")
script(tree/assignments LONG NICE BUILDS ${group_tests} COST 30)
script(tree/rules LONG NICE BUILDS baton)
script(tree/arm64 LONG NICE)
script(tree/manual NICE BUILDS programs COST 20)
script(stable/run BUILDS programs)
script(tree/readme BUILDS programs)
script(tree/annotations SANITIZED BUILDS baton)
script(tree/completion ALL SANITIZED BUILDS baton COST 20)
script(tree/threads ALL NICE COST 200)
script(scenario/run NICE BUILDS baton COST 60)
script(scenario/run-counted ALL SANITIZED NICE BUILDS baton COST 140)
foreach(name clock-step disk-on-both-servers failed-starts-back-off fence-that-is-not-configured
        last-server-is-not-fenced linux-policy-on-windows policy-that-can-never-move second-instance-after-a-fence
        crash-loop queued-start restarted-outside-its-unit slow-answers slow-start windows-reboots
        clusters documented-examples shutdown-during-a-restart shutdown-with-only-an-address
        windows-watcher-dies-unseen hung-node-without-a-probe)
  script(scenario/cases/${name}.sh ALL NICE BUILDS baton)
endforeach()
script(model/run ALL NICE COST 150)
script(fuzz/run LONG NICE)

# The library that tests/decisions/model.py calls.
add_library(baton_situation SHARED EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/core/engine/group/decision/situation.c
            ${PROJECT_SOURCE_DIR}/core/engine/group/decision/decision.c)
script(decisions/run NICE BUILDS baton baton_situation COST 30)

# ---- Tests with real programs in their own network namespaces ----

add_custom_target(demo DEPENDS batond baton loopback_init)
add_custom_target(demo-smartermail DEPENDS batond baton windows_lab)
add_custom_target(lab DEPENDS programs step_clock kill_at_write windows_lab)
foreach(name api/api daemon/full-disk daemon/hooks daemon/many-groups daemon/suspend daemon/two-controllers
        fencing/fence-ipmi migration/rewrite-file monitoring/alerts monitoring/monitoring security/secrets
        services/dovecot-status windows/smartermail-nlb windows/windows-client)
  script(live/${name}.sh ALL SANITIZED BUILDS lab COST 20)
endforeach()
script(live/migration/setup-breaks.sh ALL SANITIZED NICE BUILDS programs COST 150)
script(live/migration/setup-chance.sh LONG SANITIZED NICE BUILDS programs COST 150)
foreach(name migration/setup-kept migration/setup-later migration/setup-unlucky)
  script(live/${name}.sh LONG NICE BUILDS programs COST 150)
endforeach()
foreach(name migration/setup-linux migration/setup-names services/preflight-linux)
  script(live/${name}.sh ALL BUILDS programs COST 30)
endforeach()
script(live/services/smartermail-linux.sh ALL SANITIZED BUILDS programs COST 30)
script(live/migration/setup-windows.sh ALL BUILDS lab COST 400)
script(live/migration/setup-windows-kept.sh LONG BUILDS lab COST 150)
foreach(name daemon/conf-d daemon/journald failover/another-machine failover/late-order fencing/fence-share
        security/privilege)
  script(live/${name}.sh ALL BUILDS lab COST 20)
endforeach()
foreach(name preflight-windows windows-ways)
  script(live/windows/${name}.sh ALL BUILDS lab COST 300)
endforeach()
# A browser takes both cores, and the controllers give etcd one second to answer.
foreach(name page/page page/simulate-page peers/controllers)
  script(live/${name}.sh ALL ALONE BUILDS lab COST 60)
endforeach()
script(live/fencing/fence-agent.sh ALL BUILDS programs COST 150)
script(live/fencing/fence-arp.sh ALL BUILDS programs COST 90)
script(live/fencing/power-on.sh LONG BUILDS programs COST 150)
script(live/failover/failover.sh ALL BUILDS programs COST 30)
script(live/fencing/self-fence-refused.sh ALL BUILDS programs COST 40)
script(live/fencing/self-fence.sh ALL ALONE BUILDS programs COST 600)
foreach(name faults untouched)
  script(live/fencing/self-fence-${name}.sh LONG ALONE BUILDS programs)
endforeach()
script(live/fencing/self-fence-windows.sh ALL ALONE BUILDS lab COST 200)
script(live/storage/nfs-failover.sh ALL ALONE BUILDS programs COST 600)
foreach(name failover/reboot-active failover/slow-login storage/nfs-cut-with-fence storage/nfs-cut-without-fence
        storage/nfs-late-write storage/nfs-server-boots-last storage/nfs-server-outage storage/nfs-stale-lock)
  script(live/${name}.sh LONG ALONE BUILDS programs)
endforeach()
foreach(name commands-change-at-a-restart commands-change-at-a-reload
        crash-loop idle-client interface-is-renamed nodes-are-renamed-before-a-move port-closes-before-the-process-ends
        peer-stops-slower-than-its-lease peers-without-a-guardian postfix-master-dies pid-file-is-lost process-survives-its-unit
        restarted-outside-its-unit service-binds-the-address slow-start start-hangs
        start-waits-in-the-queue target-stops-before-its-members)
  script(live/cases/${name}.sh LONG BUILDS programs COST 40)
endforeach()
foreach(name failed-unit-shows-its-journal groups-with-different-logins hostile-standby restricted-key-with-sudo
        start-outlives-its-deadline unusual-logins)
  script(live/cases/${name}.sh ALL BUILDS programs COST 40)
endforeach()
script(live/peers/unit-restarts.sh LONG ALONE BUILDS programs COST 50)
script(live/failover/slow-status-is-not-a-hang.sh LONG ALONE BUILDS programs COST 60)
foreach(name peers/peer-leaves-a-process peers/peer-reboots-with-a-slow-stop peers/peer-runs-outside-its-unit
        failover/reboot-with-a-socket services/status-command-hangs services/init-script-stops-late
        services/unit-states services/unit-leftovers services/unit-starts-its-daemon-with-su
        services/status-finds-a-stale-pid-file failover/node-hangs-behind-sshd)
  script(live/${name}.sh LONG BUILDS programs COST 40)
endforeach()
script(live/fencing/self-fence-drill.sh LONG ALONE BUILDS programs)
script(live/fencing/two-machines.sh LONG ALONE BUILDS programs)
script(live/fencing/power-fence-drill.sh ALL BUILDS programs COST 40)
script(live/peers/third-machine.sh LONG BUILDS programs COST 200)
script(live/peers/idle.sh LONG BUILDS programs COST 60)
script(live/daemon/idle-controller.sh LONG BUILDS programs COST 40)
script(live/failover/several-addresses.sh ALL BUILDS programs COST 40)
script(live/security/planted-links.sh ALL BUILDS programs COST 20)
script(live/services/server-limits.sh ALL BUILDS programs COST 40)
script(live/services/mail-cold.sh ALL BUILDS programs COST 20)
script(live/failover/maintenance.sh ALL SANITIZED BUILDS programs COST 20)
script(live/peers/certificates.sh ALL SANITIZED BUILDS programs COST 60)
script(live/install/anywhere.sh ALL COST 40)
script(live/install/new.sh ALL BUILDS programs COST 150)
script(live/install/new-self-fencing.sh ALL ALONE BUILDS programs COST 240)
script(live/install/restrict-self-fencing.sh ALL ALONE BUILDS programs COST 150)
script(live/services/postfix-status.sh ALL)
script(live/windows/hyper-v.sh ALL ALONE BUILDS lab COST 90)
script(live/windows/json-settings.sh ALL BUILDS lab COST 150)
script(live/windows/habits.sh ALL ALONE BUILDS lab COST 400)
script(live/install/new-windows.sh ALL SANITIZED ALONE BUILDS lab COST 200)
script(live/install/demo-smartermail.sh ALL BUILDS lab COST 100)
script(live/windows/nlb-neighbour.sh ALL)
script(live/windows/resource-kinds.sh ALL BUILDS lab)
script(live/install/any-service.sh LONG NICE COST 300)
script(live/install/package.sh LONG NICE COST 300)
script(live/install/rpm.sh LONG NICE COST 300)
script(live/install/image.sh LONG NICE COST 300)
foreach(name failover/drill failover/shadow)
  script(live/${name}.sh ALL SANITIZED BUILDS programs COST 30)
endforeach()
foreach(name install/guide peers/peers-health peers/peers-proof peers/peers-stories)
  script(live/${name}.sh ALL ALONE BUILDS lab COST 500)
endforeach()
script(live/daemon/kill-daemon.sh ALL BUILDS lab COST 100)
foreach(name peers/guardian-stops-what-was-started peers/peers-changes)
  script(live/${name}.sh ALL ALONE BUILDS lab COST 100)
endforeach()
script(live/peers/peers-kills.sh LONG ALONE BUILDS lab)
script(live/failover/controller-proof.sh LONG ALONE BUILDS lab)
script(live/install/debian-13.sh LONG ALONE)
script(live/failover/random-faults.sh LONG ALONE BUILDS programs)
script(live/simulator/compare.sh ALL ALONE BUILDS programs COST 250)
script(live/simulator/random.sh LONG ALONE BUILDS programs)
script(live/cases/idle-group-notices-changes.sh ALL BUILDS programs COST 40)
foreach(name clock-step failed-starts-back-off hung-servers last-server-is-not-fenced second-instance-after-a-fence
        slow-answers)
  script(live/policy/${name}.sh LONG BUILDS programs COST 60)
endforeach()
script(live/services/shutdown-with-a-mount.sh ALL BUILDS programs COST 40)
script(live/failover/reboot-during-a-restart.sh ALL BUILDS programs COST 20)
foreach(name ocf keepalived cloud stack)
  script(live/resources/${name}.sh ALL BUILDS programs COST 100)
endforeach()
script(live/resources/all-agents.sh ALL BUILDS baton COST 20)
script(live/resources/drbd.sh ALL ALONE BUILDS programs COST 600)
script(live/resources/shared-disk.sh LONG ALONE BUILDS programs)
script(live/install/new-shapes.sh ALL BUILDS programs COST 60)
script(live/services/local-mount.sh ALL BUILDS programs COST 20)
script(live/failover/soak.sh LONG ALONE BUILDS lab)
script(live/daemon/valgrind.sh LONG ALONE BUILDS lab)
script(live/install/demo.sh ALONE BUILDS demo COST 500)
script(live/install/demo-loopback.sh ALL ALONE BUILDS demo COST 500)

# Includes the tests of the sanitizer build in the subdirectory "sanitize", if it exists.
file(WRITE ${PROJECT_BINARY_DIR}/sanitized.cmake
     "if(EXISTS \"${PROJECT_BINARY_DIR}/sanitize/CTestTestfile.cmake\")\n  subdirs(sanitize)\nendif()\n")
set_property(DIRECTORY ${PROJECT_SOURCE_DIR} APPEND PROPERTY TEST_INCLUDE_FILES ${PROJECT_BINARY_DIR}/sanitized.cmake)
