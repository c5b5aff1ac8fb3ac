# policy
add_library(baton_policy STATIC policy.c module.c limits.c run.c slots.c task.c wait.c request.c sandbox.c strings.c lists.c
            match.c pattern.c search.c fields.c table.c probes.c facts.c view.c verdict.c memo.c
            setup.c rewriter.c lint.c lint_table.c front.c wire.c setting.c seconds.c condition.c dry.c)
target_link_libraries(baton_policy PUBLIC baton_group PkgConfig::LUA PRIVATE baton_rewrite)

add_executable(policy_driver EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/tests/policy/policy_driver.c)
target_compile_definitions(policy_driver PRIVATE SOURCE_DIR="${PROJECT_SOURCE_DIR}")
target_link_libraries(policy_driver PRIVATE baton_policy)

foreach(part load run memo hostile scripts setup rewriter)
  baton_test(test_policy_${part}
             SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_policy_${part}.c
                     ${PROJECT_SOURCE_DIR}/tests/unit/policy_fake.c
             LIBS baton_policy)
endforeach()
baton_test(test_policy_match LIBS baton_policy)
baton_test(test_policy_lint LIBS baton_loader)
baton_test(test_policy_setting LIBS baton_loader)
