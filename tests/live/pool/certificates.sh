#!/bin/bash
# Tests the warning about expiring certificates, and that `baton certificates` creates and renews those of etcd.
# Uses a real etcd, a real batond, and certificates from OpenSSL and OpenSSH.
# shellcheck disable=SC2317  # called by ok and wait_for
set -u
export LC_ALL=C.UTF-8

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" etcd openssl ssh-keygen jq
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"

servers=()
trap 'stop_daemon; { kill -9 "${servers[@]}"; wait; } 2>/dev/null; clean_up' EXIT
passed=0 failed=0 port=$((12000 + $$ % 20000)) ca=$work/ca
umask 022
cd "$work" || exit 2

ok() { # TITLE COMMAND…
    if "${@:2}" >said 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        printf '%s:\n%s\n' "$1" "$(tail -n 3 said)"
    fi
}

baton_exits() { # EXIT_CODE PATTERN ARGUMENTS…
    local text rc
    text=$(BATON_SOCKET=$work/control.sock "$build/tools/baton/baton" "${@:3}" 2>&1)
    rc=$?
    echo "ended with $rc: $text"
    [ $rc -eq "$1" ] && grep -qE "$2" <<<"$text"
}

preflight() { # OUTCOME PATTERN
    run_baton preflight --config baton.xml --json |
        jq -r '.groups[0].checks[] | select(.name == "certificates") | "\(.outcome) \(.detail)"' |
        tee /dev/stderr | grep -qE "^$1 .*$2"
}

quiet() { run_baton check | tee /dev/stderr | grep -v certificate; }

shorten() { # FILE DAYS [CA]: creates a short-lived certificate for server01's key
    openssl req -new -x509 -key "$ca/server01.key" -subj /O=server01 -days "$2" -out "$1" \
        -CA "${3:-$ca/ca}.pem" -CAkey "${3:-$ca/ca}.key" -config /dev/null \
        -addext subjectAltName=DNS:server01,IP:127.0.0.1
}

end_of() { date -d "$(openssl x509 -in "$1" -noout -enddate | cut -d= -f2)" +%s; }
lasts() { openssl x509 -in "$1" -noout -checkend $(($2 * 86400)); } # FILE DAYS

# ---- Creating certificates ------------------------------------------------------------------

ok "nothing to renew" baton_exits 1 "has no CA.*baton certificates server01=" certificates --out "$ca"
for wrong in server02 server02= ../x=10.0.0.1 x=10.0.0.256 x=a,URI:b ca=10.0.0.1 server01=10.0.0.2; do
    ok "$wrong is refused" baton_exits 2 "NAME=ADDRESS|is taken" certificates --out "$ca" server01=10.0.0.1 $wrong
done
ok "a refusal writes nothing" [ ! -e "$ca" ]
ok "the certificates are created" baton_exits 0 "made $ca/server02.pem" certificates --out "$ca" \
    server01=127.0.0.1 server02=127.0.0.2,::1,b.test
for check in "hostname server02" "hostname b.test" "ip 127.0.0.2" "ip ::1"; do
    # shellcheck disable=SC2086  # two words
    ok "the certificate is valid for the $check" openssl verify -x509_strict -CAfile "$ca/ca.pem" -verify_$check "$ca/server02.pem"
done
ok "keys are secret" [ "$(stat -c %a "$ca"/*.key | sort -u)" = 600 ]
ok "the certificates expire on different days" [ $(($(end_of "$ca/server01.pem") - $(end_of "$ca/server02.pem"))) -gt 500000 ]
mv "$ca/ca.key" locked
ok "a CA without its key is not replaced" baton_exits 1 "ca.key is missing" certificates --out "$ca" server03=127.0.0.3
cp "$ca/server01.key" "$ca/ca.key"
ok "a wrong key signs nothing" baton_exits 1 "not the certificate of ca.key" certificates --out "$ca"
mkdir unable # An X25519 key can't sign.
openssl genpkey -algorithm X25519 -out unable/ca.key
openssl x509 -new -subj /CN=ca -key locked -force_pubkey <(openssl pkey -in unable/ca.key -pubout) -out unable/ca.pem
ok "a failed signature is reported" baton_exits 1 "can't create unable/server03.pem" \
    certificates --out unable server03=127.0.0.3
mv locked "$ca/ca.key"

# ---- An OpenSSL CA that expires soon ----------------------------------------------------------

mkdir old
openssl req -x509 -newkey rsa:2048 -nodes -days 9 -subj /CN=ca -keyout old/ca.key -out old/ca.pem 2>/dev/null
shorten old/by-ca.pem 5 old/ca
shorten old/by-other.pem 5
cp -R old before
chmod 640 old/by-ca.pem
ok "the CA is renewed too" baton_exits 0 "Copy the renewed ca.pem" certificates --out old
ok "the renewed CA is valid for years" lasts old/ca.pem 3000
ok "the old CA accepts the new certificate" openssl verify -CAfile before/ca.pem old/by-ca.pem
ok "the new CA accepts the old certificate" openssl verify -CAfile old/ca.pem before/by-ca.pem
ok "the file keeps its mode" [ "$(stat -c %a old/by-ca.pem)" = 640 ]
ok "a certificate of another CA is left alone" cmp before/by-other.pem old/by-other.pem

