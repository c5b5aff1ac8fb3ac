#!/bin/bash
# A dry run shows commands, hooks, on_gain and on_loss in the order of the real move, also with a veto.
# shellcheck disable=SC2317  # called by check
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
LAB_NO_HARM=
lab_enter systemd "$@"
lab_up records

# Each program notes its time and name. The unit's stop and start take longer than the hooks that run beside them.
for host in server01 server02; do
    echo "echo \$(date +%s%N) $host \$1 >>/run/order" | lab_write $host /opt/note
    extend_unit $host 'ExecStartPre=sleep 2' 'ExecStartPre=sh /opt/note start' 'ExecStopPost=sleep 2' 'ExecStopPost=sh /opt/note stop'
done
for hook in before-move.d/{10-first,20-second} {failover,failback,completed,cancelled,move-end}.d/10-note; do
    install -D -m 755 /dev/stdin "$LAB_DIR/controller/hooks/$hook" <<END
#!/bin/sh
echo \$(date +%s%N) hook $hook >>$LAB_DIR/order
! grep -qsx $hook $LAB_DIR/failing
END
done
lab_guard fence=hook 'on_gain=sh /opt/note gain' 'on_loss=sh /opt/note loss'
require "both nodes are well" settles_on server01
require "the adoption has run on_gain" wait_for on server01 'grep gain /run/order'

predict() { # ARGUMENT…
    : >"$LAB_DIR/order"
    lab_each on ': >/run/order'
    lab_baton "$@" --json | jq -r '.story[] | "\(.node) \(.text)"' |
        sed -nE 's,^null (hook [^ ]+).*,\1,p; s,[$] (systemctl|sh /opt/note) ([a-z]+).*,\2,p' >"$LAB_DIR/predicted"
    grep -q before-move "$LAB_DIR/predicted"
}

# on_gain runs beside the last hooks, so each is compared without the other.
is_as_predicted() {
    local beside
    lab_each on 'cat /run/order' | sort -n - "$LAB_DIR/order" | cut -d' ' -f2- >"$LAB_DIR/real"
    [ -s "$LAB_DIR/real" ] || unseen "no hook has run" || return
    for beside in gain 'completed|move-end'; do
        diff <(grep -vE "$beside" "$LAB_DIR/predicted") <(grep -vE "$beside" "$LAB_DIR/real") || return
    done
}

for move in failover:server02 failback:server01; do
    require "a ${move%:*} is predicted" predict "${move%:*}" --dry-run
    require "... and succeeds" lab_baton "${move%:*}" --wait
    check "... in the order: $(paste -sd, "$LAB_DIR/predicted")" wait_for is_as_predicted
    require "${move#*:} serves" settles_on "${move#*:}"
done

echo before-move.d/10-first >"$LAB_DIR/failing"
require "a veto is predicted" predict simulate fail_hook before-move.d/10-first failover
check "... and prevents the move" not lab_baton failover --wait
check "... in the order: $(paste -sd, "$LAB_DIR/predicted")" wait_for is_as_predicted
