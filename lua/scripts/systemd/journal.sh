# shellcheck shell=sh
# summarize_log: prints the gist of the log on stdin in one line of at most 200 characters. That is its last three lines,
# preceded by the first error and the line after it: many programs end with a summary or with their clean-up.
summarize_log() {
    awk 'NF {
            sub(/[.]$/, "")
            $1 = $1 # squeezes white space
            line[++count] = $0
            has_keyword = tolower($0) ~ /(^|[^a-z_\/-])(error|fatal|emerg|panic)([^a-z_.]|$)/
            if (!first && has_keyword && !/error log/) first = count
        }
        END {
            for (i = 1; i <= count; i++) {
                is_error = first && i >= first && i <= first + 1
                if (is_error || i > count - 3) all = all (all == "" ? "" : " | ") line[i]
                if (i == first && length(all) > 200) all = line[i]
            }
            start = 1
            if (!first && length(all) > 200) start = length(all) - 199
            print substr(all, start, 200)
            exit all == ""
        }'
}

# print_journal UNIT: prints in one line why the unit has failed: what its own processes have logged since it was
# started, or else the last lines that systemd has logged about it. Fails if there are none.
# With --since, the option -n of systemd 252 selects the oldest lines, so this uses tail.
print_journal() {
    journalctl --sync 2>/dev/null
    invocation=$(systemctl show --value -p InvocationID -- "$1")
    {
        journalctl -q -o cat -n 12 "_SYSTEMD_INVOCATION_ID=${invocation:-none}" | grep . ||
            journalctl -q -o cat --since=-5min -u "$1" | tail -n 4 | grep -v -e '^Starting ' -e '^Failed to start '
    } 2>/dev/null | summarize_log
}
