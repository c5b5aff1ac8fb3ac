#!/bin/bash
# `baton backup` and `baton restore` with a real batond: what is kept, what is refused, and that a journal which was put
# back in any way proves nothing.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0 config=$work/etc/baton.xml archive=$work/backup.tar.gz
export TMPDIR=$work/tmp

expect() { # TITLE COMMAND…
    "${@:2}" >"$work/said" 2>&1 || fail "FAILED: $1: $(cat "$work/said" "$work/refused")"
    mv "$work/said" "$work/output"
    passed=$((passed + 1))
}
restore() { run_baton restore --config "$config" "$@"; }
start() {
    "$build/core/programs/batond/batond" --config "$config" 2>"$work/batond.log" &
    daemon=$!
    disown
    wait_for run_baton status >/dev/null || fail "batond does not start"
}
stop() { kill "$daemon" && wait_for gone && daemon=''; }
list_files() { (cd "$work" && find etc outside state -type f -exec sha256sum {} + -o -printf '%p %m %l\n' 2>&1 | sort); }
is_refused() { # TEXT COMMAND…: fails with that text, and changes nothing
    local before
    before=$(list_files)
    ! "${@:2}" && has_text "$1" "$work/refused" && [ "$(list_files)" = "$before" ] && [ ! -e "$work/evil" ]
}
in_maintenance() { run_baton status --json | jq -e '.groups[0].nodes[1].maintenance | tostring | contains("bad RAM")'; }

fresh_nodes
mkdir -p "$work"/{etc/hooks/paused.d,outside,tmp}
echo 'ProxyCommand false' >"$work/etc/ssh_config" # The logins of a restore reach no network.
(umask 077 && echo hush-hush >"$work/outside/token" && echo 'group = files' >"$work/etc/my hook.conf")
ln -s "$(realpath "$here/../../../hooks/lib/run-program")" "$work/etc/hooks/paused.d/.link"
sed "s,<ssh/>,<ssh config=\"ssh_config\"/>,; /<lua /d; s,$work/hooks,$work/etc/hooks,
    s,<baton>,&<api enabled=\"false\"/><secret name=\"token\" file=\"../outside/token\"/>,
    s,<group name=\"files\">,&<fencing-tokens keep=\"false\"/>," "$work/baton.xml" >"$config"
chmod -R go-w "$work/etc"

# ---- A backup of a running batond

start
wait_for owner_is server01 || fail "server01 is not adopted"
expect "a token" run_baton token add alice --role operator
expect "a maintenance" run_baton maintenance files server02 --reason "bad RAM"
expect "a backup" run_baton backup --config "$config" "$archive"
expect "it shows no secret" not has_text hush-hush "$work/output"
expect "it is private" test "$(stat -c %a "$archive")" = 600
expect "tar reads it" tar -tf "$archive" "${work#/}/state/journal.db"
expect "it replaces an earlier backup" run_baton backup --config "$config" "$archive"
expect "... but no other file" eval "! run_baton backup --config $config $config && grep 'is no backup' $work/refused"
expect "- is not standard output" eval "(cd $work && ! run_baton backup --config $config - && test ! -e ./-)"
expect "no restore while batond runs" eval "! restore $archive --yes --force && grep 'batond is running' $work/refused"
expect "the maintenance ends" run_baton maintenance files server02 --end
stop

# ---- Archives that are refused

repack() { # JQ_FILTER [MEMBER]: the backup with an edited manifest, and a further member
    rm -rf "$work/tree" && mkdir "$work/tree" && tar -C "$work/tree" -xf "$archive" && : >"$work/tree/empty" &&
        tar -xOf "$archive" baton-backup.json | jq -j --arg work "$work" --arg sum "$(sha256sum </dev/null | cut -c-64)" \
            "{type: \"file\", mode: 384, size: 0, sha256: \$sum} as \$file | $1" >"$work/tree/baton-backup.json" &&
        { tar -tf "$archive" && echo "${2:+empty}"; } | tar -C "$work/tree" -Pczf "$work/bad" --transform "s,^empty,${2:-}," -T -
}
refuses() { is_refused "$1" restore "$work/bad" --force "${@:2}"; }

size=$(stat -c %s "$archive")
for length in 0 100 $((size / 2)) $((size - 1)); do
    head -c $length "$archive" >"$work/bad"
    expect "truncated to $length bytes" refuses damaged --yes
done
tar -C "$work" -czf "$work/bad" etc
expect "another tar file" refuses "no backup of Baton" --yes
repack '.format = 2'
expect "a newer format" refuses "another format" --yes
repack ".entries[.config].sha256 = \$sum"
expect "a wrong checksum" refuses checksum --yes
repack . ../evil
expect "a member that the manifest lacks" refuses "not those" --yes
repack ".entries[\$work + \"/etc/../evil\"] = \$file" "${work#/}/etc/../evil"
expect "a path with .." refuses "invalid entry" --yes
repack ".entries[\$work + \"/etc/up\"] = {type: \"link\", target: \$work} | .entries[\$work + \"/etc/up/evil\"] = \$file" \
    "${work#/}/etc/up/evil"
