#!/bin/bash
# fail2ban, in the mode "aggressive", bans the controller from both mail servers, but not the standby that probes in its
# place. Later all of Baton is locked out. Baton touches nothing, still repairs a crash, and still fails over.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
command -v fail2ban-client >/dev/null || { echo "skipped: there is no fail2ban" && exit 77; }
lab_enter systemd "$@"
lab_up mail
lab_guard fence=hook quiet_every=0
controller=$(lab_address controller)

start_fail2ban() { # SERVER
    lab_write "$1" /etc/fail2ban/jail.local <<END
[DEFAULT]
banaction = nftables-multiport
ignoreip = $(lab_address client)
[sshd]
enabled = false
[postfix]
enabled = true
mode = aggressive
backend = polling
logpath = /run/mail.log
[dovecot]
enabled = true
mode = aggressive
backend = polling
logpath = /run/mail.log
END
    on "$1" ': >/run/mail.log
        systemd-run --quiet -p StandardOutput=append:/run/mail.log journalctl --follow --lines 0 SYSLOG_FACILITY=2
        systemctl start fail2ban' && wait_for on "$1" 'fail2ban-client status dovecot'
}
is_banned() { on "$1" "fail2ban-client banned $2" | grep -E 'dovecot|postfix'; } # SERVER ADDRESS
ban() { on "$1" "for jail in postfix dovecot; do fail2ban-client set \$jail banip ${*:2}; done"; } # SERVER ADDRESS…
has_failed() { lab_log_has 'ok → fail\|failover begins\|restart in place'; }
stays_put() { not wait_for "$1" has_failed && lab_await_write; } # SECONDS
warns() { lab_status "any(.nodes[] | select(.name == \"$1\") | .probes[]; .warning and (.detail | test(\"$2\")))"; } # SERVER PATTERN

require "fail2ban starts" lab_each start_fail2ban
if [[ $(dovecot --version) == 2.3* ]]; then # The filter does not know Dovecot 2.4.
    require "it bans the controller for its IMAP probe" wait_for is_banned server01 "$controller"
fi
require "the controller is banned everywhere" lab_each ban "$controller"
check "the status names fail2ban" wait_for lab_headline_has 'runs on server01.*fail2ban bans.*ignoreip'
check "nothing is restarted" stays_put 20
check "the standby has not got itself banned" not is_banned server01 "$(lab_address server02)"
check "nor has the active node" not is_banned server02 "$(lab_address server01)"

on server01 "nft 'table inet site { chain input { type filter hook input priority 0
    iifname $LAB_INTERFACE tcp dport 25 ip saddr != $(lab_address client) reject; }; }'"
check "clients show that a filter is only against Baton" wait_for warns server01 "port 25 answers on the node.*can't see"
on server01 'nft delete table inet site'
require "the nodes are banned too" ban server01 "$(lab_address server02)"
require "... in both directions" ban server02 "$(lab_address server01)"
check "the standby is judged by its own view" wait_for warns server02 'port 143 answers on the node.*fail2ban'
check "still nothing is restarted" stays_put 20

lab_ask lab_kill_service server01
check "a crash is repaired" wait_for lab_log_has 'restart in place done'
check "the service is back" lab_ask lab_await_write
require "all is well again" wait_for is_settled server01

lab_ask lab_power_off server01
check "server02 takes over" lab_ask wait_for lab_is_active server02
check "it accepts mail" lab_ask lab_await_write
