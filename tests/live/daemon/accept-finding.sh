#!/bin/bash
# `baton accept` extends the setting of a real batond, keeps the rest of the file, and refuses what can match no finding.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces jq
[ -n "${ACCEPT_INSIDE:-}" ] || ACCEPT_INSIDE=yes exec unshare --net -- "$0" "$@"
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0 file=$work/conf.d/files.xml

ok() { # TITLE COMMAND…
    "${@:2}" || fail "FAILED: $1; $(cat "$work/said" "$work/refused")"
    passed=$((passed + 1))
}
accept() { run_baton accept --config "$work/baton.xml" "$@" >"$work/said" </dev/null; }
is_unchanged() { cmp "$work/before" "$file"; }
has_no_effect() { cp "$file" "$work/before" && accept files "$@" && is_unchanged; }
refuses() { cp "$file" "$work/before" && not accept "${@:2}" && has_text "$1" "$work/refused" && is_unchanged; } # CAUSE ARGUMENT…
uses() { # SETTING
    run_baton status --json |
        jq -e --arg setting "$1" 'any(.groups[0].readiness.checks[]; .detail | endswith($setting))' >/dev/null
}
list_completions() { run_baton complete accept files "$1" | cut -f 1; }

fresh_nodes
mkdir "$work/conf.d"
sed -i '/<group/,/<\/group>/d' "$work/baton.xml"
sed '/^return policy {/a checks = { check { name = "setting", on = "group", run = function()\
    return false, param.accepted, "If that is as intended, run: baton accept files /var/lib/b backup.service"\
end } },' "$here/files.lua" >"$work/finds.lua"
cat >"$file" <<END
<!-- <set name="accepted" value="/var/lib/b"/> -->
<group   name='files'><fencing-tokens keep="no"/>
    <policy file="$work/finds.lua">
        <set name="directory" value="$work/nodes"/>
        <set name='accepted' value=' /var/lib/a/ , /srv/Q&amp;A'/> <!-- since May -->
    </policy>
    <node name="server01" address="127.0.0.1" priority="1"><ssh/></node>
    <node name="server02" address="127.0.0.2" priority="2"><ssh/></node>
</group>
END
chmod -R go-w "$work"
cp "$file" "$work/original"

ok "without batond nothing is edited" refuses "batond does not answer" files /var/lib/b
start_daemon batond.log
ok "batond uses the setting" wait_for uses "/srv/Q&A"
ok "the shell completes what the advice names" still_prints /var/lib/b list_completions /v

ok "an unknown group is refused" refuses "has no group mail" mail /var/lib/b
ok "... a missing finding" refuses "too few arguments" files
ok "... a relative path" refuses '"var/lib/b" is not a path' files var/lib/b
ok "... an unknown kind" refuses '"port:80" is not a path' files port:80
ok "... the root" refuses "name a directory below /" files //
ok "... a list" refuses "separate findings by spaces" files /var/lib/b,/etc
ok "... a pattern" refuses "patterns are not supported" files '/var/lib/*'
ok "... a detour" refuses 'without ".", ".." and "//"' files /var/lib/a/..
ok "... a line break" refuses "not printable UTF-8" files $'/var/lib/b\n/etc'
ok "... another encoding" refuses "not printable UTF-8" files $'/srv/caf\xe9'
ok "... the placeholder of an advice" refuses "placeholder" files /FULL/PATH
ok "... and a good one beside a bad one" refuses '"backup" is not a path' files /var/lib/b backup
ok "a dry run edits nothing" has_no_effect /var/lib/b --dry-run
ok "nor does an accepted path, or one below it" has_no_effect /var/lib/a /var/lib/a/cache '/srv/Q&A'

echo '<group name="broken"><policy file="../broken.lua"/><node name="a" address="127.0.0.1"><ssh/></node></group>' |
    install -m 644 /dev/stdin "$work/conf.d/broken.xml"
echo 'error "broken"' | install -m 644 /dev/stdin "$work/broken.lua"
ok "an edit that batond refuses is undone" refuses "All changes were undone" files /var/lib/b
rm "$work/conf.d/broken.xml"

ok "a finding is accepted" accept files /var/lib/b/ /var/lib/b/cache
ok "... in batond" wait_for uses "/srv/Q&A,/var/lib/b"
ok "... by one new line" still_prints '5a6
>         <set name="accepted" value="/var/lib/b"/>' diff "$work/original" "$file"
ok "a second run changes nothing" has_no_effect /var/lib/b --json
ok "... and says so" jq -e '.ok and .changed == false' "$work/said"
ok "a path with markup, a unit and a port are accepted" accept files "/opt/R&D <\"it's\">" backup.service certificate:993
ok "... as they were typed" wait_for uses ",/opt/R&D <\"it's\">,backup.service,certificate:993"
ok "a name that only begins like an accepted one is new" not has_no_effect /var/lib/ab
ok "the service has stayed" owner_is server01
echo "$passed passed"
