#!/bin/bash
# Installs Baton from a clone on a minimal Debian, deletes the clone, and lets `baton new` guard a service, which then
# fails over.
#
#   from-source.sh BUILD SUITE readme    with the README's line after tools/package
#   from-source.sh BUILD SUITE cmake     with `cmake --install`, as baton-upgrade(7) describes it
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces git
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
[ -n "${LAB_DIR:-}" ] || "$LAB_HERE/debian-source" "$1" "$2" || exit 1
lab_enter systemd "$@"
lab_load manual
LAB_IMAGE=$LAB_BUILD/lab/source-$2 LAB_GROUP=records
lab_up records

on() { lab_on server03 env DEBIAN_FRONTEND=noninteractive bash -ec "$1" </dev/null; }

if [ "$3" = cmake ]; then
    commands="umask 077; PATH=/usr/src/toolchain/bin:\$PATH; $(manual_example baton-upgrade.7 guide source | grep '^cmake --install')"
else
    release=debian$(cut -d . -f 1 "$LAB_IMAGE/etc/debian_version")
    commands=$(sed -n 's/^# .* or run: tools.package && //p' "$LAB_ROOT/README.md" &&
        sed -n "/^sha256sum /s/debian12/$release/gp" "$LAB_ROOT/README.md")
    echo 'APT::Get::Assume-Yes "true";' | lab_write server03 /etc/apt/apt.conf.d/yes
fi
require "Baton is installed" on "cd /usr/src/baton; $commands"
check "the installation names the next step" output_has "baton new"
require "the clone and the toolchain are deleted" on 'rm -r /usr/src/baton /usr/src/toolchain'
require "its administrator can log in to the servers" manual_allow_ssh server03
require "the service runs without Baton" lab_serve_on server01

require "baton new guards it" lab_ask manual_baton new $LAB_GROUP --unit records --user admin --fence none --take-over \
    --servers "$(lab_address server01),$(lab_address server02)" --address "$LAB_FLOATING" --share "$LAB_SHARE"
: >"$LAB_DIR/server03/runs-batond"
require "server01 is active, and server02 a standby" wait_for lab_all_well server01
# shellcheck disable=SC2016  # for the server's shell
check "batond runs as the user baton, and starts at boot" on '
    [ "$(stat -c %U "/proc/$(systemctl show --value -p MainPID batond)")" = baton ] && systemctl is-enabled batond'

# shellcheck disable=SC2016  # likewise
require "a supplied hook is linked" on 'cd /etc/baton/hooks; mkdir paused.d
    ln -s "$(ls -d /usr/share/baton /usr/local/share/baton 2>/dev/null)/hooks/lib/run-program" paused.d/10-run
    printf "#!/bin/sh\nid -un >/var/lib/baton-hooks/ran\n" | install /dev/stdin paused.d/20-own'
check "batond accepts it" on 'batond --config /etc/baton/baton.xml --check && test -x /etc/baton/hooks/paused.d/10-run'
on "rm /etc/baton/hooks/paused.d/10-run; baton pause $LAB_GROUP && baton resume $LAB_GROUP" >/dev/null
check "hooks run as their own user" wait_for on 'grep -x baton-hooks /var/lib/baton-hooks/ran'
require "the group is guarded again" wait_for lab_all_well server01

printf '[Service]\nExecStartPre=/bin/false\n' | lab_write server01 /etc/systemd/system/records.service.d/broken.conf
lab_on server01 systemctl daemon-reload && lab_kill_service server01
require "server02 takes over" wait_for lab_is_active server02
check "server02 serves the client" wait_for lab_served_by server02
