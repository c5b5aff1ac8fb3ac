#!/bin/bash
# mail-night.sh BUILD site|hot|cold[-nfs] [SEED [SECONDS]]: the servers of a mail tutorial live through rounds of one or
# two random faults, while clients send numbered mails and read them by IMAP. After each round, mail must return without
# an operator. No mail may be lost, bounced or refused for good, no mailbox may shrink, no two servers may serve, and
# each headline must be true. FAULTS limits the kinds.
#   site         baton-mail-site(7), with a fault for each unit. Submission and webmail must return too.
#   hot, cold    baton-floating-ip(7), with a milter, Amavis, DNS and PostgreSQL.
#   -nfs         that pair with only the milter, and the share on a real NFS server.
# shellcheck disable=SC2034,SC2119,SC2015,SC2317,SC2016  # variables and functions for the lab; scripts for the servers
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
MODE=${2:-}
if [ "$MODE" != site ]; then
    download milter opendkim && download mail-night opendkim postfix dovecot-core && download backends || exit 2
fi
case $MODE in
site) LAB_SYSTEM=mail-site && lab_enter systemd "$@" ;;
hot | cold) lab_enter systemd "$@" ;;
hot-nfs | cold-nfs) lab_enter kernel "$@" ;;
*) echo "usage: $0 BUILD site|hot|cold[-nfs] [SEED [SECONDS]]" >&2 && exit 2 ;;
esac
unset LAB_NO_HARM
lab_load manual
lab_load messages
lab_load nemesis
if [ "$MODE" = site ]; then
    lab_load services/mail-site
    lab_load services/mail-site-faults
    export LAB_CLIENT_READS='ben@baton.test secret'
else
    lab_load services/mail-tutorial
    lab_load services/mail-backends
    SERVICE_STANDBY=${MODE%-nfs}
    export LAB_CLIENT_READS='ben secret'
fi
LAB_BATON_SECONDS=200
SEED=${3:-${BATON_SEED:-$RANDOM}} EVIDENCE=$LAB_DIR/evidence
RETURN_S=400 # two minutes for the service to recover, a start that times out, and a failover
UNITS=(postfix dovecot opendkim) DAEMONS=(master qmgr dovecot opendkim)

NEMESIS_TARGETS=(active active other) NEMESIS_SECONDS=(2 5 12 25 50) NEMESIS_PAIR_ODDS=2
NEMESIS_FAULTS=(reboot power_cut power_cut cable share_away share_read_only share_full share_unmounted restart_batond
    failover failback maintenance drill stop)
DAEMON_FAULTS=(kill kill hang hang restart reload)
case $MODE in
site) NEMESIS_FAULTS+=("${SITE_FAULTS[@]}" "${SITE_FAULTS[@]}" full_disk cable overload) ;;
*-nfs)
    NEMESIS_FAULTS=("${DAEMON_FAULTS[@]}" "${NEMESIS_FAULTS[@]}" share_stale)
    KERNEL_NFS_LEASE_S=15 LAB_CLIENT_EVERY_MS=900 LAB_BATON_SECONDS=600
    ;;
*)
    NEMESIS_FAULTS=("${DAEMON_FAULTS[@]}" "${NEMESIS_FAULTS[@]}" upgrade full_disk cable overload dead_filter dead_resolver
        lost_lookup)
    ;;
esac
[ -z "${FAULTS:-}" ] || read -ra NEMESIS_FAULTS <<<"$FAULTS"

# ---- The share. Without NFS it is a tmpfs, which each server mounts by a helper that can fail ---------------------

make_share() {
    [ "$LAB_LEVEL" != kernel ] || return 0
    mount -t tmpfs -o size=1G,mode=755 nas "$LAB_DIR/share" # Baton tells file systems apart by this name.
}

mount_share() { # SERVER
    [ "$LAB_LEVEL" != kernel ] || return 0
    lab_write "$1" /usr/sbin/mount.nas 755 <<'END' || return
#!/bin/sh
[ ! -e "$1/.down" ] && [ ! -e "$1/.down-$(uname -n)" ] || { echo no route to host >&2; exit 32; }
exec mount --bind "$1" "$2"
END
    on "$1" 'echo "/nas /srv/mail nas nofail 0 0" >>/etc/fstab; systemctl daemon-reload; systemctl start /srv/mail'
}

# ---- The faults. Each gets a server, a duration in seconds and a random number; `heal` ends them all --------------

pick() { local list=("${@:2}") && echo "${list[$1 % ${#list[@]}]}"; } # NUMBER WORD…
one_or_all() { pick "$2" "$1" "${LAB_NODES[*]}"; }                  # SERVER NUMBER
tell() { echo "    $*" >>"$LAB_DIR/round"; }

