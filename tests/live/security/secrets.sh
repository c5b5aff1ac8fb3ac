#!/bin/bash
# Plants a secret wherever a configuration can have one, and uses them, mostly against a server that echoes requests in
# its errors. No secret may appear in a log, the history, the output of the API or of a command, a command line, or the
# environment of any process.
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" node jq curl openssl
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
passed=0 helpers=()
pass() { passed=$((passed + 1)); }
# shellcheck disable=SC2317 # called by the trap
end_all() {
    [ ${#helpers[@]} -eq 0 ] || kill "${helpers[@]}" 2>/dev/null
    clean_up
}
trap end_all EXIT

# ---- The planted secrets ----------------------------------------------------------------------

mkdir "$work/secrets" "$work/api"
plant() { # NAME: creates a file with a unique secret
    local word
    word=Planted-$1-$(od -An -N6 -tx1 /dev/urandom | tr -d ' \n')
    (umask 077 && echo "$word" >"$work/secrets/$1")
    echo "$word" >>"$work/words"
}
for name in bearer body windows etcd webhook mail; do plant $name; done
printf 'baton:%s' "$(cat "$work/secrets/windows")" | base64 -w 0 >>"$work/words"
echo >>"$work/words"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=127.0.0.1 -days 365 \
    -addext "subjectAltName=IP:127.0.0.1,IP:127.0.0.2" -keyout "$work/secrets/key.pem" -out "$work/cert.pem" \
    2>/dev/null || fail "no certificate"
sed -n 2p "$work/secrets/key.pem" >>"$work/words"

touch "$work/seen"
exec 8< <(exec node "$here/../security/indiscreet.mjs" "$work/secrets/key.pem" "$work/cert.pem" "$work/words" "$work/seen")
helpers+=($!)
read -r -t 30 port smtp <&8 || fail "no server"
api=$(node -e 'const s = require("net").createServer().listen(0, "127.0.0.1", () => { console.log(s.address().port); s.close(); })')

was_used() { grep -qF "Planted-$1-" "$work/seen"; }

# ---- A background scanner that searches all command lines and environments ----------------------

cat >"$work/look" <<'END'
#!/bin/bash
cd "$1" || exit
while [ -e words ]; do
    grep -lazFf words /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | while read -r file; do
        echo "$file: $(tr '\0' ' ' <"${file%/*}/cmdline" | cut -c1-200)" >>found
    done
    sleep 0.02
done
END
bash "$work/look" "$work" &
helpers+=($!)
# Verify that the scanner finds a secret in an environment.
canary=$(head -n 1 "$work/words")
CANARY=$canary sleep 60 &
helpers+=($!)
wait_for test -s "$work/found" || fail "the scanner does not find a secret in an environment"
kill "${helpers[-1]}"
wait "${helpers[-1]}" 2>/dev/null
sleep 0.5
rm "$work/found"
unset 'helpers[-1]'

# ---- A daemon that uses the secrets --------------------------------------------------------------

hook() { # EVENT NAME SETTING…
    local event=$1 name=$2
    shift 2
    mkdir -p "$work/hooks/$event.d"
    (umask 077 && printf '%s\n' "$@" >"$work/api/$name.conf")
    printf '#!/bin/sh\nexport BATON_NOTIFY_CONF=%s BATON_HOOK_CONF=%s CURL_CA_BUNDLE=%s\nexec %s\n' "$work/api/$name.conf" \
        "$work/api/$name.conf" "$work/cert.pem" "$here/../../../hooks/lib/$name" >"$work/hooks/$event.d/10-$name"
    chmod 755 "$work/hooks/$event.d/10-$name"
}

configure() { # MORE-ELEMENTS NODES
    fresh_nodes
    hook paused notify-webhook "webhook_url = https://127.0.0.1:$port/hook" \
        "webhook_token_file = $work/secrets/webhook" "deadline = 5"
    hook resumed notify-mail "mail_to = a@example.org" "mail_server = smtp://127.0.0.1:$smtp" "mail_user = baton" \
        "mail_password_file = $work/secrets/mail" "mail_tls = no"
    cp "$here/../security/secrets.lua" "$work/policy.lua" && chmod 644 "$work/policy.lua"
    cat >"$work/baton.xml" <<XML
<baton>
  <state directory="$work/state"/><control socket="$work/control.sock"/>
  <api port="$api"/><log to="stderr" level="debug"/>
  <lua directory="$work/lua"/><hooks directory="$work/hooks"/>
  <secret name="bearer" file="$work/secrets/bearer"/><secret name="body" file="$work/secrets/body"/>
  <secret name="windows" file="$work/secrets/windows"/><secret name="etcd" file="$work/secrets/etcd"/>
$1  <group name="files">
    <policy file="$work/policy.lua">
      <set name="directory" value="$work/nodes"/><set name="server" value="https://127.0.0.1:$port"/>
      <set name="ca" value="$work/cert.pem"/>
    </policy>
$2  </group>
</baton>
XML
    chmod 644 "$work/baton.xml"
}

# Collects the output of all API endpoints and informational commands.
query_all() {
    local paths path args
    paths=$(curl -s --cacert "$work/state/api.crt" "https://localhost:$api/v1/openapi.json" |
        jq -r '.paths | to_entries[] | select(.value.get) | .key' | grep -v events | sed 's/{[a-z]*}/files/g')
    [ -n "$paths" ] || fail "the API lists no paths"
    for path in $paths; do
        curl -s -m 10 --cacert "$work/state/api.crt" -H "@$work/secrets/header" "https://localhost:$api$path" >>"$work/answers"
        curl -s -m 10 --cacert "$work/state/api.crt" -H "@$work/secrets/wrong" "https://localhost:$api$path" >>"$work/answers"
    done
    for args in "status --json" "history" "history --json --observations --limit 5000" "status files --why" "token list" "status --servers files --json" "preflight files --json"; do
        # shellcheck disable=SC2086 # words
        BATON_SOCKET=$work/control.sock timeout "$WAIT_LIMIT_S" "$build/tools/baton/baton" $args >>"$work/answers" 2>&1
    done
    [ "$(wc -c <"$work/answers")" -gt 20000 ] || fail "the daemon has not said much: $(cat "$work/answers")"
}

# The state directory has the daemon's own key, which is not planted.
nothing_leaked() { # TITLE
    local leak
    leak=$(grep -raoFf "$work/words" "$work"/*.log "$work/state" "$work/answers" | sort | uniq -c)
    [ -z "$leak" ] || fail "$1: secrets are found in
$leak"
    [ ! -s "$work/found" ] || fail "$1: secrets are found in command lines or environments:
$(sort -u "$work/found" | head)"
}

token() { # NAME ROLE FILE: the token counts as a planted secret
    BATON_SOCKET=$work/control.sock "$build/tools/baton/baton" token add "$1" --role "$2" --json >"$work/secrets/token" || fail "no token"
    jq -r '.token' "$work/secrets/token" | tee -a "$work/words" | (umask 077 && sed 's/^/Authorization: Bearer /' >"$work/secrets/$3")
}

configure '' '    <node name="server01" address="127.0.0.2" priority="1"><ssh/></node>
    <node name="server02" address="127.0.0.1" priority="2">
      <winrm user="baton" password="windows" auth="basic" port="'"$port"'" ca="'"$work"'/cert.pem" host="127.0.0.1"/></node>
'
start_daemon batond.log
wait_for owner_is server01 || fail "server01 is not adopted"
token alice operator header
sed 's/$/x/' "$work/secrets/header" >"$work/secrets/wrong"
run_baton failover files --wait --reason test >/dev/null || fail "no planned move"
run_baton pause files --reason test >/dev/null
run_baton resume files --reason test >/dev/null
for name in bearer body webhook mail windows; do
    wait_for was_used $name || fail "the secret $name was not used"
done
query_all
nothing_leaked "one controller"
pass

# ---- A pool: the etcd password ----------------------------------------------------------------

stop_daemon
rm -rf "$work/state"
configure "  <controllers self=\"server01\"><etcd ca=\"$work/cert.pem\" user=\"baton\" password=\"etcd\">
    <endpoint url=\"https://127.0.0.1:$port\"/></etcd></controllers>
" '    <node name="server01" address="127.0.0.2" priority="1"><ssh/></node>
    <node name="server02" address="127.0.0.1" priority="2"><ssh/></node>
'
start_daemon controllers.log
wait_for was_used etcd || fail "the etcd password was not used"
wait_for grep -q 'login refused: you said' "$work/controllers.log" || fail "etcd's error is not in the log"
BATON_SOCKET=$work/control.sock "$build/tools/baton/baton" history --json --limit 5000 >>"$work/answers"
BATON_SOCKET=$work/control.sock "$build/tools/baton/baton" status --json >>"$work/answers"
nothing_leaked "in a pool"
pass
echo "$passed passed, 0 failed"
