#!/bin/bash
# NTP steps the clock of the active node by 40 s. Baton must notice that, and leave the healthy service alone.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
# Containers share the kernel's clock, so apply the step only to `date`, which Baton runs to read the clock.
lab_write server01 /usr/local/bin/date 755 <<'END'
#!/bin/sh
[ ! -e /run/stepped ] || set -- --date='40 seconds' "$@"
exec /usr/bin/date "$@"
END
lab_guard "${LAB_QUICK[@]}" clock_every=1 fence=hook restarts=1

began=$EPOCHREALTIME
lab_on server01 touch /run/stepped
require "Baton notices the step" wait_for lab_log_has 'clock ok → fail'
check "server01 stays active" not wait_for 15 not lab_is_in_state server01 Active
check "the service was not touched" lab_untouched_since "$began"
