add_library(baton_scenario STATIC scenario.c read.c
                                  run.c instance.c shared.c build.c happen.c trace.c news.c ask.c timeline.c command.c
                                  check.c stall.c verdict.c digest.c)
target_link_libraries(baton_scenario PUBLIC baton_controller baton_pool baton_sim PkgConfig::LUA PRIVATE m)
# The language is in the program: a story means the same wherever it is played.
set(language ${CMAKE_CURRENT_SOURCE_DIR}/language.lua)
set_source_files_properties(read.c PROPERTIES OBJECT_DEPENDS ${language}
                            COMPILE_DEFINITIONS BATON_SCENARIO_LANGUAGE="${language}")
baton_test(test_scenario LIBS baton_scenario)
baton_test(test_run SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_run.c
           ${PROJECT_SOURCE_DIR}/tests/unit/mail_policy.c LIBS baton_scenario)
