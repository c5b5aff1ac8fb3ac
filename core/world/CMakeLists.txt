# A world that stands in front of another one. Pure.
add_library(baton_world STATIC front.c)
target_link_libraries(baton_world PUBLIC baton_lease)
