#!/bin/bash
# The demo once more with no other rights than Docker gives to root: it then runs on loopback.
#
#   demo-loopback.sh BUILD_DIRECTORY
set -u

if ! unshare --net true 2>/dev/null; then
    echo "skipped: demo.sh runs on loopback here, too"
    exit 77
fi
exec "$(dirname "$0")/../support/in-container" "$(dirname "$0")/demo.sh" "$@"