fault_kill() { tell "kill $(pick "$3" "${DAEMONS[@]}")" && on "$1" "pkill -KILL -x $(pick "$3" "${DAEMONS[@]}")"; }
fault_hang() {
    tell "suspend $(pick "$3" "${DAEMONS[@]}")"
    lab_event hang
    on "$1" "pkill -STOP -x $(pick "$3" "${DAEMONS[@]}")" && sleep "$2"
}
fault_restart() { tell "restart $(pick "$3" "${UNITS[@]}")" && on "$1" "systemctl restart $(pick "$3" "${UNITS[@]}")"; }
fault_reload() { on "$1" "systemctl reload $(pick "$3" "${UNITS[@]}")"; }
fault_upgrade() {
    tell "reinstall $(pick "$3" postfix dovecot-core opendkim)"
    install_debs "$1" mail-night "$(pick "$3" postfix dovecot-core opendkim)_"
}
# More clients than Postfix's default_process_limit, for longer than a probe waits.
fault_overload() {
    lab_event hang && lab_event overload
    lab_on client timeout $(($2 + 60)) "$LAB_HERE/crowd" helo "$LAB_FLOATING" 25 110 >"$LAB_DIR/crowd"
    lab_event overload-end
}
fault_full_disk() { lab_fill_disk "$1" && sleep "$2"; }

# Any set of the machines returns in any order.
choose_machines() { # NUMBER
    local machines=("${LAB_SERVERS[@]}" files) i set=$(($1 % 15 + 1))
    for i in 0 1 2 3; do
        [ $((set >> i & 1)) = 0 ] || echo "$((($1 / 15 >> 2 * i) % 4)) ${machines[i]}"
    done | sort -n | cut -d ' ' -f 2
}
fault_power_cut() {
    local machines machine
    machines=$(choose_machines "$3" | xargs)
    tell "off, and on in this order: $machines"
    lab_parallel "$machines" switch_off
    for machine in $machines; do
        sleep $(($2 / 2))
        switch_on "$machine"
    done
}
fault_reboot() {
    local machines
    machines=$(choose_machines "$3" | grep -v files | xargs)
    tell "reboot ${machines:=$1}"
    lab_parallel "$machines" lab_reboot
}

switch_off() { # MACHINE
    [ "$1" != files ] || lab_event share-fault
    if [ "$1" = files ] && [ "$LAB_LEVEL" != kernel ]; then
        lab_on_share touch .down && lab_parallel "${LAB_NODES[*]}" on 'umount --lazy /srv/mail'
    else
        lab_power_off "$1"
    fi
}
switch_on() { # MACHINE
    if [ "$1" = files ] && [ "$LAB_LEVEL" != kernel ]; then
        lab_on_share rm -f .down
    elif lab_is_off "$1"; then
        lab_power_on "$1"
    fi
}

# After the ARP fence, a server that was only disconnected has the address until Baton reaches it; see the tutorial.
fault_cable() {
    local network
    network=$(pick "$3" clients management)
    if [ "$LAB_LEVEL" = kernel ]; then
        lab_event by-hand server01 && lab_event by-hand server02 && lab_cut "$1"
    else
        tell "of the $network network" && lab_pull_cable "$1" "$network"
    fi
    sleep "$2"
}

fault_share_away() {
    local server
    lab_event share-fault
    tell "on $(one_or_all "$1" "$3")"
    for server in $(one_or_all "$1" "$3"); do
        if [ "$LAB_LEVEL" = kernel ]; then
            level_drop "$server" files
        else
            lab_on_share touch ".down-$server" && on "$server" 'umount --lazy /srv/mail'
        fi
    done
    sleep "$2"
}
fault_share_unmounted() {
    lab_event share-fault
    tell "on $(one_or_all "$1" "$3")"
    lab_parallel "$(one_or_all "$1" "$3")" on 'umount --lazy /srv/mail'
}
fault_share_read_only() {
    lab_event share-fault
    tell "on $(one_or_all "$1" "$3")"
    lab_parallel "$(one_or_all "$1" "$3")" on 'for try in 1 2 3 4 5; do mount -o remount,bind,ro /srv/mail && break; done'
    sleep "$2"
}
fault_share_full() {
    lab_event share-fault
    if [ "$LAB_LEVEL" = kernel ]; then
        on files 'mkdir -p /filler; for bits in $(seq 31 -1 12); do fallocate -l $((1 << bits)) /filler/$bits || :; done'
    else
        mount -o "remount,size=$(df -k --output=used "$LAB_DIR/share" | tail -n 1 | xargs)k" "$LAB_DIR/share"
    fi
    sleep "$2"
}
# The export returns as a new directory with the same files, as after a restore.
fault_share_stale() {
    lab_event share-fault
    on files "exportfs -ua; old=\$(mktemp -u /srv/old.XXXXXX); mv $KERNEL_EXPORT \$old; mkdir $KERNEL_EXPORT
        find \$old -mindepth 1 -maxdepth 1 -exec mv -t $KERNEL_EXPORT {} +; exportfs -a"
}

