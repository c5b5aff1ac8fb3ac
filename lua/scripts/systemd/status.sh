# shellcheck shell=sh
# shellcheck disable=SC2154,SC2034,SC2317,SC2086  # follows state.sh, bar.sh and linux/packages.sh; $busy is a list
# Prints the state of the unit $1, and whether somebody restarts or upgrades it.
note_unit() {
    busy=$busy${job:+ $id}
    get_property Result
    [ "${value:-success}" = success ] || flags=' unclean'
    is_in "$id" "${seen%% *} $needed" && get_property InactiveExitTimestampMonotonic && started=$((started + ${value:-0}))
}

each=note_unit busy='' flags='' started=0
read_state "$1"
case ${busy:+$(systemctl list-jobs --no-legend -- $busy)} in *' restart '*) flags="$flags restarting" ;; esac
if [ "$state" = running ]; then
    flags="$flags started=$started"
elif [ ! -e "$BARS/$1" ] && is_upgrading; then
    flags="$flags upgrading"
fi
print_state
