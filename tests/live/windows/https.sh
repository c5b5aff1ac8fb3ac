#!/bin/bash
# Without a configured port, WinRM uses HTTPS where a host offers it. server01 does, with a self-signed certificate. The
# firewall of server02 drops that port, as that of Windows does.
# shellcheck disable=SC2317  # called through ok
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" nft ss
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
# shellcheck disable=SC2119  # hosts_configure needs no arguments
hosts_start && hosts_as_version_16 && hosts_configure && change 'lab.hurry() lab.open_ports()' || exit 1
sed -i 's/ port="5985"//' "$work/baton.xml"
nft 'add table inet lab; add chain inet lab input { type filter hook input priority 0; }
    add rule inet lab input ip daddr 127.0.0.3 tcp dport 5986 drop' || exit 1
is_connected() { ss -Htn state established dst "$1" | grep .; } # ADDRESS:PORT
has_logged_in() { # TEXT
    run_baton status --json | jq -r '.groups[0].readiness.checks[] | select(.name == "reached") | "\(.node) \(.detail)"' |
        tee /dev/stderr | grep -F -- "$1"
}

start_batond
require "batond guards the pair" wait_for is_guarded server01
ok "server01 is reached in TLS" is_connected 127.0.0.2:5986
ok "... alone" not is_connected 127.0.0.2:5985
ok "... with encrypted messages" wait_for has_logged_in "server01 by NTLM, encrypted, in TLS with an unverified certificate"
ok "server02 is reached over HTTP" is_connected 127.0.0.3:5985

nft 'add rule inet lab input ip daddr 127.0.0.2 tcp dport 5986 reject with tcp reset'
ok "HTTP replaces a listener that has gone" wait_for is_connected 127.0.0.2:5985
ok "... and the pair is guarded again" wait_for is_guarded server01
ok "... without an interruption" not has_changed "server01: service MailService Stopped"
finish
