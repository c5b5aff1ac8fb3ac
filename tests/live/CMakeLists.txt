# A clock that is set wrong.
add_library(step_clock MODULE support/step_clock.c)

# Kills the daemon at a write. Nothing of a sanitizer: it comes into a program that has its own.
add_library(kill_at_write MODULE support/kill_at_write.c)
if(BATON_SANITIZE)
  target_compile_options(kill_at_write PRIVATE -fno-sanitize=all)
endif()
