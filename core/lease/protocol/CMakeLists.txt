# What a lease means, in calls of a key-value store. Pure.
add_library(baton_protocol STATIC client.c op.c ask.c view.c agree.c pool.c)
target_link_libraries(baton_protocol PUBLIC baton_lease baton_world PRIVATE baton_text_json)
