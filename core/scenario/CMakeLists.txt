# See words.h for those that read a scenario's file, internal.h for those that run one.
add_library(baton_scenario STATIC scenario.c read.c environment.c words.c action.c expect.c
                                  run.c instance.c build.c happen.c trace.c news.c ask.c timeline.c command.c
                                  check.c livelock.c stall.c verdict.c digest.c)
target_link_libraries(baton_scenario PUBLIC baton_controller baton_sim PkgConfig::LUA PRIVATE m)
baton_test(test_scenario LIBS baton_scenario)
baton_test(test_run LIBS baton_scenario)
