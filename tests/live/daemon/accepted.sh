#!/bin/bash
# batond starts from the last accepted configuration if its files are broken, and reports files that are not in use.
set -u
build=$(cd "${1:?the build folder}" && pwd) || exit 2
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
umask 022

problems_are() { # CODES
    run_baton status --json |
        jq -en --arg codes "$1" 'input | .ok and ([.problems[].code] - ["undelivered"] | join(" ")) == $codes' >/dev/null
}
has_message() { grep -qF "$1" "$work/state/messages.json" 2>/dev/null; }
restart() { stop_daemon && start_daemon batond.log; }
is_checked() { "$build/core/programs/batond/batond" --config "$work/baton.xml" --check >/dev/null 2>&1; }
reload() { wait_for run_baton reload >/dev/null || fail "no reload: $(cat "$work/refused")"; }
files=(baton.xml conf.d own.lua base.lua hosts token)
keep_files() { rm -rf "$work/good" && mkdir "$work/good" && (cd "$work" && cp -a "${files[@]}" good); }
restore_files() { (cd "$work" && rm -rf "${files[@]}" && cp -a good/. .); }

fresh_nodes
mkdir "$work/conf.d"
cp "$here/files.lua" "$work/base.lua"
echo 'return require "base"' >"$work/own.lua"
echo '# known hosts' >"$work/hosts"
echo secret >"$work/token" && chmod 600 "$work/token"
sed -n '/<group/,/<\/group/p' "$work/baton.xml" |
    sed "s,$here/files.lua,../own.lua,; s,<ssh/>,<ssh known-hosts='../hosts'/>," >"$work/conf.d/files.xml"
sed -i '/<group/,/<\/group/d; s,<baton>,&<secret name="token" file="token"/><notify mail="ops@example.org" server="127.0.0.1:1"/>,' \
    "$work/baton.xml"
keep_files
start_daemon batond.log
wait_for owner_is server01 || fail "server01 is not adopted"
problems_are '' || fail "good files are a problem"

# shellcheck disable=SC2016 # for eval
edits=(
    'echo "<" >>baton.xml'
    'rm baton.xml'
    ': >conf.d/files.xml'
    'echo "end" >>own.lua'
    'echo "return 5" >base.lua'
    'rm base.lua'
    ': >own.lua'
    'chmod o+w own.lua'
    'chmod g+w conf.d'
    'chmod 644 token'
    'rm hosts token'
    'sed -i "s,name=\"files\",name=\"other\"," conf.d/files.xml && echo "end" >>own.lua'
    'sed -i "s,$work/state,$work/moved," baton.xml && echo "end" >>own.lua'
)
[ "$(id -u)" != 0 ] || edits+=('chown nobody baton.xml')
for edit in "${edits[@]}"; do
    (cd "$work" && eval "$edit") || fail "can't run: $edit"
    ! is_checked || fail "--check passes after: $edit"
    restart
    wait_for owner_is server01 || fail "no start after: $edit"
    problems_are config-refused || fail "no problem after: $edit"
    ! grep -q 'no longer guards' "$work/batond.log" || fail "the nodes are released after: $edit"
    restore_files
    wait_for problems_are '' || fail "the problem outlasts: $edit"
done
grep -qx '# known hosts' "$work"/state/accepted-* || fail "the missing known_hosts was not restored"

sed -i "s,$work/control.sock,$work/missing/directory/control.sock," "$work/baton.xml"
restart
wait_for problems_are config-refused || fail "no start with a socket that can't be created"
restore_files

echo '-- edited' >>"$work/base.lua"
wait_for problems_are config-edited || fail "an edit without a reload is no problem"
reload
problems_are '' || fail "the problem outlasts the reload"
echo '-- edited again' >>"$work/own.lua"
wait_for problems_are config-edited || fail "an edit after a reload is no problem"
reload
reload # This one loads no policy, and must save them all the same.
keep_files

echo end >>"$work/base.lua"
! run_baton reload || fail "a broken policy is reloaded"
wait_for problems_are config-refused || fail "a refused reload is no problem"
restart
wait_for owner_is server01 || fail "no start after a refused reload"
run_baton check >"$work/check"
if [ $? != 1 ] || ! grep -q 'last accepted configuration.*base.lua' "$work/check"; then
    fail "baton check says: $(cat "$work/check")"
fi
run_baton check --format prometheus | grep -q '^baton_daemon_problem{code="config-refused".*"warning"} 1' || fail "no metric"
rm "$work/nodes/server01.ok"
wait_for owner_is server02 || fail "no failover with the last accepted configuration"
wait_for has_message 'an edit of the configuration is refused' || fail "no message"
restore_files
wait_for problems_are '' || fail "the copy is not that of the last reload"
wait_for has_message 'resolved: its files are in use' || fail "no message about the end"

stop_daemon
echo '<' >>"$work/baton.xml"
echo '{' >"$work/state/accepted.json"
start_daemon batond.log
wait_for gone || fail "batond starts from a damaged copy"
grep -q "can't be used either.*damaged" "$work/batond.log" || fail "the damaged copy is not named"
rm "$work/state/accepted.json"
start_daemon batond.log
wait_for gone || fail "batond starts without a copy"
grep -q 'baton.xml:.*not well-formed' "$work/batond.log" || fail "the broken file is not named"
echo "1 passed, 0 failed"
