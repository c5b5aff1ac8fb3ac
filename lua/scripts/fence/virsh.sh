# shellcheck shell=sh disable=SC2154  # agent.sh sets the variables
# Confirms the "off" of fence_virsh, which says that of a saved, sleeping or migrated machine, and of any output that it
# does not recognize. Precedes agent.sh.

# Runs the given commands of virsh on the machine, and sets $state to one of:
#
#   on, managed-save, saved   the machine runs here, or can resume
#   migrating                 it is paused here, and another host may have resumed it
#   off                       it has ended on this host
#   unexplained               it does not run here, and may have left: libvirt forgets the reason when it restarts
#
# The agent's action list types "SUDO_PATH virsh list --all" into a shell on the host, and prints the second column of
# the resulting table. A SUDO_PATH that ends with "#" therefore runs other commands with the fence's own login.
run_virsh() {
    domain=$(get_parameter 'plug|port' | sed "s/'/'\\\\''/g")
    sudo=''
    if [ -n "$(get_parameter 'use[-_]sudo|sudo')" ]; then
        sudo=$(get_parameter 'sudo[-_]path')
        sudo=${sudo:-/usr/bin/sudo}
    fi
    commands=''
    for command in "$@" 'domstate --reason' dominfo; do
        commands="$commands LC_ALL=C $sudo virsh $command --domain '$domain';"
    done
    run_agent list use_sudo=1 separator=, "shell_timeout=$seconds" \
        "sudo_path=echo; echo Id Name State; {$commands } 2>&1 | tr ' ' _ | sed 's/.*/- & -/' #"
    [ "$code" = 0 ] || fail "$last"
    output=$(printf '%s\n' "$output" | sed -n 's/,$//p' | tr -s _ ' ')
    said=$(printf '%s\n' "$output" | grep -E -m 1 '^(error|sudo|bash|State): ')
    if ! has_printed '^State: '; then
        fail "virsh dominfo gives no state; check that the fence's user can run it on the host (${said:-no error message})"
    elif has_printed -Ex 'paused \((migrating|post-copy.*)\)'; then
        state=migrating
    elif ! has_printed -x 'State: shut off'; then
        state=on
    elif has_printed -x 'Managed save: yes'; then
        state=managed-save
    elif ! has_printed -x 'Managed save: no' || ! has_printed -x 'shut off (.*)'; then
        fail "virsh does not tell whether the machine is saved ($said)"
    elif has_printed -x 'shut off (saved)'; then
        state=saved
    elif has_printed -Ex 'shut off \((shutdown|destroyed|crashed|daemon|from snapshot)\)'; then
        state=off
    else
        state=unexplained
    fi
}

fail_if_elsewhere() {
    case $state in
    migrating | unexplained)
        reason=$(printf '%s\n' "$output" | grep -E -m 1 '^(shut off|paused) \(')
        fail "the host says \"$reason\", so the machine may run on another host"
        ;;
    esac
}

# A destroy at the end of a migration would end only the old copy, and leave the reason "destroyed".
refuse_migration() {
    run_virsh
    fail_if_elsewhere
}

confirm_by_virsh() {
    run_virsh
    [ "$1" = check ] || fail_if_elsewhere
    case "$1 $state" in
    'check '* | 'status on' | 'status managed-save') return 0 ;;
    *' off') return 3 ;;
    *' saved') fail "the machine was saved to a file, and \"virsh restore\" may resume it" ;;
    'off on')
        run_virsh destroy
        [ "$state" != off ] || return 0
        ;;
    'off managed-save')
        run_virsh managedsave-remove
        case $state in
        off | saved | unexplained) return 0 ;; # libvirt keeps the old reason after the image is removed.
        esac
        ;;
    esac
    fail "the machine can resume, and virsh has not switched it off ($said)"
}
