add_library(baton_controller STATIC controller.c schedule.c tripwire.c words.c judge.c act.c ledger.c hook_queue.c keeper.c snapshot.c
                                    publish.c guard.c peer_consent.c prepare.c grant.c forward.c fencing_token.c
                                    readiness.c ready.c drill.c appointment.c meter.c alert.c)
target_link_libraries(baton_controller PUBLIC baton_policy baton_protocol)
baton_test(test_controller LIBS baton_controller baton_sim baton_shadow)
baton_test(test_readiness SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/test_readiness.c
           ${PROJECT_SOURCE_DIR}/tests/unit/policy_fake.c LIBS baton_controller)
baton_test(test_ready LIBS baton_controller baton_sim)
baton_test(test_drill LIBS baton_controller baton_sim baton_shadow)
