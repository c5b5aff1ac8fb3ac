#!/bin/bash
# Upgrades the Debian packages of version 3.3 under a running service, which must not be interrupted. The packages refuse
# to replace an older version.
# shellcheck disable=SC2016  # scripts for the servers' shells
VERSION=3.3 RELEASE=3d2be7f3eedae8fa4581f018c1c476773ef88849
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces git
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"

# That release is built as its users did: with Debian's compiler and CMake, which its tools/package installs.
build_release() ( # DIRECTORY
    mkdir -p "$1" && exec 9<"$1" && flock 9 && [ ! -e "$1/done" ] || return 0
    tree=$(mktemp -d "${TMPDIR:-/tmp}/baton-release.XXXXXX") && trap 'rm -rf "$tree"' EXIT &&
        git -C "$LAB_ROOT" archive $RELEASE | tar -C "$tree" -xf - &&
        PATH=/usr/sbin:/usr/bin "$tree/tools/package" --out "$1" && touch "$1/done"
)
if [ -z "${LAB_DIR:-}" ]; then
    git -C "$LAB_ROOT" cat-file -e $RELEASE 2>/dev/null || { echo "skipped: version $VERSION is not in git's history" && exit 77; }
    "$LAB_HERE/debian" "$1" && build_release "$(realpath "$1")/lab/packages-$VERSION" || exit 1
fi
lab_enter systemd "$@"
LAB_SERVERS=(server01 server02 server03)
lab_up records

install_packages() { # SERVER DIRECTORY
    tar -C "$LAB_BUILD/lab" -cf - "$2" | lab_on "$1" tar -C /opt -xf - &&
        lab_on "$1" sh -c 'dpkg -i /opt/$0/baton_*.deb /opt/$0/batond_*.deb' "$2"
}

# write_policy SERVER LINE: writes a small policy after that line.
write_policy() {
    printf '%s\n' "$2" 'local address, systemd = require "address", require "systemd"' \
        'return policy { resources = { address.floating(), systemd.unit { "records.service", port = 7000 } } }' |
        lab_write "$1" /etc/baton/own.lua
}
lab_install_baton() { install_packages "$1" "packages-$VERSION" >/dev/null && write_policy "$1" ''; }

print_group() { # LOGIN NODE…
    local host
    echo "<group name=\"mail\"><resources><address ip=\"$LAB_FLOATING/24\" interface=\"$LAB_INTERFACE\"/></resources>"
    echo "<share path=\"$LAB_SHARE\"/><policy file=\"own.lua\"/>"
    for host in "${@:2}"; do echo "<node name=\"$host\" address=\"$(lab_address "$host")\">$1</node>"; done
    echo "</group>"
}

print_program() { lab_on "$1" sh -c 'readlink /proc/$(systemctl show --value -p MainPID batond)/exe'; }
runs_old_program() { print_program "$1" | grep '(deleted)$'; }
runs_new_program() { print_program "$1" | grep '/batond$'; }

# Prints a value that changes with any move, restart or outage of the service.
fingerprint() { echo "$(lab_on "$active" systemctl show -p InvocationID records) $(grep -c " down$" "$LAB_DIR/evidence/presence")"; }
is_untouched() { wait_for lab_all_well "$active" && diff <(echo "$before") <(fingerprint); }
move_to() { lab_baton failover --to "$1" --wait && wait_for lab_all_well "$1" && active=$1 && before=$(fingerprint); }

upgrade() { # SERVER
    check "the packages of $1 are upgraded" install_packages "$1" packages
    check "... the new batond runs" wait_for runs_new_program "$1"
    : >"$LAB_DIR/$1/runs-batond" # The lab judges the status of the new version only.
    check "... the service was not interrupted" is_untouched
}

upgrade_with_bad_policy() { # SERVER
    write_policy "$1" 'require("remote").no_such_function()'
    check "$1 is upgraded with a policy that the new version rejects" install_packages "$1" packages
    check "... the installation names the mistake" output_has "remote has no 'no_such_function'"
    check "... the old batond keeps running" runs_old_program "$1"
    check "... the service was not interrupted" is_untouched
    write_policy "$1" ''
}

# install_empty_packages SERVER VERSION
install_empty_packages() {
    lab_on "$1" sh -ec 'for name in baton batond; do
        mkdir -p /opt/$name/DEBIAN
        printf "Package: $name\nVersion: $0\nArchitecture: all\nMaintainer: none\nDescription: empty\n" >/opt/$name/DEBIAN/control
        dpkg-deb --build /opt/$name && dpkg -i /opt/$name.deb
    done' "$2"
}

require "an older version is installed" install_empty_packages server03 3.2.0
check "it is not upgraded" not install_packages server03 packages
check "... the installation names the way" output_has "Upgrade to 3.3 first"
check "... both packages are untouched" diff <(printf 'ii 3.2.0\nii 3.2.0\n') \
    <(lab_on server03 dpkg-query -W -f '${db:Status-Abbrev}${Version}\n' baton batond)

active=server01
LAB_AT=server03
lab_install_baton server03 && lab_serve_on server01 >/dev/null &&
    lab_write server03 /var/lib/baton/.ssh/id_ed25519 600 <"$LAB_DIR/controller/id" &&
    lab_write server03 /var/lib/baton/.ssh/known_hosts <"$LAB_DIR/controller/known_hosts" &&
    lab_on server03 chown -R baton: /var/lib/baton || lab_broken "can't install version $VERSION"
printf '#!/bin/sh\necho "$BATON_NEW_NODE" >/var/lib/baton-hooks/moved\n' |
    lab_write server03 /etc/baton/hooks/completed.d/10-own 755
echo "<baton>$(print_group '<ssh user="root"/>' server01 server02)</baton>" | lab_write server03 /etc/baton/baton.xml
require "version $VERSION starts" lab_on server03 systemctl start batond
require "... and adopts the service" wait_for lab_all_well server01
require "... and starts it on server02" move_to server02
require "... and bars server01" wait_for lab_on server01 sh -c 'systemctl show -p DropInPaths records | grep baton'
upgrade_with_bad_policy server03
# The standby is asked to start the service throughout the upgrade, also after a reload of its unit files.
lab_on server01 systemd-run --quiet --unit intruder timeout 300 sh -c \
    'while sleep 0.2; do systemctl daemon-reload; systemctl start records; done'
upgrade server03
lab_on server01 systemctl stop intruder
check "the standby can't start the service" lab_on server01 sh -c 'systemctl start records; ! systemctl is-active records'
check "the owner has the permit" lab_on server02 sh -c 'find /run/baton-permit -type f | grep .'
check "the service was still not interrupted" is_untouched
check "the new version moves what the old one has started" move_to server01
check "the own hook still runs" wait_for lab_on server03 grep -x server01 /var/lib/baton-hooks/moved
printf '[Service]\nExecStartPre=/bin/false\n' | lab_write server01 /etc/systemd/system/records.service.d/broken.conf
lab_on server01 sh -c 'systemctl daemon-reload; systemctl kill -s KILL records'
check "a service that breaks fails over" wait_for eval 'lab_is_active server02 && lab_served_by server02'
