#!/bin/bash
# Runs batond under valgrind through a power cut and a failback of two mail servers. valgrind must find no use of
# uninitialised memory and no leak.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" valgrind
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
# glibc's __memmove_chk is the same code as __memcpy_chk, whose arguments may not overlap.
printf '{\n  memmove\n  Memcheck:Overlap\n  fun:__memcpy_chk\n}\n' >"$LAB_DIR/known"
# valgrind makes batond thirty times slower, and Lua's budget is processor time.
LAB_UNDER=(env BATON_SLOWED=50 LD_PRELOAD="$LAB_BUILD/tests/live/libstep_clock.so" valgrind --quiet --error-exitcode=9
    --soname-synonyms=somalloc=NONE --suppressions="$LAB_DIR/known" --num-callers=30 --leak-check=full
    --errors-for-leak-kinds=definite --show-leak-kinds=definite)
lab_guard timeout=5 fall=2 deadline=30 status_deadline=10 failback=false fence=hook heartbeat=2

lab_power_off server01
require "server02 takes over" wait_for lab_is_active server02
lab_boot server01
require "server01 is ready again" wait_for lab_all_well server02
check "server01 gets the service back" wait_for lab_baton failback mail --wait # a remediation may still be running
check "valgrind reports no error when batond exits" lab_stop_batond
