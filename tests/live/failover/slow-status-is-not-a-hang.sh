#!/bin/bash
# Each status command finishes in time, but together they take too long, so the active server terminates every status
# check. A server that does so is not hung. Baton must not fence it: the standby would be just as slow after a move.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
# The command ignores SIGTERM, so the server's response arrives only just before the deadline.
install_status_command() { # SERVER
    lab_write "$1" /opt/status 755 <<'SCRIPT'
#!/bin/sh
trap '' TERM
[ -e "/run/$1" ] || exit 3
[ ! -e /run/slow ] || { echo >>"/run/$1"; sleep 3; }
SCRIPT
}
resource() { echo "<commands name='$1' start='touch /run/$1' stop='rm -f /run/$1' status='/opt/status $1'/>"; }
# Ten checks take about 50 s, which is well beyond the 30 s after which a silent server counts as hung.
is_decided() { lab_is_off server01 || [ "$(lab_on server01 grep -c '' /run/second)" -ge 10 ]; }

lab_each install_status_command || lab_broken "can't install the status command"
lab_configure_elements "${LAB_QUICK[@]}" fence=hook failback=false <<END
<resources>
  <address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE"/>$(resource first)$(resource second)<unit name="records"/>
</resources>
END
require "batond starts" lab_start_batond
require "server01 is active" wait_for lab_all_well server01
lab_on server01 touch /run/slow
require "the status is checked ten times" wait_for is_decided
require "server01 was not fenced" not lab_is_off server01
lab_on server01 rm /run/slow
check "server01 is still active" wait_for lab_is_active server01
check "it never counted as hung" not lab_log_has "no status for more than"
