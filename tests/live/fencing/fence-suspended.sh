#!/bin/bash
# Tests that a suspended machine is not off. Baton's script runs the real agents for vSphere, Proxmox VE and EC2 against
# the mocks in hypervisors.py, in a network namespace that has only loopback. fence-agent.sh has libvirt.
# shellcheck disable=SC2317  # called through ok and wait_for
set -u
build=$(cd "$1" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces fence_vmware_rest fence_vmware_soap fence_pve fence_aws openssl jq
[ "${2:-}" = inside ] || exec unshare --net --mount "$0" "$build" inside
ip link set lo up || exit 2
unset http_proxy https_proxy no_proxy HTTP_PROXY HTTPS_PROXY NO_PROXY
# shellcheck source=tests/live/fencing/power-lab
. "$(dirname "$0")/power-lab"
script=$(cd "$here/../../../lua/scripts/fence" && cat virsh.sh hypervisor_api.sh aws.sh agent.sh)
# shellcheck disable=SC2016  # The password must arrive as it is.
password='s3 <&'\''$(cr)*'

openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout - 2>/dev/null \
    >"$work/tls.pem"
python3 "$here/../fencing/hypervisors.py" "$work" >"$work/mock.out" 2>&1 &
mock=$!
trap 'kill $mock; clean_up' EXIT
wait_for grep -qs listening "$work/mock.out" || fail "the mock does not start: $(cat "$work/mock.out")"

machine() { # STATE [FAULT]
    echo "$1" >"$work/power"
    echo "${2:-}" >"$work/fault"
    echo 0 >"$work/sessions"
}
machine_is() { [ "$(cat "$work/power")" = "$1" ]; }

# exits CODE ACTION [TEXT]: runs the script for $agent with $parameters. It must end with this code, and print the text.
exits() {
    local said code
    said=$(printf '%s\n' "${parameters[@]}" |
        BATON_FENCE_SECRET=$password sh -c "$script" sh "$agent" "$2" "$secret_parameter" 30 2>&1)
    code=$?
    echo "$agent $2: exit code $code: $said"
    [[ $code == "$1" && $said == *"${3:-}"* ]]
}

# hypervisor AGENT PARAMETER…
hypervisor() {
    agent=$1 parameters=("${@:2}") secret_parameter=password
    machine on
    ok "$agent: a running machine passes the check" exits 0 check
    ok "$agent: ... and is switched off" exits 0 off
    ok "$agent: it is proven off" exits 3 status
    ok "$agent: a second power-off does nothing" exits 3 off
    machine suspended
    ok "$agent: a suspended machine is not off" exits 0 status
    ok "$agent: ... and the status leaves it alone" machine_is suspended
    ok "$agent: it is switched off" exits 0 off
    ok "$agent: ... and can't resume" machine_is off
    ok "$agent: no session stays open" grep -x 0 "$work/sessions"
    machine suspended denied
    ok "$agent: a refused power-off fails" exits 1 off "may be suspended"
    machine off cut-off
    ok "$agent: an answer that is cut off is no proof" exits 1 status "may be suspended"
}

vsphere() {
    local login=(ip=127.0.0.1 ipport=8080 username=baton power_wait=0 shell_timeout=30) plug
    hypervisor fence_vmware_rest "${login[@]}" "plug=vm 1"
    machine on namesake
    ok "the state of another machine with the same name is no proof" exits 1 status "2 machines match"

    printf '#!/bin/sh\nexec fence_vmware_rest\n' >"$work/wrapper"
    chmod +x "$work/wrapper"
    ln -s "$(command -v fence_vmware_rest)" "$work/link"
    machine suspended
    for agent in "$work/wrapper" "$work/link"; do
        ok "$agent: an agent is recognized under another name" exits 0 status
    done
    set_password "$password"
    parameters=(ipaddr=127.0.0.1 ipport=8006 login=baton ssl-insecure=1 'port="vm 1"' "passwd_script=cat $work/password")
    secret_parameter='' ok "... and so are the old names of parameters" exits 0 status

    hypervisor fence_vmware_soap "${login[@]}" "plug=vm 1"
    machine suspended stuck
    ok "an accepted power-off is no proof" exits 1 off "still suspended"
    machine off disconnected
    ok "nor is the last known state of a disconnected host" exits 1 status "out of date"
    for plug in 421d9f1c-0c5a-4a6e-9d3b-5f0e6c1b7a01 "/centre/vm/vm 1"; do
        machine suspended
        parameters=("${login[@]}" "plug=$plug")
        ok "the machine is found as $plug" exits 0 off
    done
}

proxmox() {
    local login=(ip=127.0.0.1 plug=101 shell_timeout=30)
    hypervisor fence_pve "${login[@]}" ssl_insecure=1 pve_node_auto=1
    machine off migrating
    ok "a machine that is being migrated is not off" exits 1 status "may run on another node"
    machine on
    parameters=("${login[@]}" pve_node=pve1)
    ok "an unknown certificate gets no password" exits 1 check CERTIFICATE_VERIFY_FAILED
    SSL_CERT_FILE=$work/tls.pem ok "a known one does" exits 0 check
}

firmware() { # VENDOR TAG
    echo "$1" >/sys/class/dmi/id/sys_vendor
    echo "$2" >/sys/class/dmi/id/board_asset_tag
}

aws() {
    cat >"$work/fence_aws" <<END
#!/usr/bin/python3
import boto3, functools, os, runpy
os.environ.update(http_proxy="http://127.0.0.1:8080", no_proxy="127.0.0.1", AWS_EC2_METADATA_DISABLED="true")
boto3.resource = functools.partial(boto3.resource, endpoint_url="http://127.0.0.1:8080/ec2")
runpy.run_path("$(command -v fence_aws)", run_name="__main__")
END
    chmod +x "$work/fence_aws"
    agent=$work/fence_aws parameters=(region=eu-west-1 access_key=key plug=i-1 power_timeout=1) secret_parameter=secret_key
    machine off
    ok "a stopped instance is off" exits 3 status
    machine off hibernation
    ok "... also if it could have hibernated" exits 3 status
    machine suspended hibernation
    ok "a hibernated instance is not off" exits 1 status "may be hibernated"
    ok "... nor is it switched off" exits 1 off "may be hibernated"

    mount -t tmpfs firmware /sys/class || fail "can't imitate the firmware"
    mkdir -p /sys/class/dmi/id
    machine on
    firmware QEMU ''
    if echo action=metadata | "$agent" | grep -q skip_race_check; then
        ok "a new fence_aws passes the check outside EC2" exits 0 check
        ok "... and stops an instance" exits 0 off
        return
    fi
    ok "an old fence_aws stops nothing outside EC2" exits 1 off "Timed out waiting to power OFF"
    set_password "$password"
    configure "<fence kind=\"agent\" agent=\"$agent\" secret=\"power\" secret-parameter=\"secret_key\">
        <set name=\"region\" value=\"eu-west-1\"/><set name=\"access_key\" value=\"key\"/>
        <set node=\"server01\" name=\"plug\" value=\"i-1\"/><set node=\"server02\" name=\"plug\" value=\"i-c\"/></fence>"
    machine on
    ok "... and preflight says so" preflight_reports "stops nothing unless it runs on EC2"
    firmware "Amazon EC2" i-f
    ok "... also of a controller in another region" exits 1 check "account and region"
    firmware "Amazon EC2" i-c
    touch "$work/on-ec2"
    ok "on EC2 it passes the check" exits 0 check
    ok "... and stops an instance" exits 0 off
}

# Agents whose hypervisor Baton can't ask, as scripts that always say "off".
others() {
    local name
    parameters=(plug=1) secret_parameter=
    cat >"$work/always-off" <<'END'
#!/bin/sh
case $(cat) in
*action=status) echo "Status: OFF" && exit 2 ;;
*action=off) [ "${0##*/}" = fence_xvm ] || echo "Success: Already OFF" ;;
esac
END
    for name in vbox vmware vmware_vcloud azure_arm lpar ibmz skalar nutanix_ahv ovm amt cisco_ucs sbd xvm zvmip \
        crosslink heuristics_ping compute ipmilan; do
        install "$work/always-off" "$work/fence_$name"
        agent=$work/fence_$name
        [ $name != ipmilan ] || break
        ok "the off of fence_$name is no proof" exits 1 status
        ok "... nor is its power-off that does nothing" exits 1 off
    done
    agent=$work/fence_vbox ok "the check says what such an agent proves" exits 0 check "needs baton confirm-stopped"
    ok "the off of any other agent is proof" exits 3 status
    ok "... and its power-off says that it has done nothing" exits 3 off
}

for part in vsphere proxmox others aws; do
    $part
done
echo "$passed passed, 0 failed"
