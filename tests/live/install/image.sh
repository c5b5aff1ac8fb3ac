#!/bin/bash
# Builds the container image and follows baton-container(7) with it. No container engine runs here: a function stands in
# for podman, and runs the image's root file system in namespaces, with the image's user, entry point and command.
# shellcheck disable=SC2016  # scripts for other shells
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
[ -n "${LAB_DIR:-}" ] || "$(dirname "$0")/../../../tools/package" image --out "$1/lab/image" || exit 1
lab_enter systemd "$@"
lab_up records
lab_load manual

image=$LAB_DIR/image root=$LAB_DIR/image/root
blob() { echo "$image/blobs/$(jq -r "$1" "$2" | tr : /)"; } # FILTER FILE
unpack() {
    local manifest layer
    mkdir -p "$root" && tar -C "$image" -xf "$LAB_BUILD"/lab/image/baton-*.oci.tar || return
    manifest=$(blob '.manifests[0].digest' "$image/index.json")
    image_config=$(blob .config.digest "$manifest")
    for layer in $(jq -r '.layers[].digest' "$manifest"); do tar -C "$root" --numeric-owner -xf "$image/blobs/${layer/://}" || return; done
}

in_image() { # [COMMAND…]
    local command=("$@") entry
    [ $# -gt 0 ] || mapfile -t command < <(jq -r '.config.Cmd[]' "$image_config")
    mapfile -t entry < <(jq -r '.config.Entrypoint[]' "$image_config")
    lab_on controller unshare --mount --pid --fork --kill-child sh -ec 'mount --rbind /dev "$0/dev"; mount -t proc proc "$0/proc"
        user=$1; shift; exec env -i PATH=/usr/sbin:/usr/bin chroot --userspec="$user:$user" "$0" "$@"' \
        "$root" "$(jq -r .config.User "$image_config")" "${entry[@]}" "${command[@]}"
}

# shellcheck disable=SC2317  # called by the page's commands
podman() {
    local words=" $* "
    while [ "$1" != baton ] || [ "${2:-}" = --restart ]; do shift; done
    shift
    case $words in
    *" ssh-copy-id "*) # it would ask for root's password
        in_image sh -c 'command -v ssh-copy-id && ssh-keyscan "$0" >>/var/lib/baton/.ssh/known_hosts' "${2#*@}" &&
            lab_on "server0${2: -1}" sh -c 'mkdir -p ~/.ssh && cat >>~/.ssh/authorized_keys' <"$root/var/lib/baton/.ssh/id_ed25519.pub"
        ;;
    *" -d "*) in_image >>"$LAB_DIR/controller/batond.log" 2>&1 </dev/null & ;;
    *" exec "*) wait_for in_image "$@" ;;
    *) in_image "$@" ;;
    esac
}
is_active() { in_image baton status --json | jq -e --arg node "$1" '.groups[0] | .active_node == $node and .serves == "yes" and .move == null'; }
can_move() { in_image baton status --json | jq -e '.groups[0].nodes | all(.healthy == "yes")'; }

require "the image unpacks" unpack
check "its name is the one that the page runs" grep -q '"baton:latest"' "$image/index.json"
check "it has no compiler and no systemd" test -d "$root/usr/bin" -a ! -e "$root/usr/bin/gcc" -a ! -e "$root/usr/bin/systemctl"
cat >"$root/etc/baton/baton.xml" <<END
<baton><group name="records">
  <resources><address ip="$LAB_FLOATING/24" interface="$LAB_INTERFACE"/><unit name="records.service" port="$SERVICE_PORT"/></resources>
  <share path="$LAB_SHARE"/>
  <node name="server01" address="$(lab_address server01)"><ssh user="root"/></node>
  <node name="server02" address="$(lab_address server02)"><ssh user="root"/></node>
</group></baton>
END
require "the page's commands work" eval "set -e; $(manual_example baton-container.7 guide run); set +e"
require "the service runs on server01" wait_for is_active server01
wait_for can_move >/dev/null
check "a planned move" in_image baton failover --wait
check "... reaches server02" wait_for lab_served_by server02
check "batond does not run as root" grep -q "runs as baton" "$LAB_DIR/controller/batond.log"
