#!/bin/bash
# Root starts batond with a broken configuration, after the daemon's user has edited the last accepted copy.
set -u
build=$(cd "${1:?the build folder}" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" root jq runuser
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
umask 022
export BATON_RUNNER=$build/core/programs/runner/baton-runner

copy=$work/state/accepted.json
has_problem() { run_baton status --json | jq -e -n 'any(input.problems[]?; .code == "config-refused")' >/dev/null; }
restart() { stop_daemon && start_daemon batond.log; }
runs_as() { [ "$(stat -c %U "/proc/$1/task")" = "$2" ]; } # PID USER
runner_is() { runs_as "$(pgrep -P "$daemon" -x baton-runner)" "$1"; }
edit_copy() { # SED-SCRIPT
    local edited
    edited=$(sed "$1" "$work/good.xml" | base64 -w 0)
    jq --arg text "$edited" '.files[.file] = $text' "$work/good.json" | runuser -u nobody -- tee "$copy" >/dev/null
}

fresh_nodes
cp "$here/files.lua" "$work/" && chmod -R a+rX "$work" && chown -R nobody "$work/nodes"
sed -i "s,$here/files.lua,files.lua,; s,<baton>,&<daemon user='nobody'/>,; s,<hooks ,&user='daemon' ,;
    s,/control.sock,/run/control.sock," "$work/baton.xml"
ln -s run/control.sock "$work/control.sock"
cp "$work/baton.xml" "$work/good.xml"
start_daemon batond.log
wait_for test -s "$copy" || fail "no copy is saved"
cp "$copy" "$work/good.json"

sed -i "s,'nobody','daemon'," "$work/baton.xml"
restart
wait_for has_problem || fail "no start after the choice of a user who can't write the journal"

echo '<' >>"$work/baton.xml"
stop_daemon && rm -r "$work/run" # as after a reboot
edit_copy "s,<daemon user='nobody'/>,,"
restart
wait_for has_problem || fail "no start from the copy"
runs_as "$daemon" nobody || fail "the copy has chosen the daemon's user"
runner_is daemon || fail "hooks have lost their user"

edit_copy "s,user='daemon',user='root',"
restart
wait_for has_problem || fail "no start from the copy"
runner_is daemon || fail "the copy has chosen the user of hooks"

edit_copy "s,$work/run/,$work/chosen/,"
restart
wait_for gone || fail "batond starts without its socket"
[ ! -e "$work/chosen" ] || fail "root has created a directory that the copy names"

edit_copy ''
sed -i 's/, "user": "nobody"//' "$work/.baton.xml.start"
restart
wait_for gone || fail "root starts from the copy of another user"
grep -q "another user could have written it" "$work/batond.log" || fail "the refusal has no reason"

sed -i 's/}/, "user": "nobody"}/' "$work/.baton.xml.start" && chown nobody "$work/.baton.xml.start"
restart
wait_for gone || fail "root follows the start note of another user"
echo "1 passed, 0 failed"
