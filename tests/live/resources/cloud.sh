#!/bin/bash
# Tests a cloud address as a resource, with the agent awsvip and with custom commands. The cloud is a file on the share,
# behind stand-ins for the AWS CLI and curl. The three calls behave as in the EC2 API Reference.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" /usr/lib/ocf/resource.d/heartbeat/awsvip
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
owner=$LAB_SHARE/cloud
install_cloud() { # SERVER
    printf '#!/bin/sh\necho %s\n' "$1" | lab_write "$1" /usr/local/bin/curl 755 && lab_write "$1" /usr/local/bin/aws 755 <<END
#!/bin/sh
sleep 0.5
case "\$*" in
*' assign-private-ip-addresses '*) echo $1 >$owner ;;
*' unassign-private-ip-addresses '*) grep -qx $1 $owner && : >$owner ;;
*' describe-instances '*) ! grep -qsx $1 $owner || echo $LAB_FLOATING ;;
esac
END
}
lab_each install_cloud || exit 2
is_on() { wait_for lab_is_active "$1" && grep -x "$1" "$LAB_DIR/share/cloud"; }

try() { # TITLE XML_ELEMENT
    lab_configure_elements every=1 settle=1 failback=false fence=hook <<END
<resources>$2<address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE"/><unit name="records" port="$SERVICE_PORT"/></resources>
END
    check "$1: preflight passes" lab_preflight_passes
    require "batond starts" lab_start_batond
    require "the cloud gives the address to server01" is_on server01
    wait_for lab_all_well server01
    require "a planned move" lab_baton failover --wait
    check "... moves the cloud address" is_on server02
    wait_for lab_all_well server02 && lab_power_off server02
    check "a failover from a dead server moves the cloud address" is_on server01
    lab_boot server02
    check "... which comes back as a standby" wait_for lab_all_well server01
    lab_stop_batond && rm -r "$LAB_DIR/controller/state" && lab_each lab_on rm -r /var/lib/baton-fencing-tokens
}

try awsvip "<ocf name=\"cloud\" agent=\"awsvip\"><set name=\"secondary_private_ip\" value=\"$LAB_FLOATING\"/>
    <set name=\"awscli\" value=\"/usr/local/bin/aws\"/><set name=\"api_delay\" value=\"0\"/></ocf>"
status="aws ec2 describe-instances . | grep -q ."
try "own commands" "<commands name=\"cloud\" start=\"aws ec2 assign-private-ip-addresses .\"
    stop=\"! $status || aws ec2 unassign-private-ip-addresses .\" status=\"$status || exit 3\"/>"
