#!/bin/bash
# Tests `baton rewrite` on local files: the result, the backup, and the cases that are refused with the original
# unchanged.
set -u
export LC_ALL=C.UTF-8
baton=$(cd "$1" && pwd)/tools/baton/baton || exit 2
work=$(mktemp -d "${TMPDIR:-/tmp}/rewrite-XXXXXX") || exit 1
trap 'umount "$work/small" 2>/dev/null; chattr -i "$work/file.xml" 2>/dev/null; rm -rf "$work"' EXIT
cd "$work" || exit 1
passed=0 failed=0
old='C:\SmarterMail' new='\\NAS01\SmarterMail'

ok() { # TITLE COMMAND…
    local what=$1
    shift
    if "$@" >said 2>&1; then passed=$((passed + 1)); else
        failed=$((failed + 1))
        printf 'FAILED: %s\n' "$what"
        tail -n 5 said
    fi
}
not() { ! "$@"; }
run() { # ARGUMENT…: saves the output in the file `last`
    "$baton" rewrite "$@" </dev/null >last 2>&1
    local code=$?
    cat last
    return $code
}
rewrite() { run "$1" "$old" --to "$new" "${@:2}"; }
printed() { grep -qF -- "$1" last || { cat last && false; }; }
text() { # PATH: prints a domainlist.xml
    printf '\xef\xbb\xbf<?xml version="1.0" encoding="utf-8"?>\r\n<!-- C:\\SmarterMail -->\r\n<d path="%s\\a"><p>%s/b</p>\r\n</d>' "$1" "$1"
}
refuses() { # TITLE TEXT [FILE]: the rewrite of FILE (default file.xml) must fail with TEXT and change nothing
    local what=$1 words=$2 file=${3:-file.xml}
    [ ! -f "$file" ] || cp "$file" was
    ok "$what is refused" not rewrite "$file"
    ok "… with: $words" printed "$words"
    [ ! -f "$file" ] || ok "… and is unchanged" cmp was "$file"
    ok "… and no backup or temporary file is left" test ! -e "$file.before-baton" -a -z "$(compgen -G "$file.baton-*")"
}

text "$old" >file.xml
chmod 640 file.xml
cp -p file.xml first
ok "a dry run" rewrite file.xml --dry-run
ok "the dry run counts the paths" printed "2 paths would become"
ok "the dry run changes nothing" cmp first file.xml
ok "a file is rewritten" rewrite file.xml
ok "only the paths have changed" cmp file.xml <(text "$new" | sed 's,SmarterMail/b,SmarterMail\\b,')
ok "the file keeps its mode" test "$(stat -c %a file.xml)" = 640
ok "the original is kept as a backup" cmp first file.xml.before-baton
cp file.xml second
ok "a second rewrite succeeds" rewrite file.xml
ok "the second rewrite reports nothing to do" printed "nothing to rewrite"
ok "the second rewrite changes nothing" cmp second file.xml
ok "the first original stays" cmp first file.xml.before-baton
ok "a path that does not occur is accepted" run file.xml 'D:\Other' --to 'E:\x'
ok "as JSON" rewrite file.xml --json
ok "the JSON has both checksums" jq -e '.ok and .replaced == 0 and .sha256 == .sha256_before' last
ok "--undo succeeds" run file.xml --undo
ok "--undo keeps and names the replaced file" test -e "$(sed -n 's/.* the replaced file is kept as //p' last)"
ok "--undo restores every byte" cmp first file.xml
ok "a second --undo is refused" not run file.xml --undo
ok "the refusal gives the reason" printed "nothing to undo"
ok "several old paths are accepted" run file.xml 'D:\x' "$old" --to "$new"
"$baton" rewrite file.xml --undo >/dev/null
ok "a file name with shell metacharacters works" bash -c "cp -- first \"\$1\" && '$baton' rewrite --to '$new' -- \"\$1\" '$old'" sh $'-\'$(x)\n".xml'

mkdir there && cp first there/real.xml && ln -s there/real.xml link.xml
ok "a link is followed" rewrite link.xml
ok "and stays a link" test -L link.xml
ok "the link's target is rewritten" cmp link.xml <(text "$new" | sed 's,SmarterMail/b,SmarterMail\\b,')

refuses "a missing file" "No such file" nothing.xml
refuses "a folder" "not a regular file" there
cp first hard.xml && ln hard.xml other.xml
refuses "a file with hard links" "hard links" hard.xml
printf '<!DOCTYPE a [<!ENTITY a "x">]><a>&a;</a>' >file.xml
refuses "an entity" "line 1: the file has a DOCTYPE"
printf '<?xml version="1.0" encoding="utf-8"?>\n<a>\n\xe4 C:\\SmarterMail</a>' >file.xml
refuses "a file that violates its declared encoding" "file.xml: line 3: "
text "$old" | head -c 100 >file.xml
refuses "a truncated file" "unexpected end of file"
printf 'C:\\SmarterMail\n' >file.xml
refuses "neither XML nor JSON" "file.xml: line 1: "
: >file.xml
refuses "an empty file" "empty"
cp first file.xml
ok "a missing --to is a usage error" not run file.xml "$old"

if [ "$(id -u)" -eq 0 ] && [ -z "${BATON_TEST_UNPRIVILEGED:-}" ] && mkdir small &&
    mount -t tmpfs -o size=100k small small 2>/dev/null; then
    { text "$old" | sed 's,</d>,,' && for i in $(seq 2000); do echo "<p>C:\\SmarterMail\\$i</p>"; done && echo '</d>'; } >small/file.xml
    refuses "a full disk" "No space left on device" small/file.xml
    mount -o remount,ro small
    refuses "a disk that can't be written" "Read-only file system" small/file.xml
    umount small
fi
echo "$passed passed, $failed failed"
exit $((failed > 0))
