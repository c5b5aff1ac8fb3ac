#!/bin/bash
# Each file that a person saves gives the clean file's result in any editor's format, or a message with the cause. A hook
# and `batond --check` judge the hook's settings alike.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"
batond=${baton%/tools/baton/baton}/core/programs/batond/batond

save_as() { # FORMAT FILE: the text is on stdin
    case $1 in
    clean) cat ;;
    BOM) printf '\xef\xbb\xbf' && cat ;;
    CRLF) sed 's/$/\r/' ;;
    unended) head -c -1 ;;
    UTF-16*) iconv -t "$1" ;;
    large) cat && head -c 5M /dev/zero | tr '\0' '\n' ;;
    esac >"$2"
}

# judge FORMAT RESULT COMMAND…: the command prints the result, or else the cause that the format has.
judge() {
    local expected=$2
    case $1 in
    UTF-16*) expected=": is UTF-16, or not text; save it as UTF-8" ;;
    large) expected=": is larger than" ;;
    esac
    "${@:3}" >output 2>&1 </dev/null
    grep -qF -- "$expected" output || fail "$1: ${*:3}: $(head -c 500 output)"
}

mkdir -p hooks/down.d hooks/up.d
cp -r "$root/hooks/lib" hooks && ln -s ../lib/run-program hooks/down.d/50-run-program
cp -P hooks/down.d/50-run-program hooks/up.d
export HOOKS=$work/hooks BATON_HOOK_CONF=$work/hook.conf BATON_GROUP=db
run_hook() { hooks/down.d/50-run-program; }
print_token() { sh -c '. hooks/lib/common.sh; conf=x settings="token_file = token"; echo "<$(read_secret token_file)>"'; }
acts=$'program = /bin/echo\nargument = acted for {{group}}'

RESOURCES="<unit name='db' port='1'/>" configure - <<<'return policy {}'
for format in clean BOM CRLF unended UTF-16 UTF-16BE large; do
    save_as $format it.lua <<<$'return scenario "it" {\nends(1), expect.serves("server01", { at = 0 }) }'
    judge $format "passed" "$baton" simulate baton.xml it.lua
    save_as $format other.lua <<<$'error([[it\nloads]] == "it\\nloads" and "it loads")'
    judge $format ": it loads" "$baton" policy check other.lua
    save_as $format token <<<s3cret
    judge $format "<s3cret>" print_token
    save_as $format hook.conf <<<"group = db"$'\n'"$acts"
    judge $format "acted for db" run_hook
    BATON_GROUP=mail judge $format "only for group db" run_hook
    judge $format "50-run-program" "$baton" hooks --config baton.xml
done

# The settings are wrong in line 2, for the hook and for the check.
while IFS='|' read -r line cause; do
    printf '# settings\n%b\n%s\n' "$line" "$acts" >hook.conf
    run_hook >refusal 2>&1 </dev/null
    [ $? -eq 78 ] || fail "$line: $(cat refusal)"
    grep -qF "hook.conf:$cause" refusal || fail "$line: $(cat refusal)"
    "$baton" hooks --config baton.xml --json >output && fail "$line: baton hooks finds nothing"
    [ "$(jq -r 'first(.events[].hooks[].why)' output)" = "$(cut -d ' ' -f 2- refusal)" ] || fail "$line: $(cat output)"
done <<'END'
Group = mail|2: unknown key Group; the keys are: group program argument
gruop = mail|2: unknown key gruop;
https://example.com/s3cret?a=b|2: unknown key; the keys
group mail|2: the line is neither
[mail]|2: the line is neither
group =|2: group must be the name of one group
group = db # only this one|2: group must be the name of one group
group = db, mail|2: group must be the name of one group
group = mail\ngroup = db|3: group is set twice
argument = a\rgroup = mail|2: the line contains a carriage return
# only for mail\rgroup = mail|2: the line contains a carriage return
END

# The check reports a mistake once, however often the hook is linked. Another group is not affected by it.
printf 'group = db\nprogramm = /bin/echo\n' >hook.conf
BATON_GROUP=mail run_hook 2>/dev/null
[ $? -eq 199 ] || fail "a hook of another group fails"
if "$batond" --config baton.xml --check >output 2>&1 || [ "$(grep -c 'hook.conf:2: unknown key programm' output)" != 1 ]; then
    fail "batond --check: $(cat output)"
fi
printf 'group = mial\n%s\n' "$acts" >hook.conf
judge clean "hook.conf:1: there is no group mial" "$batond" --config baton.xml --check

# Each sample is valid for its hooks.
rm hooks/*.d/*
for sample in "$root"/hooks/*.conf.sample; do
    ln -s "$work/hooks/lib/$(basename "$sample" .conf.sample)"* hooks/down.d
    BATON_HOOK_CONF=$sample BATON_NOTIFY_CONF=$sample "$baton" hooks --config baton.xml --json >output
    jq -e '[.events[].hooks[] | select(.name != "notify-heartbeat").state] | unique == ["on"]' output >/dev/null ||
        fail "$sample: $(cat output)"
    rm hooks/down.d/*
done
