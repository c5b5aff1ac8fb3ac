# The part of a lease that is pure; the stores and the guardian are behind the door.
add_library(baton_lease STATIC times.c kv.c)
target_link_libraries(baton_lease PUBLIC baton_group)