fault_restart_batond() { on server03 "systemctl kill -s $(pick "$3" TERM KILL) batond; systemctl restart batond"; }
fault_failover() { lab_baton failover mail --wait; }
fault_failback() { lab_baton failback mail --wait; }
fault_drill() { lab_baton drill mail --wait; }
fault_maintenance() { lab_baton maintenance mail "$1" --reason night && sleep "$2"; }
fault_stop() { lab_baton stop mail --reason night && sleep "$2"; }

heal_node() { # SERVER
    on "$1" "pkill -CONT -x '$(IFS='|' && echo "${DAEMONS[*]}")' || :
        ! findmnt -O ro /srv/mail || mount -o remount,bind,rw /srv/mail
        [ -z \"\$(dpkg --audit)\" ] || DEBIAN_FRONTEND=noninteractive dpkg --configure -a"
    case $MODE in
    site) site_heal "$1" ;;
    hot | cold) backends_heal "$1" ;;
    esac
}

# A fence may switch a server off at any time.
is_up() { switch_on "$1" && level_has_booted "$1"; }

# Ends the faults, but repairs nothing that they have broken.
heal() {
    local server
    if [ "$LAB_LEVEL" = kernel ]; then
        lab_reconnect
        wait_for is_up files && on files 'rm -rf /filler'
    else
        mount -o remount,size=1G "$LAB_DIR/share" && rm -f "$LAB_DIR"/share/.down*
        [ "$MODE" = site ] || backends_heal_database
        for server in "${LAB_NODES[@]}"; do
            lab_free_disk "$server" && lab_plug_cable "$server" clients && lab_plug_cable "$server" management
        done
    fi
    wait_for lab_each is_up
    lab_parallel "${LAB_NODES[*]}" heal_node
}

# A batond that has just started may still resume an order.
revoke_orders() {
    local server
    ! lab_status .stopped || lab_baton start mail
    for server in $(lab_status '.nodes[] | select(.maintenance != null) | .name' | tr -d '"'); do
        lab_baton maintenance mail "$server" --end
    done
}

# ---- The checks ---------------------------------------------------------------------------------------------------

has_returned() { # NUMBER: of the first mail that was sent after the faults
    lab_each switch_on && revoke_orders
    lab_client_writes && [ "$(tail -n 1 "$EVIDENCE/inbox" | cut -d ' ' -f 3)" -gt "$1" ]
}
has_kept_sessions() { grep -q open "$LAB_DIR/crowd" && not grep dropped "$LAB_DIR/crowd"; }
is_settled() { lab_each switch_on && revoke_orders; lab_has_standbys "$(lab_address_owner)"; }

# judge_anew QUESTION [ARGUMENT…]: fails for the violations that no earlier round has had.
judge_anew() {
    touch "$LAB_DIR/judged"
    "$LAB_HERE/judge" "$1" "$EVIDENCE" "${@:2}" | grep -vxFf "$LAB_DIR/judged" >"$LAB_DIR/violations" || return 0
    tee -a "$LAB_DIR/judged" <"$LAB_DIR/violations"
    return 1
}

nemesis_end_round() { # DESCRIPTION
    local ended what="seed $SEED, $1"
    cat "$LAB_DIR/round" 2>/dev/null && : >"$LAB_DIR/round"
    heal >>"$LAB_DIR/nemesis.log" 2>&1
    ended=$SECONDS
    require "mail returns by itself ($what)" wait_for $RETURN_S has_returned "$(sort -n "$EVIDENCE/acknowledged" | tail -n 1)"
    echo "    mail returned after $((SECONDS - ended)) s"
    require "the standby returns by itself ($what)" wait_for $RETURN_S is_settled
    if [[ $1 =~ ^round\ [0-9]+:\ overload[^,]*$ ]]; then
        check "the full service has kept its sessions ($what)" has_kept_sessions
    fi
    [ "$MODE" != site ] || site_end_round "$1" "$what"
    lab_event share-fault-end && lab_event by-hand-end server01 && lab_event by-hand-end server02
    require "no mail is lost or bounced ($what)" promise lab_nothing_lost
    check "no mail is refused for good, and no mailbox shrinks ($what)" promise judge_anew mail
    check "no two servers serve ($what)" promise judge_anew two
    check "each headline is true ($what)" judge_anew headlines
}

# ---- The servers --------------------------------------------------------------------------------------------------

allow_overload() { on "$1" 'postconf -e smtpd_client_connection_count_limit=0 smtpd_junk_command_limit=1000'; } # SERVER

