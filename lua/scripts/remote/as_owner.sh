# shellcheck shell=sh
# Runs a script as the first user other than root who owns a component of a path.
# $1: the script, $2: the path, and so on: as they come.
script=$1
shift
cd /
owners() {
    set -f
    IFS=/
    at=
    for way in "$1" "$(readlink -f -- "$1")"; do
        for name in $way; do
            [ -z "$name" ] || { at=$at/$name && set -- "$@" "$at"; }
        done
        at=
    done
    shift
    stat -c %u:%g -- "$@" 2>/dev/null
}
if [ "$(id -u)" = 0 ]; then
    for other in $(owners "$1"); do
        [ "${other%:*}" = 0 ] ||
            exec setpriv --reuid "${other%:*}" --regid "${other#*:}" --clear-groups sh -c "$script" sh "$@"
    done
fi
exec sh -c "$script" sh "$@"
