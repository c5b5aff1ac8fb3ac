#!/bin/bash
# A fenced server is switched on again and becomes a standby, unless its service would start at boot.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
# The test boots the server itself, because a server booted by the agent would die with the agent's process group.
cat >"$LAB_DIR/agent" <<END
#!/bin/sh
eval "\$(cat)"
case \$action in
metadata) echo '<resource-agent name="switch"><actions><action name="reboot"/></actions></resource-agent>' ;;
off) "$LAB_DIR/lab" power-off "\$plug" ;;
on) touch "$LAB_DIR/\$plug.wanted" ;;
status) ! "$LAB_DIR/lab" is-off "\$plug" || { echo "Status: OFF"; exit 2; } ;;
esac
END
chmod 755 "$LAB_DIR/agent"
LAB_GROUP_XML="<fence kind=\"agent\" agent=\"$LAB_DIR/agent\">
    $(printf '<set node="%s" name="plug" value="%s"/>' server0{1,1,2,2})</fence>"
status_has() { lab_baton status --json | grep -F "$1"; }
lab_on server01 systemctl --quiet enable records
# With a read-only /etc and /usr/local, server02 gets no permanent drop-in.
lab_on server02 sh -ec 'systemctl --quiet enable records; mount --bind -o ro /etc/systemd/system /etc/systemd/system
    mount --bind -o ro /usr/local /usr/local'
lab_guard "${LAB_QUICK[@]}"
require "Baton knows what starts at boot" wait_for not status_has "not known yet whether a resource starts"
require "... and that its drop-in holds the unit on server01" wait_for status_has "nothing starts at boot"

lab_cut server01
require "server02 takes over" wait_for lab_is_active server02
check "server01 was switched off" lab_is_off server01
require "server01 is switched on again" wait_for test -e "$LAB_DIR/server01.wanted"
lab_reconnect
lab_boot server01
require "... and is a standby" wait_for lab_all_well server02

require "Baton notices the enabled unit" wait_for status_has "records.service starts at boot"
lab_cut server02
require "server01 takes over" wait_for lab_is_active server01
check "status says why server02 stays off" wait_for status_has "it stays off: records.service would start at boot"
check "server02 stays off" test ! -e "$LAB_DIR/server02.wanted"
