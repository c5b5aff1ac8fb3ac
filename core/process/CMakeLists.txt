# How a program is started, and what the service manager gives to one of ours.
add_library(baton_spawn STATIC spawn.c reaper.c)
target_link_libraries(baton_spawn PUBLIC baton_rights)
add_library(baton_given STATIC given.c)
add_library(baton_journald STATIC journald.c)
