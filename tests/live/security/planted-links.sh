#!/bin/bash
# The daemon's user plants symbolic links, hard links and FIFOs in its directories, and root runs every command that
# uses those directories. No command may hang, change a file of root, or reveal the content of such a file.
set -u
tree=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/able
. "$tree/tests/able" root
# shellcheck source=tests/assert
. "$tree/tests/assert"
build=$(cd "$1" && pwd) || exit 2
baton=$build/tools/baton/baton batond=$build/core/programs/batond/batond
umask 022
unset SUDO_UID BATON_SOCKET
export ASAN_OPTIONS=detect_leaks=0
work=$(mktemp -d "${TMPDIR:-/tmp}/planted-XXXXXX") && chmod 755 "$work" && cd "$work" || exit 1
daemon=
trap '[ -z "$daemon" ] || kill "$daemon"; wait; rm -rf "$work"' EXIT
state=$work/home/state victim=$work/victim
passed=0 failed=0

ok() { # TITLE COMMAND…
    local what=$1
    shift
    if "$@"; then passed=$((passed + 1)); else
        failed=$((failed + 1))
        printf 'FAILED: %s\n' "$what"
        tail -n 5 said
    fi
}
run() { timeout -k 2 "$WAIT_LIMIT_S" "$@" </dev/null >said 2>&1; }
fails_with() { ! run "${@:2}" && grep -qF "$1" said; }
start_daemon() { # CONFIGURATION
    "$batond" --config "$1" 2>log &
    daemon=$!
    wait_for_daemon $daemon run "$baton" token list --socket home/run/sock
}

cp -R "$tree/lua" "$tree/policies" "$tree/tests/unit/tools/migrate/setup.lua" . && chmod -R a+rX,go-w .
configure() { # FILE POLICY LOGIN [ELEMENT]
    cat >"$1" <<END
<baton>${4:-}<state directory="$state"/><control socket="$work/home/run/sock"/><lua directory="$work/lua"/>
<log to="stderr"/><api port="$((12000 + $$ % 20000))"/>
<group name="demo"><share path="$work/share"/>$2
<node name="server01" address="127.0.0.1" priority="1">$3</node>
<node name="server02" address="127.0.0.2" priority="2"><ssh port="1"/></node></group></baton>
END
}
generic='<resources><unit name="planted-links.service"/></resources><policy file="policies/default.lua"/>'
configure baton.xml "$generic" '<ssh port="1"/>' '<daemon user="nobody"/>'
configure root.xml "$generic" '<local/>'
configure setup.xml '<policy file="setup.lua"/>' '<local/>'

# ---- Without an attack: the commands work, and leave only files of the user ----

install -d -o nobody home
start_daemon baton.xml
ok "token list shows the fingerprint" grep -qE '^  SHA-256 ([0-9A-F]{2}:){31}[0-9A-F]{2}$' said
kill "$daemon" && wait "$daemon"
daemon=
cp "$state/journal.db" journal.db

ok "history" run "$baton" history --journal "$state/journal.db"
run "$baton" explore baton.xml --faults 1 --time 1 --out failure.lua
ok "certificates" run "$baton" certificates a=192.0.2.1 --out "$state/tls"
ok "root leaves no file of its own" test -z "$(find home ! -user nobody)"
ok "batond refuses to run as root in the user's directory" fails_with 'which the user nobody controls' "$batond" --config root.xml
ok "batond --shadow refuses that too" fails_with 'which the user nobody controls' "$batond" --config root.xml --shadow
ok "baton new writes no configuration in the user's directory" fails_with 'would write there as root' "$baton" new --config "$state/new.xml"
install -d -o nobody -m 700 "$state/setup"
ok "baton init refuses a setup record that the user can change" fails_with 'another user can change' "$baton" init demo --undo --yes --config setup.xml

# ---- Attacks ----

# Every file that root might open in the state directory.
files=(journal.db-wal journal.db-shm journal.db-journal api.crt refused-logins
    setup/lock setup/demo-init.json setup/demo-init.json.new tls/ca.pem tls/ca.key tls/ca.pem.new out)

