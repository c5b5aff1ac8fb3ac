# shellcheck shell=sh
# Runs the script $1, with the other arguments, as the first non-root user who owns a component of the path $2.
script=$1
shift
cd /
list_owners() {
    set -f
    IFS=/
    at=
    for path in "$1" "$(readlink -f -- "$1")"; do
        for name in $path; do
            [ -z "$name" ] || { at=$at/$name && set -- "$@" "$at"; }
        done
        at=
    done
    shift
    stat -c %u:%g -- "$@" 2>/dev/null
}
if [ "$(id -u)" = 0 ]; then
    for other in $(list_owners "$1"); do
        [ "${other%:*}" = 0 ] ||
            exec setpriv --reuid "${other%:*}" --regid "${other#*:}" --clear-groups sh -c "$script" sh "$@"
    done
fi
exec sh -c "$script" sh "$@"
