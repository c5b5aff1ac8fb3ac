# shellcheck shell=sh
# shellcheck disable=SC2034  # another script follows
# Functions that read the properties of a unit, and keep notes about it. unit_scripts.lua joins this folder's functions.
set -f
NL='
'

# Facts that systemd forgets about a unit are stored here until the next boot.
NOTES=/run/baton-units

# has_note NAME TEXT
has_note() {
    [ -e "$NOTES/$1" ] && read -r noted_text <"$NOTES/$1" && [ "$noted_text" = "$2" ]
}

# write_note NAME TEXT: does nothing without root.
write_note() {
    if ! has_note "$1" "$2"; then
        (umask 022 && mkdir -p $NOTES && printf '%s\n' "$2" >"$NOTES/$1")
    fi
} 2>/dev/null

# is_in WORD LIST
is_in() {
    case " $2 " in
    *" $1 "*) return 0 ;;
    *) return 1 ;;
    esac
}

# read_properties UNIT NAME,…: sets $properties to lines "NAME=VALUE". Exits if systemd does not answer.
read_properties() {
    properties=$(systemctl show -p "$2" -- "$1") || exit 1
}

# get_property NAME: sets $value from $properties. ${properties#*NAME=} would take quadratic time in dash.
get_property() {
    IFS=$NL
    for value in $properties ''; do
        case $value in "$1"=*) break ;; esac
    done
    unset IFS
    value=${value#*=}
}

# has_property NAME VALUE
has_property() {
    get_property "$1"
    [ "$value" = "$2" ]
}

# get_units NAME…: sets $value to the units in those properties.
get_units() {
    unit_list=''
    for property; do
        get_property "$property"
        unit_list="$unit_list $value"
    done
    value=$unit_list
    # systemctl quotes a name with a backslash, such as db@shop\x2d1.service.
    case $value in
    *\"*) value=$(printf '%s\n' "$value" | sed 's/"//g; s/\\\\/\\/g') || exit 1 ;;
    esac
}

# get_timeout Start|Stop: sets $seconds, to 0 for "infinity". systemd prints a time as "1min 30s".
get_timeout() {
    get_property "Timeout${1}USec"
    if [ -z "$value" ]; then
        get_property TimeoutUSec
    fi
    seconds=0
    for word in $value; do
        amount=${word%%[!0-9]*}
        case $word in
        *ms | *us) seconds=$((seconds + 1)) ;;
        *[0-9]s) seconds=$((seconds + amount)) ;;
        *min) seconds=$((seconds + amount * 60)) ;;
        *[0-9]h) seconds=$((seconds + amount * 3600)) ;;
        *[0-9]d) seconds=$((seconds + amount * 86400)) ;;
        esac
    done
}
