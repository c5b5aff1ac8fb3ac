#!/bin/bash
# Tests <fence kind="ipmi"/> with ipmitool against OpenIPMI's BMC simulator.
# shellcheck disable=SC2317  # called through ok and wait_for
set -u

build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" ipmitool ipmi_sim jq
# shellcheck source=tests/live/fencing/power-lab
. "$(dirname "$0")/power-lab"
bmc=

end_bmc() {
    [ -z "$bmc" ] || kill -9 "$bmc" 2>/dev/null
    bmc=
}
trap 'end_bmc; clean_up' EXIT

# Starts the simulated BMC of server01 on a free port.
start_bmc() {
    local port
    mkdir -p "$work/bmc"
    cat >"$work/bmc/chassis" <<'SH'
#!/bin/sh
here=$(dirname "$0")
shift
[ ! -e "$here/slow" ] || sleep 2.5
case $1 in
get) [ -e "$here/off" ] && echo power:0 || echo power:1 ;;
set)
    shift
    case $1$2 in
    power0) [ -e "$here/stuck" ] || touch "$here/off" ;;
    power1) rm -f "$here/off" ;;
    esac ;;
esac
exit 0
SH
    chmod +x "$work/bmc/chassis"
    cat >"$work/bmc/commands" <<'END'
mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
mc_enable 0x20
END
    printf right-7f3a >"$work/bmc/password"
    for port in $(shuf -i 20000-29999 -n 10); do
        cat >"$work/bmc/lan.conf" <<END
name "bmc"
set_working_mc 0x20
  startlan 1
    addr 127.0.0.1 $port
    priv_limit admin
    allowed_auths_admin md5
    guid a123456789abcdefa123456789abcdef
  endlan
  chassis_control "$work/bmc/chassis 0x20"
  user 2 true "baton" "right-7f3a" admin 10 md5
END
        ipmi_sim -n -c "$work/bmc/lan.conf" -f "$work/bmc/commands" -s "$work/bmc" >"$work/bmc.log" 2>&1 &
        bmc=$!
        disown
        if wait_for_daemon $bmc power_is on "$port"; then
            ipmi_port=$port
            return 0
        fi
        end_bmc
    done
    return 1
}

power_is() { # on|off PORT
    ipmitool -I lanplus -N 1 -R 1 -H 127.0.0.1 -p "$2" -U baton -f "$work/bmc/password" chassis power status 2>/dev/null |
        grep -q "is $1"
}

# Nothing listens at the address of server02.
element() {
    echo "<fence kind=\"ipmi\" user=\"baton\" secret=\"power\" port=\"$ipmi_port\" timeout=\"$1\">"
    printf '<set node="%s" name="address" value="%s"/>' server01 127.0.0.1 server02 "${2:-127.0.0.2}"
    echo '</fence>'
}

start_bmc || fail "ipmi_sim does not start"
set_password wrong
ok "each server needs a BMC address" is_refused '<fence kind="ipmi" user="a" secret="power"/>' "of server01 is missing"
ok "two servers can't have the same BMC" is_refused "$(element 20 127.0.0.1)" "have the same management controller"
ok "the controller's own BMC is refused" is_refused "$(element 20 | sed 's/ user=/ interface="open"&/')" "lanplus or lan"
configure "$(element 20)"
ok "a wrong password is no proof" is_no_proof "Unable to establish"

set_password right-7f3a
configure "$(element 60)"
ok "preflight gets the status" preflight_reports "the power is on"
ok "... and finds a BMC that does not answer" preflight_reports "can't get the power status"
ok "the second level fences the server" is_fenced
ok "... it is off" power_is off "$ipmi_port"
ok "it is switched on again" wait_for power_is on "$ipmi_port"
ok "the password is in no log" keeps_password
check_history

# The simulator has one BMC, which the two servers reach by two names.
bmcs=(--fence ipmi --set user=baton --set "port=$ipmi_port" --set server01/address=127.0.0.1 --set server02/address=localhost)
configure ''
start_daemon batond.log
wait_for owner_is server01 || fail "server01 is not adopted"
echo wrong >"$work/wrong"
ok "baton add needs the password" add_is_refused --fence-password-file "${bmcs[@]}"
ok "... the right one" add_is_refused "Unable to establish" "${bmcs[@]}" --fence-password-file "$work/wrong"
bmcs+=(--fence-password-file "$work/bmc/password")
ok "... and an answer for each server" add_is_refused "does not work for server02" "${bmcs[@]}" --set server02/address=127.0.0.2
ok "baton add sets the fence up" add_changes true "${bmcs[@]}"
ok "... with a private password" test "$(stat -c %a "$work/files-fence.secret")" = 600
ok "... once" add_changes false "${bmcs[@]}"
ok "... and notices another password" add_is_refused "another password" "${bmcs[@]}" --fence-password-file "$work/wrong"

touch "$work/bmc/slow"
configure "$(element 20)"
ok "a BMC that needs 2.5 s for each command still fences" is_fenced
ok "... and switches the server on again" wait_for test ! -e "$work/bmc/off"
rm "$work/bmc/slow"

touch "$work/bmc/stuck"
configure "$(element 20)"
ok "an accepted power-off command is no proof" is_no_proof "the power is on"
configure "$(element 20)"
ok "a server that is already off counts as fenced" is_found_off touch "$work/bmc/off"
end_bmc
configure "$(element 20)"
ok "an unreachable BMC is no proof" is_no_proof "not proven off"
echo "$passed passed, 0 failed"
