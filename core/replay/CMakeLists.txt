# Recorded observations, fed to another policy. Pure.
add_library(baton_replay STATIC replay.c clock.c compare.c)
target_link_libraries(baton_replay PUBLIC baton_controller baton_shadow)
