add_library(baton_explore STATIC explore.c menu.c menu_peers.c story.c seen.c limit.c play.c repair.c judge.c unit.c
                                 worker.c child.c shrink.c write.c summary.c)
target_link_libraries(baton_explore PUBLIC baton_scenario)

baton_test(test_explore LIBS baton_explore baton_stage)
set_tests_properties(${ctest_name} PROPERTIES COST 100)
baton_test(test_explore_write LIBS baton_explore baton_stage)
baton_test(test_explore_limit LIBS baton_explore baton_rehearse)
