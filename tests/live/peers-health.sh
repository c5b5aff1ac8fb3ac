#!/bin/bash
# The health address and `baton check` among peers, live: see peers/health.
exec "$(dirname "$0")/peers/health" "$@"
