# shellcheck shell=sh
# shellcheck disable=SC2154,SC2034,SC2317  # follows state.sh
# Finds processes that may keep running while the unit $1 counts as stopped. $2 is not empty if the resource has a port,
# which would reveal them. $3 lists the units of the group, and $4 those of its requirements. Prints the first finding
# and the advice, one line each, or nothing.
report_finding() { printf '%s\n' "$@" && exit 0; }

inspect_unit() {
    case $has_port:$(systemctl show -p LazyUnmount,RefuseManualStop,PAMName,ExecStart -- "$id") in
    *LazyUnmount=yes*) report_finding "$id has LazyUnmount=yes, so it stops while it is still in use" \
        "remove that setting" ;;
    *RefuseManualStop=yes*) report_finding "$id has RefuseManualStop=yes, so Baton can't stop it" \
        "remove that setting" ;;
    *PAMName=[[:alnum:]]*) report_finding "$id has PAMName=, which moves its processes out of its cgroup" \
        "remove that setting" ;;
    :*[/=\ ]docker[\ -]* | :*[/=\ ]podman[\ -]* | :*[/=\ ]systemd-run\ *)
        report_finding "$id starts processes outside its cgroup" "give the resource a port, so Baton can see them"
        ;;
    esac
    get_wanted && started="$started $wanted"
    case $id:$type in *.target:* | *:oneshot) wrapped="$wrapped $wanted" ;; esac
}

# True if $1 is a daemon that only the members of the resource start. A static unit is a helper, such as rpc-statd,
# unless a wrapper starts it.
is_own_daemon() {
    case $1 in *.service) ;; *) return 1 ;; esac
    properties=$NL$(systemctl show -p LoadState,Type,UnitFileState,TriggeredBy,WantedBy,RequiredBy -- "$1")$NL || exit 1
    get_property LoadState && [ "$value" = loaded ] && get_property Type && [ "$value" != oneshot ] || return 1
    get_property UnitFileState && [ "$value" = disabled ] || is_in "$1" "$wrapped" || return 1
    for key in TriggeredBy WantedBy RequiredBy; do
        get_units $key
        for user in $value; do is_in "$user" "$seen" || return 1; done
    done
}

has_port=${2:-} started='' wrapped='' each=inspect_unit
read_state "$1"
case ${seen%% *} in
"$1" | "$1".service) ;;
*) report_finding "$1 is only an alias, which systemctl disable removes" \
    "name the unit ${seen%% *} in the configuration" ;;
esac
for unit in ${4:-}; do
    is_in "${seen%% *}" "$(systemctl list-dependencies --all --plain --full -- "$unit" | tr '\n' ' ')" &&
        report_finding "the requirement $unit starts $1, also on a standby" "remove that dependency"
done
known="$seen ${3:-} ${4:-}"
for unit in $started; do
    is_in "$unit" "$known" || is_in "${unit%.service}" "$known" || ! is_own_daemon "$unit" ||
        report_finding "$1 starts $unit, and does not stop it" \
            "make $unit a resource of this group and of no other, or enable it if it may run on all servers"
done
