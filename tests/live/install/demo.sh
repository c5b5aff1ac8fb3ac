#!/bin/bash
# Runs the demo as a test: real mail servers, two kills and two failbacks. Fails if a move does not happen or an
# accepted mail is missing. The measured times are not checked.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root postfix dovecot sshd jq
DEMO_BUILT=$(realpath "$1") exec "$(dirname "$0")/../../../tools/demo" </dev/null
