#!/bin/bash
# A group that exists already gets units beside it: one that it uses, and one that writes to its share. An optional unit
# keeps its data on its server.
# shellcheck disable=SC2317  # `check` calls the functions
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/../web/common"
lab_enter systemd "$@"
web_up
edit() { lab_on server03 sed -i "$1" /etc/baton/baton.xml && lab_baton reload; }
add_unit() { printf '[Service]\n%b\n' "$2" | write_both "/etc/systemd/system/$1.service"; }
# Prints the checks that fail or ask, each with its detail and advice.
list_failures() { lab_baton preflight --json | jq -r '.. | select(.outcome? == "fail" or .question?) | "\(.name): \(.detail); \(.advice)"'; }
finds() { list_failures | tee "$LAB_DIR/said" | grep -E -- "$1" || ! cat "$LAB_DIR/said"; }
passes() { lab_baton preflight && ! list_failures | grep .; }

add_unit store 'ExecStart=python3 -m http.server --bind 127.0.0.1 9100'
add_unit indexer 'ExecStart=sh -c "exec sleep 900 3>>/srv/shared/index"'
add_unit reader 'ExecStart=sh -c "exec sleep 900 3</srv/shared/index"'
add_unit nightly 'Type=oneshot\nExecStart=sh -c "exec sleep 900 3>>/srv/shared/dump"'
add_unit gallery 'ExecStart=sh -c "cat /etc/gallery.conf >/var/lib/gallery/pictures; exec sleep 900"\nStateDirectory=gallery'
echo wide | write_both /etc/gallery.conf
on_both 'systemctl daemon-reload'
on server01 'touch /srv/shared/index; systemctl start nginx'
require "the group is set up" new --unit nginx --share /srv/shared --no-observe

on server01 'systemctl start reader; systemctl start --no-block nightly
    systemd-run --quiet sh -c "exec sleep 900 3>>/srv/shared/notes"'
check "a reader, a job and an administrator's command are no finding" passes
on server02 'systemctl start indexer'
check "a service that writes to the share is a question" finds 'share-users: indexer.service on server02 .*baton add shop --unit indexer.service'
on server02 'systemctl stop indexer'

echo 'upstream store { server 127.0.0.1:9100; }' | write_both /etc/nginx/conf.d/store.conf
on server01 'systemctl start store'
check "a standby without a unit that the service uses is not ready" wait_for finds \
    'same-services: server02 lacks store.service, which nginx.service uses .*baton add shop --unit store.service'
on server02 'systemctl start store'
check "... and is ready with its own" passes

require "an optional unit is added" edit 's,</resources>,<unit name="gallery.service" optional="true"/>&,'
require "... and starts" wait_for on server01 'systemctl is-active gallery'
echo narrow | lab_write server02 /etc/gallery.conf
require "the service is observed" wait_for lab_baton drill --observe
check "the unit's local data is named" wait_for has_problem '/var/lib/gallery, so gallery.service starts only on server01'
check "... and so is its file that differs" wait_for has_problem '/etc/gallery.conf: the content differs'
require "neither holds a move" lab_baton failover --wait
check "the unit does not start without its data" wait_for has_problem 'its data is on server01'
check "... and is stopped" not on server02 'systemctl is-active gallery'
require "the data is accepted" lab_baton accept shop /var/lib/gallery
check "... and the unit starts" wait_for on server02 'systemctl is-active gallery'
