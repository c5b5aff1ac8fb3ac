#!/bin/bash
# Injects faults for an hour into two mail servers that are probed ten times as often as by default. batond must not
# leak memory, file descriptors or ssh sessions, or skip a probe. BATON_TEST_SECONDS sets another duration, and
# BATON_SEED the random seed.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
seconds=${BATON_TEST_SECONDS:-3600}
RANDOM=${BATON_SEED:-1}

# A fenced server stays off until somebody switches it on.
ensure_on() { lab_is_on "$1" || lab_boot "$1"; }
# Either server may be active: each unplanned move delays the next failback further.
has_recovered() { lab_each ensure_on && { lab_has_standbys server01 || lab_has_standbys server02; }; }

probes() { # prints "PROBE@NODE COUNT" lines
    lab_baton check --format prometheus | sed -n 's/^baton_probe_observations_total{\(.*\)} \(.*\)/\1 \2/p' | awk '{
        match($0, /node="[^"]*"/); node = substr($0, RSTART + 6, RLENGTH - 7)
        match($0, /probe="[^"]*"/); probe = substr($0, RSTART + 7, RLENGTH - 8)
        n[probe "@" node] += $NF } END { for (p in n) print p, n[p] }' | sort
}

# Without faults, a probe with an interval of 200 ms must run 5 times a second.
check_probe_rate() {
    local began ended
    began=$(awk '{ print $1 }' /proc/uptime)
    probes >"$LAB_DIR/before"
    sleep 20
    ended=$(awk '{ print $1 }' /proc/uptime)
    probes >"$LAB_DIR/after"
    join "$LAB_DIR/before" "$LAB_DIR/after" | awk -v span="$(awk -v a="$began" -v b="$ended" 'BEGIN { print b - a }')" '
        $1 ~ /^(smtp|imap)@/ { made = $3 - $2; due = span / 0.2; seen++
            printf "%s: %d of %d probes were made\n", $1, made, due
            if (made < 0.99 * due - 2) bad = 1 }
        END { exit bad || seen == 0 }'
}

size() { awk '/^VmRSS:/ { print $2 }' "/proc/$LAB_BATOND/status"; }
# Prints the minimum of 20 samples, because probes and commands open descriptors temporarily.
open_files() {
    for _ in $(seq 20); do
        find "/proc/$LAB_BATOND/fd" -type l | wc -l
        sleep 0.05
    done | sort -n | head -n 1
}

# Prints the descriptors that batond needs for what is open on a server: three for an ssh connection, and four for a
# session. It keeps idle sessions for 15 minutes, so their number follows the peak load.
ssh_files() { # SERVER
    lab_on "$1" ps -eo pid,ppid,args | awk '/ sshd[a-z-]*: .*@/ { login[$1] } { children[$2]++ }
        END { for (pid in login) n += 3 + 4 * children[pid]; print n + 0 }'
}
own_files() { echo $(($(open_files) - $(ssh_files server01) - $(ssh_files server02))); }

# Prints "PID BYTES" for the shell of each session on a server. BYTES is how much the shell has read.
list_sessions() { # SERVER
    # shellcheck disable=SC2016  # for the server's shell
    lab_on "$1" sh -c 'for pid in $(pgrep --parent "$(pgrep -d , -x sudo)" -f "^sh -s baton-node"); do
        sed -n "s/^rchar:/$pid/p" "/proc/$pid/io"
    done' 2>/dev/null | sort
}

# Kills those of the recorded sessions that have got a request since. True if none is left.
kill_used_sessions() { # SERVER
    local pid before after left=0
    while read -r pid before after; do
        left=$((left + 1))
        if [ "$after" = "$before" ]; then
            echo "batond neither uses nor closes the session with the PID $pid"
        else
            lab_on "$1" sh -c "kill -KILL $pid"
        fi
    done < <(list_sessions "$1" | join "$LAB_DIR/sessions" -)
    [ $left = 0 ]
}

