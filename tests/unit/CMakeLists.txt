# Each test_*.c in and below this folder is a test program, and needs no entry here. It is linked with the layers and
# the fixtures whose headers it includes, and depends on the programs whose paths it uses.
add_library(check_library STATIC unit.c)
target_link_libraries(check_library PUBLIC $<TARGET_NAME_IF_EXISTS:PkgConfig::CHECK> Threads::Threads util)
target_include_directories(check_library PUBLIC .)
add_compile_definitions(SOURCE_DIR="${PROJECT_SOURCE_DIR}" ONE_IN=$<IF:$<BOOL:${BATON_SANITIZE}>,8,1>
                        SANITIZED=$<BOOL:${BATON_SANITIZE}>)
# Halves the compile time of the tests. The code under test keeps the release flags.
add_compile_options(-O0 -U_FORTIFY_SOURCE)

# Maps the first directory of an #include, or a fixture's header, to its library.
foreach(layer base engine system config live sim api check migrate)
  set(library_of_${layer} baton_${layer})
endforeach()
set(library_of_baton baton_commands)
set(library_of_libxml PkgConfig::XML)
set(library_of_openssl PkgConfig::TLS)
set(library_of_event2 PkgConfig::EVENT)
set(library_of_jansson.h PkgConfig::JANSSON)
set(library_of_seccomp.h PkgConfig::SECCOMP)
file(GLOB_RECURSE fixtures CONFIGURE_DEPENDS fixtures/*.c)
file(GLOB_RECURSE tests CONFIGURE_DEPENDS test_*.c)
foreach(file ${fixtures})
  get_filename_component(name ${file} NAME_WE)
  set(library_of_${name}.h ${name})
endforeach()

set(path_macros BATON_PATH BATOND_PATH GUARDIAN_PATH RUNNER_PATH WINDOWS_LAB)
set(path_targets baton batond baton-guardian baton-runner windows_lab)

# add_needs(TARGET FILE…): adds the libraries, programs and --wrap options that the files need to TARGET.
function(add_needs target)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  foreach(file ${ARGN})
    file(STRINGS ${file} lines REGEX "^#include|_PATH|_LAB|__wrap_")
    string(REGEX MATCHALL "#include .[a-z0-9_./]+" headers "${lines}")
    list(TRANSFORM headers REPLACE "#include .(fixtures/(simulated/)?)?([^/]+).*" "\\3")
    foreach(header ${headers})
      list(APPEND libraries ${library_of_${header}})
    endforeach()
    foreach(macro program IN ZIP_LISTS path_macros path_targets)
      if(lines MATCHES ${macro})
        target_compile_definitions(${target} PRIVATE ${macro}="$<TARGET_FILE:${program}>")
        add_dependencies(${target} ${program})
      endif()
    endforeach()
    string(REGEX MATCHALL "__wrap_[a-z_]+" wrapped "${lines}")
    list(TRANSFORM wrapped REPLACE "__wrap_" "-Wl,--wrap=")
    target_link_options(${target} PUBLIC ${wrapped})
  endforeach()
  list(REMOVE_ITEM libraries ${target})
  list(REMOVE_DUPLICATES libraries)
  target_link_libraries(${target} PUBLIC ${libraries} check_library)
endfunction()

foreach(file ${fixtures})
  get_filename_component(name ${file} NAME_WE)
  string(REGEX REPLACE "c$" h header ${file})
  add_library(${name} STATIC ${file})
  add_needs(${name} ${file} ${header})
endforeach()

foreach(file ${tests})
  get_filename_component(name ${file} NAME_WE)
  file(STRINGS ${file} needs_windows REGEX "^#include .*windows_fixture")
  add_executable(${name} ${file})
  add_needs(${name} ${file})
  if(needs_windows)
    unit_test(${name} WINDOWS)
    set_property(TEST ${ctest_name} APPEND PROPERTY LABELS all)
  elseif(file MATCHES "/unit/(engine|sim|api/status)/") # These use virtual time.
    unit_test(${name} NICE)
  else()
    unit_test(${name} NORMAL)
  endif()
  if(needs_windows OR name MATCHES "^test_(explore|ssh|daemon)$") # the longest begin first
    set_tests_properties(${ctest_name} PROPERTIES COST 100)
  endif()
endforeach()

target_sources(test_loader PRIVATE ${PROJECT_SOURCE_DIR}/core/programs/batond/notify.c)

# Tickets expire at once in this test, so each login renews the ticket.
target_sources(test_winrm_kerberos PRIVATE ${PROJECT_SOURCE_DIR}/core/live/windows/winrm_ticket.c)
target_compile_definitions(test_winrm_kerberos PRIVATE TICKET_FRESH_MS=1)

# A build of the guardian that aborts on any allocation after start-up. Not with sanitizers, which allocate.
if(NOT BATON_SANITIZE)
  add_executable(guardian_strict $<TARGET_OBJECTS:baton-guardian> programs/guardian/guardian_strict.c)
  target_link_libraries(guardian_strict PRIVATE PkgConfig::SECCOMP)
  target_compile_definitions(test_guardian PRIVATE GUARDIAN_STRICT_PATH="$<TARGET_FILE:guardian_strict>")
  add_dependencies(test_guardian guardian_strict)
endif()

# Builds of the state machine's tests with one row of the transition table mutated, for tests/tree/machine.
foreach(test fsm/test_fsm group/test_group group/test_group_lease)
  get_filename_component(name ${test} NAME)
  add_executable(mutant_${name} engine/${test}.c engine/fsm/fsm_mutant.c)
  add_needs(mutant_${name} engine/${test}.c engine/fsm/fsm_mutant.c)
endforeach()
