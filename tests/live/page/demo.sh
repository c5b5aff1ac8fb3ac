#!/bin/bash
# Opens the link that `tools/demo --keep` prints in a real browser, and runs the commands that it proposes.
set -eu -o pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/able
. "$here/../../able" root postfix dovecot sshd jq node chromium
"$here/../../npm-install" "$here" || { echo "skipped: playwright-core could not be fetched from npm" && exit 77; }

exec 3< <(DEMO_BUILT=$(realpath "$1") exec "$here/../../../tools/demo" --keep </dev/null)
demo=$!
trap 'kill $demo && wait $demo || :' EXIT
story=$(sed -u '/^Ctrl-C/q' <&3)
echo "$story"
url=$(grep -o 'http://127.0.0.1:.*' <<<"$story")
lab=$(sed -n 's/^ *lab=//p' <<<"$story")

"$lab" baton hooks | grep 10-announce
"$lab" baton preflight
node "$here/demo.mjs" "$url" "$lab" "$(command -v chromium)"
"$lab" baton history
