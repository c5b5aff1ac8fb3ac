# shellcheck shell=sh
# Reads and replaces the fencing token.

# is_token "EPOCH TOKEN": succeeds if the argument is a well-formed fencing token.
is_token() {
    set -- "${1%% *}" "${1#* }"
    case $2 in *[!0-9a-f]*) return 1 ;; esac
    is_number "$1" && [ ${#2} = 16 ]
}

# Sets $output to the content of the file $1, or to "0 0" if there is no such file.
read_token() {
    output='0 0'
    [ -e "$1" ] || return 0
    if ! read -r output <"$1" || ! is_token "$output"; then
        echo "$1 holds no fencing token" >&2
        return 1
    fi
}

# Fails if a user other than root and the login can change the directory $1, or the way to it. A sticky parent, such as
# /tmp, protects its entries.
check_token_directory() {
    set -- "$1" "$1/."
    while [ -n "${1%/*}" ] && [ "${1%/*}" != "$1" ]; do
        set -- "${1%/*}" "${1%/*}/." "$@"
    done
    foreign=$(find "$@" -maxdepth 0 \( ! -user 0 ! -user "${SUDO_UID:-$uid}" \
        -o -type d -perm /022 \( ! -perm -1000 -o -path "${file%/*}/." \) \) 2>/dev/null)
    [ -n "$foreign" ] || return 0
    printf '%s\n' "other users can change ${foreign%%"$NL"*}, so it can't hold fencing tokens" >&2
    return 1
}

# may_access_token ["EPOCH TOKEN"]: true if this user can read $file, and with an argument also write it. Sets $existing
# to the file, or else to its nearest parent that exists.
may_access_token() {
    existing=$file
    until [ -e "${existing:-/}" ] || [ "$existing" = "${existing%/*}" ]; do
        existing=${existing%/*}
    done
    existing=${existing:-/}
    [ -r "$existing" ] || return
    [ -z "$1" ] || [ -w "$existing" ]
}

# write_token DIRECTORY "EPOCH TOKEN": durably replaces the token in $file, if its epoch is older.
write_token() (
    umask 077
    if [ ! -d "$1" ]; then
        check_token_directory "$1" || exit
        mkdir -p -- "$1" || exit
    fi
    check_token_directory "$1" || exit
    if command -v flock >/dev/null; then
        exec 8>"$file.lock" || exit
        flock 8 || exit
    fi
    read_token "$file" || exit
    [ "${output%% *}" -lt "${2%% *}" ] || exit 0
    echo "$2" >"$file.new" || exit
    sync -d -- "$file.new" || exit
    mv -f -- "$file.new" "$file" || exit
    sync -d -- "$1"
)

# update_token DIRECTORY NAME ["EPOCH TOKEN"]: reads the fencing token, or durably replaces an older token. Returns 13
# if this user lacks permission, because an unreadable token must not be treated as missing.
update_token() {
    file=$1/$2
    if [ "$uid" != 0 ] && ! may_access_token "$3"; then
        echo "$existing: Permission denied" >&2
        return 13
    fi
    if [ -z "$3" ]; then
        output='0 0'
        [ -e "$file" ] || return 0
        check_token_directory "$1" && read_token "$file"
        return
    fi
    is_token "$3" || return 1
    write_token "$1" "$3" || return 1
    read_token "$file" || return 1
    [ "$output" = "$3" ] || return 3
}
