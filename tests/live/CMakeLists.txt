# LD_PRELOAD library that shifts the system clock.
add_library(step_clock MODULE support/step_clock.c)

# LD_PRELOAD library that kills batond at a journal write. No sanitizer: the host program has its own runtime.
add_library(kill_at_write MODULE support/kill_at_write.c)
if(BATON_SANITIZE)
  target_compile_options(kill_at_write PRIVATE -fno-sanitize=all)
endif()
