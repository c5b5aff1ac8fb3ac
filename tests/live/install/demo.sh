#!/bin/bash
# The demo, as a test: real mail servers, two kills, two failbacks, no accepted mail lost.
# It fails where a move does not happen or a mail is missing; its times are no verdict.
#
#   demo.sh BUILD_DIRECTORY
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root postfix dovecot sshd jq
DEMO_BUILT=$(realpath "$1") exec "$(dirname "$0")/../../../tools/demo" </dev/null
