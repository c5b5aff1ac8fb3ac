#!/bin/bash
# Runs the demo with only the capabilities that Docker gives to root, so that it uses the loopback level.
set -u

if ! unshare --net true 2>/dev/null; then
    echo "skipped: demo.sh runs on loopback here, too"
    exit 77
fi
exec "$(dirname "$0")/../support/in-container" "$(dirname "$0")/demo.sh" "$@"