install_milter() { # SERVER
    if [ "$LAB_LEVEL" != kernel ]; then
        install_debs "$1" milter >"$LAB_DIR/$1/dpkg" 2>&1 || return
    fi
    lab_write "$1" /etc/dkimkeys/mail.private 600 <"$LAB_DIR/dkim" && on "$1" '
        chown opendkim /etc/dkimkeys/mail.private; sed -i /^Socket/d /etc/opendkim.conf
        printf "%s\n" "Domain baton.test" "Selector mail" "KeyFile /etc/dkimkeys/mail.private" \
            "Socket inet:8891@127.0.0.1" >>/etc/opendkim.conf
        SYSTEMCTL_SKIP_SYSV=1 systemctl --quiet enable opendkim; systemctl restart opendkim
        postconf -e smtpd_milters=inet:127.0.0.1:8891 non_smtpd_milters=inet:127.0.0.1:8891
        systemctl restart postfix'
}

# A cold pair needs a fence that stops a server. Its hook asks this test to cut the power.
add_power_fence() {
    lab_write server03 /etc/baton/hooks/fence.d/10-off 755 <<END || return
#!/bin/bash
exec 3<>/dev/tcp/$(lab_address client)/2526 && echo "\$BATON_NODE" >&3 && read -r answer <&3 && [ "\$answer" = off ]
END
    printf '#!/bin/sh\nread -r server && %q power-off "$server" && echo off\n' "$LAB_DIR/lab" >"$LAB_DIR/switch"
    lab_exec client /usr/bin/python3 -c 'import socket, subprocess, sys
server = socket.create_server(("", 2526))
while connection := server.accept()[0]:
    with connection:
        subprocess.run(["nsenter", "--net=/proc/1/ns/net", "sh", sys.argv[1]], stdin=connection, stdout=connection)
' "$LAB_DIR/switch" </dev/null &
    on server03 "sed -i 's,</resources>,&<fence kind=\"hook\"/>,' /etc/baton/baton.xml; baton reload"
}

# A guest's console is no terminal, so there the options answer the questions.
run_wizard() { # OPTION…
    if [ "$LAB_LEVEL" != kernel ]; then
        tutorial_answer_wizard "$@"
        return
    fi
    : >"$LAB_DIR/server03/runs-batond"
    manual_allow_ssh server03 && manual_baton new mail --servers "$(lab_address server01),$(lab_address server02)" \
        --user admin --address "$LAB_FLOATING" --share $LAB_SHARE --unit postfix --with dovecot,opendkim --take-over \
        --notify ops@baton.test --mail-server "$MAIL_SERVER" "$@"
}

guard_pair() {
    openssl genrsa -out "$LAB_DIR/dkim" 2048 2>/dev/null
    tutorial_begin && lab_parallel "${LAB_NODES[*]}" allow_overload || lab_broken "can't prepare the servers"
    tutorial_make_pair
    lab_parallel "${LAB_NODES[*]}" install_milter || lab_broken "can't install the milter"
    if [ "$LAB_LEVEL" != kernel ]; then
        backends_start_database && lab_parallel "${LAB_NODES[*]}" backends_install || lab_broken "can't install the backends"
    fi
    lab_event by-hand server01 && lab_event by-hand server02 # Both servers run Postfix until the wizard stops one.
    lab_start_client
    if [ "$SERVICE_STANDBY" = cold ]; then
        require "baton new" lab_ask run_wizard --mail-policy cold --fence none
        require "the group gets a fence" add_power_fence
    else
        require "baton new" lab_ask run_wizard --mail-policy hot --fence arp
    fi
    lab_event by-hand-end server01 && lab_event by-hand-end server02
}

guard_site() {
    site_begin && lab_parallel "${LAB_NODES[*]}" allow_overload || lab_broken "can't prepare the servers"
    lab_parallel "${LAB_NODES[*]}" site_prepare_faults || lab_broken "can't prepare the faults"
    site_make_pair
    lab_start_client
    require "baton new" lab_ask tutorial_answer_wizard --share $LAB_SHARE # The wizard takes no tmpfs for a share.
}

make_share || lab_broken "can't make the share"
[ "$LAB_LEVEL" = kernel ] || lab_plug_clients
[ "$LAB_LEVEL" = kernel ] || LAB_SHARE_DEVICE=/nas
lab_machines
messages_listen
lab_parallel "${LAB_NODES[*]}" mount_share || lab_broken "can't mount the share"
if [ "$MODE" = site ]; then guard_site; else guard_pair; fi
require "the client is served" wait_for has_returned 0
require "the standby is healthy" wait_for is_settled

echo "to repeat: $0 $1 $2 $SEED"
nemesis_rounds "$SEED" "${4:-${BATON_TEST_SECONDS:-600}}"
echo "$NEMESIS_ROUNDS rounds, $(wc -l <"$EVIDENCE/acknowledged") mails accepted"