# The number of sessions can't tell an idle one from a leaked one. But batond uses every idle session before it opens
# another. So if each session is killed once it is used, only the leaked ones remain.
has_no_leaked_session() { # SERVER
    list_sessions "$1" >"$LAB_DIR/sessions"
    if [ ! -s "$LAB_DIR/sessions" ]; then
        echo "the test finds no session on $1"
        return 1
    fi
    wait_for kill_used_sessions "$1"
}

# batond closes a connection that has had no session for a minute, except for the oldest.
has_no_leaked_connection() { # SERVER
    lab_on "$1" ps -eo pid,ppid,args | awk '/ sshd[a-z-]*: .*@/ { login[$1] } { children[$2]++ }
        END {
            for (pid in login) if (children[pid]) used++; else unused++
            printf "%d connections with sessions, %d without\n", used, unused
            exit used == 0 || unused > 1
        }'
}

inject_fault() {
    local victim=${LAB_SERVERS[RANDOM % 2]} kind=$((RANDOM % 4))
    if [ $kind = 2 ]; then # The power cut would end a leaked session too.
        require "no ssh session has leaked on $victim" has_no_leaked_session "$victim"
    fi
    case $kind in
    0 | 1) lab_kill_service "$victim" && sleep $((RANDOM % 5)) && lab_on "$victim" systemctl restart postfix dovecot ;;
    2) lab_power_off "$victim" && sleep $((RANDOM % 10)) && lab_boot "$victim" ;;
    3) lab_baton failover mail --wait && lab_baton failback mail --wait ;;
    esac >/dev/null 2>&1
}

# A Postfix that delivers no mail delays each RCPT TO after the 100th by a second, and a probe never overlaps itself.
disable_flow_control() { lab_on "$1" postconf -e in_flow_delay=0 && lab_on "$1" postfix reload; }

LAB_CLIENT_EVERY_MS=500
lab_up mail
require "Postfix's flow control is off" lab_each disable_flow_control
lab_guard every=0.2 quiet_every=0 timeout=2 fall=20 share_every=0.2 restarts=0 failback_after=4 fence=hook
check "no probe is left out at the start" check_probe_rate

# Library caches and probe histories grow at first, so the first fifth of the run is not measured.
faults=0 end=$((SECONDS + seconds)) warm=$((SECONDS + seconds / 5))
while [ $SECONDS -lt $end ]; do
    inject_fault
    require "all is well after fault $((++faults))" wait_for has_recovered
    [ $SECONDS -lt $warm ] || echo "$(size) $(own_files)" >>"$LAB_DIR/sizes"
    [ ! -t 1 ] || printf '\r%d faults, %d s left, %d KiB ' $faults $((end - SECONDS)) "$(size)"
done
check "no probe is left out at the end" check_probe_rate
check "memory and descriptor use do not grow" awk -v faults=$faults '{ kib[NR] = $1; files[NR] = $2 }
    END {
        part = int(NR / 4)
        if (part < 1) { print "too few samples"; exit 1 }
        # A session may open or close during a sample, so compare the most frequent counts.
        for (i = 1; i <= part; i++) {
            j = NR - part + i
            first += kib[i] / part; last += kib[j] / part
            if (++early[files[i]] > early[before]) before = files[i]
            if (++late[files[j]] > late[after]) after = files[j]
        }
        printf "%d faults; resident %d KiB, then %d KiB (%+.2f %%); descriptors besides ssh %d, then %d\n",
            faults, first, last, 100 * (last - first) / first, before, after
        exit last > first * 1.02 || after > before
    }' "$LAB_DIR/sizes"
cat "$LAB_DIR/output"
for server in "${LAB_SERVERS[@]}"; do
    check "no ssh session has leaked on $server" has_no_leaked_session "$server"
    check "no ssh connection has leaked on $server" wait_for has_no_leaked_connection "$server"
done
