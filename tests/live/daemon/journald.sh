#!/bin/bash
# Runs a real journald with a private /run, and queries the log entries of batond by their fields.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces /lib/systemd/systemd-journald journalctl systemd-cat jq
[ -n "${JOURNALD_INSIDE:-}" ] ||
    JOURNALD_INSIDE=yes exec unshare --net --mount --pid --fork --mount-proc --kill-child -- "$0" "$@"
ip link set lo up || exit 2
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0

ok() { # TITLE COMMAND…: must succeed within 30 s
    local what=$1
    shift
    wait_for "$@" || fail "FAILED: $what; $(journalctl --no-pager -n 30 2>&1)"
    passed=$((passed + 1))
}
finds() { journalctl --quiet --output cat "${@:2}" | grep -q -- "$1"; } # PATTERN MATCH…
lacks() { ! finds "$@"; }

configure() { # GROUP ELEMENTS
    fresh_nodes
    sed -i "s/name=\"files\"/name=\"$1\"/; s,<baton>,&<api enabled=\"no\"/>$2," "$work/baton.xml"
}

# The test must not write to this machine's journal, kernel log or /dev/log.
echo 0123456789abcdef0123456789abcdef >"$work/id"
mount --bind "$work/id" /etc/machine-id && mount --bind /dev/null /dev/kmsg 2>/dev/null
mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /var/log && mount -t tmpfs tmpfs /etc/systemd || exit 2
printf '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\n' >/etc/systemd/journald.conf

configure early '<log to="journald"/>'
start_daemon early.log
ok "without journald the lines go to standard error" grep -qs '^<6>level=info group=early' "$work/early.log"
stop_daemon

/lib/systemd/systemd-journald 2>"$work/journald.out" &
disown
ok "journald listens" test -S /run/systemd/journal/socket -a -S /run/systemd/journal/stdout

configure mail '<log to="journald"/>'
start_daemon mail.log
ok "a line is found by its group" finds '^level=info group=mail .*event=adopted' BATON_GROUP=mail
ok "... by its program and its event" finds group=mail -t batond BATON_EVENT=adopted
ok "... by its node" finds node=server02 BATON_NODE=server02
ok "... and no other node's" lacks node=server01 BATON_NODE=server02
ok "a line without a group is logged" finds 'ready: 1 group' -t batond
ok "... without the field" lacks 'ready: 1 group' BATON_GROUP=mail
rm "$work/nodes/server01.ok"
ok "a warning has its priority" finds event=failover BATON_GROUP=mail PRIORITY=4
ok "nothing is written twice" test ! -s "$work/mail.log"
stop_daemon

# Runs a command like a systemd service: stderr goes to the journal, and JOURNAL_STREAM is set accordingly.
as_service() {
    # shellcheck disable=SC2016  # for the inner shell
    exec systemd-cat sh -c 'JOURNAL_STREAM=$(stat -L -c %d:%i /proc/$$/fd/2) exec "$@"' sh "$@"
}

configure redirected ''
JOURNAL_STREAM=1:1 start_daemon redirected.log
ok "stderr that is redirected to a file is still used" grep -qs '^time=.* group=redirected' "$work/redirected.log"
stop_daemon

configure web ''
start_daemon web.log as_service

ok "a service has fields without any <log>" finds '^level=info group=web' BATON_GROUP=web

echo "$passed passed, 0 failed"
