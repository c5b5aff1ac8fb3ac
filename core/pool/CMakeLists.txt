# Groups shared among controllers: who has which, and what is handed on. Pure.
add_library(baton_pool STATIC pool.c keep.c kept.c)
target_link_libraries(baton_pool PUBLIC baton_protocol PRIVATE baton_text_json)
baton_test(test_pool LIBS baton_pool baton_sim baton_text_json)
