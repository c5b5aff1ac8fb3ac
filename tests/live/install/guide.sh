#!/bin/bash
# Follows baton-floating-ip(7) with the configuration and the commands of baton-setup(7), and then the section of
# baton-security(7) that limits Baton's ssh key. Only apt is replaced, by an installation of this build;
# any-service.sh and package.sh use the real apt.
# shellcheck disable=SC2016  # scripts for the servers' shells
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
lab_load services/mail
LAB_SHARE=/srv/mail
lab_machines
lab_parallel "${LAB_NODES[*]}" service_install && lab_install_baton server03 || exit 2
lab_start_client
manual_allow_ssh server03

run_on_controller() { # PAGE NAME
    manual_type server03 "$1" "$2" 'baton() {
        case "$*" in
        "status --watch") ;;
        preflight*) command baton "$@" || [ $? -eq 1 ] ;;
        *) command baton "$@" ;;
        esac
    }'
}
history_has() { lab_baton history --limit 200 | grep -- "$1"; }
greets() { lab_on "$1" bash -c 'read -r -t 2 line </dev/tcp/127.0.0.1/25 && [[ $line == 220* ]]'; }
is_restarted_after_kill() { lab_kill_units "$1" 'postfix.*' && wait_for greets "$1"; }

# ---- Two Linux servers with a floating IP --------------------------------------------------------

require "keys" run_on_controller baton-setup.7 keys
# The service on server01 is killed twice. By default, the second time within ten minutes moves it.
quick=$(printf '<set name="%s" value="%s"/>' every 0.3 restart_deadline 60 restarts 3)
manual_example baton-setup.7 config floating-ip | sed "s,\(<policy [^>]*\)/>,\1>$quick</policy>," |
    lab_write server03 /etc/baton/baton.xml
require "check" run_on_controller baton-setup.7 check
misses_only_a_drill() { output_has "baton drill mail" && not output_has "must exit with 0 and not prompt"; }
check "preflight reports only the missing drill" misses_only_a_drill
require "start" run_on_controller baton-setup.7 start
: >"$LAB_DIR/server03/runs-batond"
require "server01 gets the floating address" wait_for lab_all_well server01
check "the first move" run_on_controller baton-floating-ip.7 move
check "server01 is active again after the move" wait_for lab_is_active server01

check "the mail service is killed, and comes back" is_restarted_after_kill server01
check "it was restarted in place" wait_for history_has 'restart in place.*ok'
check "the manual's ssh command logs in as Baton does" run_on_controller baton-failures.7 as-baton
check "a host key is replaced" run_on_controller baton-failures.7 new-key
check "Baton can still log in" run_on_controller baton-failures.7 as-baton
check "history" run_on_controller baton-mail-site.7 history
check "the history shows the restart" output_has "repaired server01"
check "nothing has moved" wait_for lab_is_active server01

# ---- A key that works only from the controller ---------------------------------------------------

log_in_from() { # ADDRESS
    lab_on server03 ssh -F /dev/null -o BatchMode=yes -i /etc/baton/id_ed25519 -o IdentitiesOnly=yes -b "$1" \
        "root@$(lab_address server01)" true
}
lab_on server03 ip address add "$LAB_NET.77/24" dev "$LAB_INTERFACE"
lab_on server01 sh -c 'sed -i "/ baton$/s/^/restrict,command=\"false\" /" ~/.ssh/authorized_keys'
require "the key is limited" run_on_controller baton-security.7 limit
check "it works from the controller, without its forced command" log_in_from "$(lab_address server03)"
check "it does not work from another address" not log_in_from "$LAB_NET.77"
