# shellcheck shell=sh
# shellcheck disable=SC2154,SC2034,SC2317  # follows state.sh
# Finds what may go on running while the unit $1 counts as stopped. $2 is not empty if a port would show a process.
# Prints the first finding and the advice, a line each, or nothing.
report() { printf '%s\n' "$@" && exit 0; }

inspect_unit() {
    case $has_port:$(systemctl show -p LazyUnmount,ExecStart -- "$id") in
    *LazyUnmount=yes*) report "$id has LazyUnmount=yes, so it stops while it is still in use" "remove that setting" ;;
    :*[/=\ ]docker[\ -]* | :*[/=\ ]podman[\ -]* | :*[/=\ ]systemd-run\ *)
        report "$id starts processes outside its cgroup" "give the resource a port, by which Baton sees them"
        ;;
    esac
    case $id:$type in *.target:* | *:oneshot) get_wanted && started="$started $wanted" ;; esac
}

# True if $1 is a daemon that only the members of the resource start.
is_own_daemon() {
    case $1 in *.service) ;; *) return 1 ;; esac
    properties=$NL$(systemctl show -p LoadState,Type,TriggeredBy,WantedBy,RequiredBy -- "$1")$NL || exit 1
    get LoadState && [ "$value" = loaded ] && get Type && [ "$value" != oneshot ] || return 1
    for key in TriggeredBy WantedBy RequiredBy; do
        get_units $key
        for user in $value; do is_in "$user" "$seen" || return 1; done
    done
}

has_port=${2:-} started='' each=inspect_unit
read_state "$1"
case ${seen%% *} in
"$1" | "$1".service) ;;
*) report "$1 is only an alias, which systemctl disable removes" "name the unit ${seen%% *} in the configuration" ;;
esac
for unit in $started; do
    is_in "$unit" "$seen" || ! is_own_daemon "$unit" ||
        report "$1 starts $unit, and does not stop it" \
            "add PartOf=${seen%% *} to $unit, or enable that unit if it may run on all servers"
done
