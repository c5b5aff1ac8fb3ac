# shellcheck shell=sh
# Prints why the unit $1 has failed: the last lines that its own processes have logged since it was started, or
# else the last lines that systemd has logged about it.
journalctl --sync 2>/dev/null
invocation=$(systemctl show --value -p InvocationID -- "$1")
journalctl -q -o cat -n 3 "_SYSTEMD_INVOCATION_ID=${invocation:-none}" | grep . ||
    journalctl -q -o cat -n 4 --since=-5min -u "$1"
