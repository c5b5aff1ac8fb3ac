#!/bin/bash
# `baton new` offers self-fencing for servers with their own kernel and an NFS share, and the result works as described.
# new.sh covers the servers for which self-fencing is refused.
# shellcheck disable=SC2016,SC2317  # scripts for the servers; functions for the lab
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
LAB_GROUP=records
lab_up records
dir=$LAB_DIR/controller
keys=$(for host in "${LAB_SERVERS[@]}"; do ssh-keygen -lf "$LAB_DIR/$host/ssh_host_ed25519_key.pub"; done | cut -d' ' -f2 | paste -sd,)
flags=(--config "$dir/baton.xml" --servers "$(lab_address server01),$(lab_address server02)" --host-keys "$keys"
    --user "$LAB_LOGIN" --unit records --port "$SERVICE_PORT" --address "$LAB_FLOATING" --share "$LAB_SHARE" --take-over)
fence='<fence kind="self"/>'

# The controller host has no systemd to start batond, so start batond here, with another group.
lab_configure_groups <<END && LAB_GROUP=other lab_start_batond || lab_broken "can't begin"
<group name="other">
  <resources><commands name="other" start="touch $dir/other" stop="rm -f $dir/other" status="test -e $dir/other || exit 3"/></resources>
  <node name="controller" address="$(lab_address controller)"><local/></node>
</group>
END
export SSH_AUTH_SOCK=$LAB_DIR/agent.sock
ssh-agent -a "$SSH_AUTH_SOCK" >/dev/null && ssh-add -q "$dir/id" || lab_broken "can't start ssh-agent"

plans() { lab_baton new "${flags[@]}" --dry-run "$@" </dev/null >"$LAB_DIR/said" 2>&1 || { cat "$LAB_DIR/said" && false; }; }
printed() { has_text "$1" "$LAB_DIR/said"; }
answers() { # ANSWER: typed at the self-fencing prompt
    expect -f - -- "$1" "$LAB_DIR/lab" baton new records "${flags[@]}" --notify none --dry-run >"$LAB_DIR/said" 2>&1 <<'END'
set timeout 200
spawn -noecho {*}[lrange $argv 1 end]
expect -exact "Which power fence" { send "\r" } default { exit 97 }
expect -exact "Turn self-fencing on (y or n)? " { send -- "[lindex $argv 0]\r" } default { exit 99 }
expect eof {} timeout { exit 98 }
exit [lindex [wait] 3]
END
}

is_refused() { ! plans --fence self --yes && printed "Who can change the lease"; }
on_files() { # SCRIPT
    lab_on files sh -ec "cd /srv/export; $1; exportfs -ra; exportfs -f" </dev/null &&
        lab_each lab_on sh -c 'ls -la "$0"; echo 2 >/proc/sys/vm/drop_caches; stat --cached=never "$0"' "$LAB_SHARE" </dev/null >/dev/null
}
on_files 'sed -i s/no_root_squash/root_squash/ /etc/exports; install -d -o daemon data'
check "root_squash is refused, because the service's user could change the lease" is_refused
on_files 'install -d -o daemon .baton-fence'
check "... also if an account owns its directory" is_refused
on_files 'chown 60999:60999 .baton-fence'
check "... but not with the directory that the manual describes" plans --fence self --yes
on_files 'sed -i s/root_squash/no_root_squash/ /etc/exports; rm -r data .baton-fence; chown daemon .'
check "a share whose top belongs to an account is refused" is_refused
on_files 'chown root .'

lab_serve_on server01 || lab_broken "the service does not start"
check "a plan with --yes" plans --yes
check "... offers it, with its drawback" printed "The drawback: the active server resets itself"
check "... recommends the hypervisor's fence" printed "server01 is a virtual machine (uml)"
check "... and does not turn it on" not printed "$fence"
check "Enter, and then n" answers $'\rn'
check "... is asked twice" test "$(grep -c 'Turn self-fencing on' "$LAB_DIR/said")" = 2
check "... with a recommendation" printed "Recommended: turn it on"
check "... and does not turn it on" not printed "$fence"
check "y" answers y
check "... does" printed "$fence"
check "a local directory is refused" not plans --share /opt --fence self
check "... and it says why" printed "not on a mount of NFS or SMB"
check "nothing was written to the share so far" not lab_on_share test -e .baton-fence

require "--fence self" lab_baton new "${flags[@]}" --fence self --no-observe --yes </dev/null
check "... says that it is armed" output_has "Self-fencing is armed"
check "... and the watcher has a grant" lab_on server01 test -e /run/baton-watcher/records/grant </dev/null
lab_power_off server01
check "... server02 replaces a dead server automatically" wait_for lab_is_active server02
