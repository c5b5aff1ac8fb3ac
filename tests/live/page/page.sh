#!/bin/bash
# Tests the web page of a real batond in a real browser: display, live updates during a move, keyboard use, phone sizes,
# and dark and light themes. Needs no root; the service is a file (files.lua).
#
#   page.sh BUILD [DRIVER]   DRIVER is drive.mjs, or screenshot.mjs to renew the picture in the README
set -u

build=$(cd "$1" && pwd) || exit 2
skip() { echo "skipped: $*" && exit 77; }
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" node
chromium=$(command -v chromium || command -v chromium-browser || command -v google-chrome) || skip "there is no chromium"
"$(dirname "$0")/../../npm-install" "$(dirname "$0")" || skip "playwright-core could not be fetched from npm"
every=0.5
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

port=$(find_port)
fresh_nodes
# No sshd listens on the nodes' port, so readiness checks would fail. drive.mjs enables them later.
sed -i "s,<group name=\"files\">,&<readiness enabled=\"no\"/>,; s,<ssh/>,<ssh port=\"$(find_port)\"/>," "$work/baton.xml"
sed -i "s,<hooks ,<api address=\"127.0.0.1\" port=\"$port\"/>\n  &,; s,</policy>,<set name=\"gate\" value=\"$work/nodes/gate\"/><set name=\"dark\" value=\"true\"/>&," \
    "$work/baton.xml"
# A second resource makes the start order visible.
sed -i 's,</policy>,<set name="volume" value="true"/>&,' "$work/baton.xml"
touch "$work/nodes/server01.volume"
start_daemon batond.log
wait_for owner_is server01 || fail "server01 is not adopted"
BATON_SOCKET=$work/control.sock BATOND=$daemon TMPDIR=$work \
    timeout -k 5 280 node "$here/../page/${2:-drive.mjs}" "https://127.0.0.1:$port/" "$work/nodes" \
    "$build/tools/baton/baton" "$chromium" &
driver=$!
trap 'kill $driver 2>/dev/null; wait $driver; clean_up' EXIT
await_driver $driver
