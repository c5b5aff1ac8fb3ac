# shellcheck shell=sh
# summarize_log: prints the gist of the log on stdin in one line of at most 200 characters. That is its last three lines,
# preceded by the first error and the line after it: many programs end with a summary or with their clean-up.
# Repeated lines count once.
summarize_log() {
    awk 'NF {
            sub(/[.]$/, "")
            sub(/^[0-9]+[-\/][0-9]+[-\/][0-9]+[ T]+[0-9:.]+( [A-Z]+ \[[0-9]+\])? /, "") # the time and the PID
            $1 = $1 # squeezes white space
            if (is_known[$0]++) next
            line[++count] = $0
            has_keyword = tolower($0) ~ /(^|[^a-z_\/-])(error|fatal|emerg|panic)([^a-z_.]|$)/
            is_worse = /(FATAL|PANIC):/ && line[first] !~ /(FATAL|PANIC):/
            if ((!first && has_keyword && !/error log/) || is_worse) first = count
        }
        END {
            # PostgreSQL logs the cause just before its FATAL.
            if (line[first] ~ /FATAL:/ && line[first - 1] ~ /^LOG: / && line[first - 1] !~ /listening|starting/) first--
            for (i = 1; i <= count; i++) {
                is_error = first && i >= first && i <= first + 1
                fits = !first || length(all line[i]) < 197
                if (is_error || (i > count - 3 && fits)) all = all (all == "" ? "" : " | ") line[i]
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
