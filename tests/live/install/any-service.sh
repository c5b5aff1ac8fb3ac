#!/bin/bash
# Follows baton-any-service(7) from the packages to a managed Redis, on three fresh Debian installations. This script
# types the page's commands and answers, and counts them. It provides only the prerequisites that the page lists: a
# network, the user alice, /srv/shared and the packages.
# shellcheck disable=SC2016  # scripts for the servers' shells
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces expect
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
[ -n "${LAB_DIR:-}" ] || "$LAB_HERE/debian" "$1" || exit 1
lab_enter systemd "$@"
lab_load manual
lab_load services/redis
# shellcheck disable=SC2034  # for tests/lab/level-systemd
LAB_IMAGE=$LAB_BUILD/lab/debian LAB_GROUP=redis
page=baton-any-service.7 password=wonderland commands=0 lines=0
lab_machines
lab_each manual_add_user alice $password sudo &&
    install -D -m 644 -t "$(lab_disk server03)/build/packages" "$LAB_BUILD"/lab/packages/*.deb || exit 2

# Prints one line per prompt: the prompt's text, a tab, and the answer.
answers() {
    sed -n '/^<!-- answers -->$/,/^$/ s/^| \(.*\) | \(.*\) |$/\1\t\2/p' "$(manual_file $page)" | manual_translate |
        sed "1,2d; s/(alice's.*/$password/; s/ *(.*//"
}
answer_new() {
    ANSWERS=$(answers) expect -f - -- "$LAB_DIR/lab" on server03 sh -c "$(manual_example $page guide new)" <<'END'
set timeout 200
spawn -noecho {*}$argv
foreach line [split $env(ANSWERS) \n] {
    lassign [split $line \t] question answer
    expect -re "$question\[^\n]*\[]?:] $" { send -- "$answer\r" } default { puts "not asked: $question"; exit 99 }
}
expect eof {} timeout { exit 98 }
exit [lindex [wait] 3]
END
}

# The packages are built already.
prologue='export DEBIAN_FRONTEND=noninteractive; tools/package() { :; }' begun=$SECONDS
while read -r -u 3 name machines; do
    for machine in ${machines/controller/server03}; do
        lines=$((lines + $(manual_example $page guide "$name" | wc -l)))
        commands=$((commands + $(manual_example $page guide "$name" | awk '!text { n++ } /END$/ { text = !text } END { print n }')))
        if [ "$name" = new ]; then
            lab_parallel "${LAB_NODES[*]}" redis_set_name && lab_start_client && : >"$LAB_DIR/server03/runs-batond"
            require "baton new" lab_ask answer_new
            guarded=$((SECONDS - begun)) typed="$commands commands in $lines lines, and $(answers | wc -l) answers"
        else
            require "$name on $machine" manual_type "$machine" $page "$name" "$prologue"
        fi
        grep -v '^+' "$LAB_DIR/output" >"$LAB_DIR/$name.$machine"
    done
done 3< <(sed -n 's/^<!-- example: guide \(.*\) -->$/\1/p' "$(manual_file $page)")
cat "$LAB_DIR"/{new,try}.server03

# ---- Results that the page describes ------------------------------------------------------------

serves() { # SERVER OTHER
    lab_served_by "$1" && ! lab_on "$2" systemctl is-active redis-server &&
        lab_on server03 env REDISCLI_AUTH=CHANGE-ME redis-cli -h "$LAB_FLOATING" get greeting | grep -x hello
}
for machine in "${LAB_NODES[@]}"; do
    check "the host key of $machine was shown" has_text "$(cut -d' ' -f2 "$LAB_DIR/fingerprint.$machine")" "$LAB_DIR/new.server03"
    check "Redis stays enabled on $machine" lab_on "$machine" systemctl is-enabled redis-server
done
check "batond starts at boot" lab_on server03 systemctl is-enabled batond
check "server02 serves what server01 wrote" wait_for serves server02 server01

# Debian's unit restarts Redis automatically, so break its configuration as well.
lab_on server02 sh -c 'echo nonsense >>/etc/redis/redis.conf' && lab_kill_service server02
check "Redis dies on server02, and server01 takes over" wait_for serves server01 server02

plan_has() { # WORDS UNIT
    echo $password | lab_baton new --dry-run --servers "$(lab_address server01),$(lab_address server02)" --user alice \
        --host-keys "$(cut -d' ' -f2 "$LAB_DIR"/fingerprint.* | paste -sd,)" --password-file /dev/stdin --address none \
        --unit "$2" 2>&1 | tee /dev/stderr | grep -F -- "$1"
}
lab_parallel "${LAB_NODES[*]}" lab_on sh -c 'systemd-run -q --unit=hollow --remain-after-exit /bin/true
    systemd-run -q --unit=own -p Type=notify redis-server --port 7000 --supervised systemd'
check "the port of a unit that runs is found" plan_has 'port="7000"' own
check "a unit that only starts others is refused" plan_has "only starts other units" hollow
echo "To a guarded Redis: $typed; $guarded s without downloads."
