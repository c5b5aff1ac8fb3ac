# Declares the tests of the file `suites` to ctest, each as "SUITE: TEST". The target SUITE-TEST builds what a test needs,
# with "-" for each slash and space. The default target builds no tests and needs none of their dependencies.
pkg_check_modules(CHECK IMPORTED_TARGET check)

# A test often judges a call by its trace, and not by its result.
add_compile_options(-Wno-unused-result)

add_custom_target(unit)
foreach(folder lab live windows unit fuzz bench)
  add_subdirectory(${folder})
endforeach()

# The library that tests/decisions/model.py calls.
add_library(baton_situation SHARED ${PROJECT_SOURCE_DIR}/core/engine/group/tables/situation.c
            ${PROJECT_SOURCE_DIR}/core/engine/group/tables/decision.c)

# A copy of baton for tests/scenario/fingerprint.
get_target_property(sources baton SOURCES)
list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/tools/baton/)
add_executable(baton-transcript scenario/transcript.c ${sources})
target_compile_definitions(baton-transcript PRIVATE $<TARGET_PROPERTY:baton,COMPILE_DEFINITIONS>)
target_link_libraries(baton-transcript PRIVATE baton_commands)
set_target_properties(baton-transcript PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tools/baton)
foreach(name audit_init audit_fini topic_add_record topic_update topic_take_messages replay_new replay_resume replay_free)
  target_link_options(baton-transcript PRIVATE -Wl,--wrap=${name})
endforeach()

add_custom_target(demo DEPENDS batond baton loopback_init)
add_custom_target(demo-smartermail DEPENDS batond baton windows_lab)

# The targets of the column NEEDS.
add_custom_target(programs DEPENDS demo baton-migrate baton-runner step_clock kill_at_write)
add_custom_target(windows DEPENDS programs windows_lab)
add_custom_target(decisions DEPENDS baton baton_situation)
add_custom_target(mutants DEPENDS mutant_test_fsm mutant_test_group)
add_custom_target(fuzzing COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/run --build)

# The classes, as ctest resources. tools/test provides six slots of "timed" for each core, and at least twelve.
set(slots_of_light timed:2)
set(slots_of_heavy timed:5)
set(slots_of_pwsh timed:8)
set(slots_of_alone timed:12)
set(slots_of_compute compute:1)
set(slots_of_last compute:1)

# Sets `command` to the command line of a test, and `program` to its target if it is a test program.
function(find_command test)
  get_filename_component(name ${test} NAME)
  set(path ${CMAKE_CURRENT_SOURCE_DIR}/${test})
  if(test MATCHES "^fuzz/corpus/")
    set(program fuzz_${name})
    set(command $<TARGET_FILE:${program}> ${path})
  elseif(EXISTS ${path}.c)
    set(program ${name})
    set(command $<TARGET_FILE:${program}>)
  elseif(test MATCHES "\\.lua$")
    set(command ${runner}/interpret lua5.4 ${path})
  elseif(test MATCHES "\\.py$")
    set(command ${runner}/interpret python3 ${path})
  else()
    set(command ${path} ${PROJECT_BINARY_DIR} ${ARGN})
  endif()
  set(command ${command} PARENT_SCOPE)
  set(program ${program} PARENT_SCOPE)
endfunction()

function(declare_test suite seconds class needs test)
  string(JOIN " " title ${test} ${ARGN})
  string(REGEX REPLACE "[/ =]" "-" id ${title})
  set(name "${suite}: ${title}")
  find_command(${test} ${ARGN})
  list(REMOVE_ITEM needs -)
  add_custom_target(${suite}-${id} DEPENDS ${needs} ${program})

  set(environment CK_DEFAULT_TIMEOUT=300)
  if(NOT suite STREQUAL "quick")
    list(APPEND environment BATON_TEST_ALL=1)
  endif()
  if(BATON_SANITIZE)
    # Shorter stack traces and a smaller quarantine make allocation-heavy tests 20 % faster. Scripts run without leak
    # detection, which fails in processes that are killed or drop their privileges.
    list(APPEND environment CK_TIMEOUT_MULTIPLIER=8 CK_EXCLUDE_TAGS=wide UBSAN_OPTIONS=print_stacktrace=1
         ASAN_OPTIONS=malloc_context_size=8:quarantine_size_mb=8:detect_leaks=$<BOOL:${program}>)
  endif()
  # The time limit only ends a test that hangs.
  math(EXPR limit "1800 + 5 * ${seconds}")
  if(suite STREQUAL "long")
    list(PREPEND command ${runner}/repeat)
    list(APPEND environment CK_TIMEOUT_MULTIPLIER=0)
  elseif(class STREQUAL "compute")
    # At the lowest priority a test starves on a busy machine, where "quick" must still pass.
    list(PREPEND command nice -n $<IF:$<STREQUAL:${suite},quick>,3,19>)
    list(APPEND environment CK_TIMEOUT_MULTIPLIER=0)
  endif()
  file(STRINGS known-failures known REGEX "^${test} ")
  if(known MATCHES "^[^ ]+ +([0-9]+) ")
    list(PREPEND command ${runner}/known-failure ${CMAKE_MATCH_1})
  endif()

  add_test(NAME ${name} COMMAND ${runner}/record ${results}/${suite}/${id} ${limit} ${command})
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}" COST ${seconds}
                       RESOURCE_GROUPS ${slots_of_${class}})
  if(test MATCHES "\\.lua$")
    set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT "LUA_PATH=${CMAKE_CURRENT_SOURCE_DIR}/policy/?.lua\\;\\;")
  endif()
  if(class STREQUAL "last")
    set_tests_properties(${name} PROPERTIES DEPENDS "${tests_of_${suite}}")
  endif()
  set(tests_of_${suite} ${tests_of_${suite}} ${name} PARENT_SCOPE)
endfunction()

set(runner ${CMAKE_CURRENT_SOURCE_DIR}/runner)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS suites known-failures)
execute_process(COMMAND ${runner}/list OUTPUT_VARIABLE rows OUTPUT_STRIP_TRAILING_WHITESPACE)
string(REPLACE "\n" ";" rows "${rows}")

# The suites "sanitizers" and "coverage" are built in build/sanitize, and keep their results with those of the main build.
string(REGEX REPLACE "/sanitize$" "" results ${PROJECT_BINARY_DIR})
string(APPEND results /results)
if(BATON_SANITIZE)
  list(FILTER rows INCLUDE REGEX "^(sanitizers|coverage) ")
else()
  list(FILTER rows EXCLUDE REGEX "^(sanitizers|coverage) ")
endif()
foreach(row ${rows})
  separate_arguments(row)
  declare_test(${row})
endforeach()