# ---- ssh, WinRM and the API -------------------------------------------------------------------

fresh_nodes
cp baton.xml plain.xml
ssh-keygen -q -N '' -t ed25519 -f signer
for type in ed25519 ecdsa rsa; do
    ssh-keygen -q -N '' -t $type -f $type && ssh-keygen -q -s signer -I baton -n root -V +29d $type.pub
    sed "s,<ssh/>,<ssh port=\"1\" identity=\"$type\"/>," plain.xml >baton.xml
    ok "ssh with $type" preflight fail "ssh certificate expires in 2[89] days.*$type-cert.pub"
done
ssh-keygen -q -s signer -I baton -V +31d rsa.pub
ok "31 days are enough" preflight ok "the first certificate expires on"
ssh-keygen -q -s signer -I baton -V 20200101:20200102 rsa.pub
ok "an expired ssh certificate fails" preflight fail "expired at 2020-01-0"
ssh-keygen -q -s signer -I baton rsa.pub
ok "an ssh certificate without an expiry date passes" preflight ok "no certificate with an expiry date"

shorten short.pem 10
openssl s_server -quiet -www -accept "127.0.0.1:$((port + 4))" -cert short.pem -key "$ca/server01.key" >winrm.log 2>&1 &
servers+=($!)
(umask 077 && echo secret >password)
sed -e "0,/<ssh\/>/s,,<winrm user=\"baton\" password=\"windows\" port=\"$((port + 4))\" ca=\"ca/ca.pem\"/>," \
    -e 's,<ssh/>,<ssh port="1"/>,; s,<group,<secret name="windows" file="password"/>&,' plain.xml >baton.xml
wait_for openssl s_client -connect "127.0.0.1:$((port + 4))" </dev/null >said 2>&1
ok "WinRM" preflight fail "WinRM expires in (9|10) days.*https://127.0.0.1:$((port + 4))"

sed 's,<ssh/>,<ssh port="1"/>,; s,<group,<api certificate="short.pem" key="ca/server01.key"/>&,' plain.xml >baton.xml
ok "the API" preflight fail "the API expires in .*short.pem"

# ---- A pool: the warning appears, and disappears after the manual's renewal procedure -----------

shorten node.pem 10
shorten api.pem 15
shorten etcd.pem 20
etcd --data-dir etcd --listen-client-urls "https://127.0.0.1:$port" --advertise-client-urls "https://127.0.0.1:$port" \
    --listen-peer-urls "http://127.0.0.1:$((port + 1))" --cert-file etcd.pem --key-file "$ca/server01.key" \
    --trusted-ca-file "$ca/ca.pem" --client-cert-auth >etcd.log 2>&1 &
servers+=($!)
files='ca="ca/ca.pem" certificate="node.pem" key="ca/server01.key"'
sed -e "s,<group,<api port=\"$((port + 2))\" certificate=\"api.pem\" key=\"ca/server01.key\"/>\
<controllers self=\"server01\"><etcd $files>\
<endpoint url=\"https://127.0.0.1:$port\"/></etcd></controllers>&," \
    plain.xml >baton.xml
start_daemon batond.log
wait_for owner_is server01 || fail "server01 does not become the owner"

ok "check warns" baton_exits 1 "WARNING.*for etcd expires in (9|10) days.*node.pem" check
ok "the metric has the date" baton_exits 0 \
    "^baton_certificate_expiry_timestamp_seconds\{group=\"files\"\} $(end_of node.pem)$" check --format prometheus
ok "the status has the advice" baton_exits 0 "renew it with baton certificates" status --json
ok "preflight warns" preflight fail node.pem
ok "batond --check warns" grep "warning: the client certificate for etcd expires" \
    <("$build/core/programs/batond/batond" --check --config baton.xml 2>&1)
run_baton pause files >/dev/null
ok "a pause does not hide it" baton_exits 1 "paused.*needs attention: the client certificate for etcd" check
run_baton resume files >/dev/null

cp node.pem "$ca/server01.pem"
ok "the certificates are renewed" baton_exits 0 "renewed $ca/server01.pem" certificates --out "$ca"
cp "$ca/server01.pem" node.pem
cp "$ca/server01.pem" api.pem
ok "preflight reports etcd's certificate" preflight fail "of etcd expires in (19|20) days"
ok "the API uses the old certificate until a reload" wait_for \
    baton_exits 1 "api.pem was renewed, but batond needs a reload" check
ok "reload" baton_exits 0 "" reload
ok "check reports etcd's certificate" wait_for baton_exits 1 "of etcd expires in (19|20) days.*https://127.0.0.1:$port" check
cp "$ca/server01.pem" etcd.pem
ok "etcd needs no restart" preflight ok "the first certificate expires on [0-9-]+$"
ok "the warning disappears" wait_for quiet
ok "the service was not moved" baton_exits 0 '"epoch": 1,' status --json

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
