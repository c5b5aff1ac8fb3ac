# The first process of a server at the loopback level.
add_executable(loopback_init loopback_init.c)
