#!/bin/bash
# `baton migrate` copies two million files.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
setup_up

# The files don't fit in memory, so move the servers' disks from tmpfs to disk.
stop_servers && lab_each lab_power_off && mkdir "$LAB_DIR/large" && mount --bind "$LAB_DIR/large" "${own%/own}" &&
    lab_boot "${LAB_SERVERS[@]}" || lab_broken "no disks"
reset_servers
for folder in {1..2000}; do
    mkdir "$mail/Domains/$folder" && seq 1000 | split --lines 1 --suffix-length 3 - "$mail/Domains/$folder/"
done
LAB_BATON_SECONDS=3600
check "two million files" exits 1 migrate --yes
check "the run reaches the downtime prompt" printed "the downtime begins"
check "all are there" test "$(find "$share/Domains" | wc -l)" -eq "$(find "$mail/Domains" | wc -l)"
guard_result server01