expect "a path through a link" refuses "invalid entry" --yes
repack '.entries[.config].mode = 2541'
expect "a set-user-ID file" refuses "invalid entry" --yes
repack ".entries[\$work + \"/evil\"] = \$file" "${work#/}/evil"
expect "a file elsewhere is named" refuses "$work/evil"
repack ".state = \$work + \"/tree\""
expect "so is another state directory" refuses "$work/tree"
repack '.entries[.config].size = 1e15 | .entries[.config].size |= floor'
expect "a size that no disk has" refuses "$work/bad" --yes

# ---- Over newer files, and on an empty machine

mkdir "$work/etc/conf.d" && echo '<baton/>' >"$work/etc/conf.d/newer.xml"
install /bin/false -D "$work/etc/hooks/resumed.d/newer"
expect "newer state is not overwritten" is_refused "$work/state/journal.db" restore "$archive" --yes
expect "... unless forced" restore "$archive" --yes --force
expect "the old files are kept" ls "$work"/state/.before-restore-*/journal.db "$work"/etc/.before-restore-*/conf.d/newer.xml
expect "... and out of use" test ! -e "$work/etc/conf.d" -a ! -e "$work/etc/hooks/resumed.d"
expect "batond ignores them" eval "$build/core/programs/batond/batond --check --config $config >$work/check 2>&1 &&
    not has_text before-restore $work/check"

rm -r "${work:?}"/{etc,etc/hooks,state}/.before-restore-*
expected=$(list_files | grep -v journal.db)
rm -r "${work:?}"/{etc,outside,state}
expect "a restore on an empty machine" restore "$archive" --yes
expect "it names the servers that it can't reach" has_text "can't log in to server02" "$work/output"
expect "all files are back" test "$(list_files | grep -v journal.db)" = "$expected"
expect "the secret is private" test "$(stat -c %a "$work/outside/token")" = 600
expect "no temporary file is left" rmdir "$work/tmp"
mkdir "$work/tmp"
start
expect "server01 is still active" wait_for owner_is server01
expect "server02 is in maintenance again" in_maintenance
expect "the token is back" eval 'run_baton token list | grep alice'
expect "so is the history" eval 'run_baton history --events | grep "bad RAM"'

# ---- A backup after a crash, when the newest records are only in the journal's log

has_headline() { run_baton status | grep -i "$1"; }
crash_and_rebuild() {
    stop_daemon && run_baton backup --config "$config" "$archive" && rm -r "${work:?}"/{etc,outside,state} &&
        restore "$archive" --yes
}
is_idle() { has_text "server01 Unknown →" "$work/batond.log" && [ "$(count_running)" = 0 ]; }

expect "a pause" run_baton pause files --reason "new switch"
expect "a rebuild" crash_and_rebuild
start
expect "the pause is kept" wait_for has_headline "paused.*new switch"
expect "a stop" eval 'run_baton resume files && run_baton stop files --reason "no licence"'
expect "... works" wait_for test ! -e "$work/nodes/server01.up"
expect "a rebuild" crash_and_rebuild
start
expect "the stop is kept" wait_for has_headline "stopped.*no licence"
expect "... and nothing starts" wait_for is_idle
expect "a start" run_baton start files
expect "... works" wait_for owner_is server01
stop

# ---- A backup while the files are broken

cp "$here/files.lua" "$work/etc/own.lua"
sed -i "s,$here/files.lua,own.lua," "$config"
start
cp "$config" "$work/good.xml"
sum=$(sha256sum "$archive")
echo '<oops' >>"$config"
expect "broken XML is named" eval "! run_baton backup --config $config $archive && grep not.well-formed $work/refused"
expect "... and the last backup stays" test "$(sha256sum "$archive")" = "$sum"
cp "$work/good.xml" "$config"
echo 'if then' >>"$work/etc/own.lua"
expect "a rebuild with a broken policy" crash_and_rebuild
start
expect "batond runs the accepted one" wait_for owner_is server01
expect "... and names the broken one" wait_for has_headline own.lua
stop
cp "$here/files.lua" "$work/etc/own.lua"

# ---- A journal that is put back by hand

is_recognised() { start && wait_for owner_is server01 && stop && grep -q 'journal was restored' "$work/batond.log"; }
change_journal() { start && run_baton pause files --reason test && run_baton resume files && stop; }

expect "a restart is no restore" eval '! is_recognised'
cp -a "$work/state" "$work/copy"
expect "newer records" change_journal
cp -a "$work/copy/journal.db" "$work/state/"
expect "a copy of the journal is recognised" is_recognised
expect "newer records" change_journal
cp -a "$work"/copy/* "$work/state/"
expect "a copy of its directory is recognised" is_recognised
echo "$passed passed, 0 failed"
