# shellcheck shell=sh
# print_journal UNIT: prints in one line why the unit has failed: the last lines that its own processes have logged
# since it was started, or else the last lines that systemd has logged about it. Fails if there are none.
# With --since, the option -n of systemd 252 selects the oldest lines, so this uses tail.
print_journal() {
    journalctl --sync 2>/dev/null
    invocation=$(systemctl show --value -p InvocationID -- "$1")
    {
        journalctl -q -o cat -n 3 "_SYSTEMD_INVOCATION_ID=${invocation:-none}" | grep . ||
            journalctl -q -o cat --since=-5min -u "$1" | tail -n 4 | grep -v -e '^Starting ' -e '^Failed to start '
    } 2>/dev/null | awk 'NF { sub(/[.]$/, ""); all = all (all == "" ? "" : " | ") $0 }
        END { print (length(all) > 200 ? substr(all, length(all) - 199) : all); exit all == "" }'
}
