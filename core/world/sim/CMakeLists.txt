add_library(baton_sim STATIC sim.c instance.c queue.c model.c serve.c ask.c ports.c answer.c exec.c fault.c known.c strike.c print.c
                             digest.c summary.c store.c consent.c guardian.c)
target_link_libraries(baton_sim PUBLIC baton_lease)
baton_test(test_sim LIBS baton_sim)
baton_test(test_sim_peers LIBS baton_sim baton_protocol)