prepare() {
    rm -rf home share "$victim"
    mkdir -p share "$victim"/{setup,tls} "$state"/{setup,tls}
    for file in "${files[@]}"; do
        (umask 077 && echo '{ rootsecret' >"$victim/$file")
    done
    rm "$victim/journal.db-journal" "$victim/setup/demo-init.json" "$victim"/tls/ca.{pem,key}
    install -m 600 journal.db "$victim/journal.db"
    cp journal.db "$state/"
    chown -R nobody home
}
symbolic_links() { for file in "${files[@]}"; do ln -s "$victim/$file" "$state/$file"; done; }
hard_links() { for file in "${files[@]}"; do [ ! -e "$victim/$file" ] || ln "$victim/$file" "$state/$file"; done; }
# A file that the administrator names may deliberately be a pipe, so those files are left out.
fifos() { for file in "${files[@]}"; do [[ $file == out || $file == tls/* ]] || mkfifo -m 666 "$state/$file"; done; }
linked_folders() { for file in setup tls journal.db; do rm -r "${state:?}/$file" && ln -s "$victim/$file" "$state/"; done; }
linked_state() { rm -r "$state" && ln -s "$victim" "$state"; }

snapshot() { find "$victim" -printf '%p %u %m %s %T@\n' | sort; }
is_harmless() { # ATTACK COMMAND…
    local before
    prepare && "$1" && find home -type l -exec chown -h nobody {} + || return 1
    before=$(snapshot)
    run "${@:2}"
    [ $? -lt 100 ] && ! grep -q "^usage:" said && ! grep -q rootsecret said && diff <(echo "$before") <(snapshot)
}

for attack in symbolic_links hard_links fifos linked_folders linked_state; do
    while read -r -a words; do
        ok "$attack: baton ${words[*]}" is_harmless $attack "$baton" "${words[@]}"
    done <<END
explore baton.xml --faults 1 --time 1 --out failure.lua
history --journal $state/journal.db
preflight --config baton.xml
preflight --script $state/out
certificates a=192.0.2.1 --out $state/tls
init demo --yes --config setup.xml
END
done
ok "batond --check" is_harmless fifos "$batond" --config setup.xml --check
ok "the shadow's folder" is_harmless linked_state "$batond" --config baton.xml --shadow
prepare && linked_state
ok "root's journal is not shown through a link" fails_with 'Permission denied' "$baton" history --journal "$state/journal.db"

# ---- Other users ----

install -d -m 1777 public
ln -s "$victim/out" public/out
chown -h 5000 public/out
ok "a login user's link in a public directory" is_harmless true "$baton" preflight --script public/out
ok "baton new refuses a public directory" fails_with 'would write there as root' "$baton" new --config public/new.xml

# ---- The ssh files of a group that is removed ----

make_ssh_files() { # DIRECTORY
    mkdir "$1"
    ssh-keygen -qt ed25519 -N '' -f "$1/demo.ssh-key"
    touch "$1/demo.known_hosts"
}
linked_ssh_files() {
    make_ssh_files "$victim/ssh"
    make_ssh_files "$state/ssh"
    chown -R nobody home "$victim/ssh/demo.ssh-key"
    start_daemon remove.xml
    rm -r "$state/ssh" && ln -s "$victim/ssh" "$state/"
}
login="<ssh port='1' user='root' identity='$state/ssh/demo.ssh-key' known-hosts='$state/ssh/demo.known_hosts'/>"
sed -E "s,<local/>|<ssh [^>]*>,$login," baton.xml >remove.xml
chgrp 5000 remove.xml
ok "baton remove" is_harmless linked_ssh_files "$baton" remove demo --yes --config remove.xml
ok "the group was removed" test -z "$(grep '<group' remove.xml)"
ok "the configuration keeps its owner" test "$(stat -c %u:%g remove.xml)" = 0:5000

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
