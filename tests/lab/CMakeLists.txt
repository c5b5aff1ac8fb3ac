# The init process of a lab server at the loopback level.
add_executable(loopback_init loopback_init.c)
