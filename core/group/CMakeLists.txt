add_library(baton_group STATIC group.c rules.c names.c effects.c node.c settle.c out.c plan.c move_steps.c step.c hold.c
                               admission.c commands.c maintenance.c override.c shadow.c fencing_token.c peer.c peer_facts.c peer_follow.c peer_step.c peer_may.c check.c
                               memory.c alert.c decision.c decision_print.c situation.c facts.c decide.c)
target_link_libraries(baton_group PUBLIC baton_fsm)
baton_test(test_decision LIBS baton_group)
baton_test(test_situation LIBS baton_group)
baton_test(test_group SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_group.c
           ${PROJECT_SOURCE_DIR}/tests/unit/group_story.c LIBS baton_group)
baton_test(test_group_check SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_group_check.c
           ${PROJECT_SOURCE_DIR}/tests/unit/group_story.c LIBS baton_group)
baton_test(test_group_random SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_group_random.c
           ${PROJECT_SOURCE_DIR}/tests/unit/group_story.c LIBS baton_group)
baton_test(test_group_marks SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_group_marks.c
           ${PROJECT_SOURCE_DIR}/tests/unit/group_story.c LIBS baton_group)
baton_test(test_group_alert SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_group_alert.c
           ${PROJECT_SOURCE_DIR}/tests/unit/group_story.c LIBS baton_group)
baton_test(test_group_shadow SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_group_shadow.c
           ${PROJECT_SOURCE_DIR}/tests/unit/group_story.c LIBS baton_group)
baton_test(test_group_peer SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_group_peer.c
           ${PROJECT_SOURCE_DIR}/tests/unit/mail_policy.c LIBS baton_scenario)

# The same tests with a changed row in the machine's table, for tests/tree/machine.
foreach(tests "test_fsm" "test_group;group_story" "test_group_peer;mail_policy")
  list(GET tests 0 name)
  list(TRANSFORM tests REPLACE "(.+)" "${PROJECT_SOURCE_DIR}/tests/unit/\\1.c")
  add_executable(mutant_${name} EXCLUDE_FROM_ALL ${tests} ${PROJECT_SOURCE_DIR}/tests/unit/fsm_mutant.c)
  target_link_libraries(mutant_${name} PRIVATE baton_scenario check_library)
  target_compile_definitions(mutant_${name} PRIVATE SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  target_compile_options(mutant_${name} PRIVATE -O0 -U_FORTIFY_SOURCE)
  target_link_options(mutant_${name} PRIVATE -Wl,--wrap=_ck_assert_failed)
endforeach()
