# shellcheck shell=sh
# shellcheck disable=SC2088  # follows common.sh, linux/mounts.sh and linux/cut_paths.sh; ~ is Dovecot's
# Prints "shared" or "local", the setting and the directory, with tabs between, for the places where Postfix and Dovecot
# keep mail; or "unknown" if Dovecot stores mail in a place that no file names. $1 is the share. `baton new` runs this
# script too, also with an empty $1 or $dovecot_config.
share=${1:+$(realpath -m -- "$1")}
HOMES_MAX=200
is_mount_point "$share"
case $? in
0) share_device=$(stat -c %d "$share") ;;
1) share_device='' ;;
*) exit 1 ;;
esac

# Filters paths, since is_shared is slow: keeps the first ones, and the first of the others that lead out of the share.
pick_paths() {
    paths=$(grep -a ^/)
    printf '%s\n' "$paths" | head -n $HOMES_MAX
    printf '%s\n' "$paths" | sed "1,${HOMES_MAX}d" | xargs -r -d '\n' realpath -m |
        SHARE=$share awk 'index($0 "/", ENVIRON["SHARE"] "/") != 1' | sed -n "1,${HOMES_MAX}p"
}

# A directory is also shared if the share, or another export, is mounted on it.
is_shared() { # PATH
    place=$(realpath -m -- "$1")
    if [ -n "$share" ]; then
        case $place/ in "$share"/*) return 0 ;; esac
    fi
    while [ ! -e "$place" ]; do
        place=$(dirname "$place")
    done
    case $(stat -f -c %T "$place") in nfs* | cifs | smb*) return 0 ;; esac
    [ -n "$share_device" ] && resolve_mount "$place" || return 1
    [ "$(stat -c %d "$place")" = "$share_device" ] && [ "$mount_target" != / ]
}

# print_place SETTING PATH [drop]: a path that a table lists may be secret, and is given with "drop".
print_place() {
    has_place=true
    if is_shared "${2%%%*}"; then
        printf 'shared\t%s\t%s\n' "$1" "$share"
    else
        shown=$(printf '%s\n' "$2" | cut_paths "${3:-keep}")
        shown=${shown%/}
        printf 'local\t%s\t%s\n' "$1" "${shown:-/}"
    fi
}

# print_homes SETTING SUFFIX: for the system's users. An administrator who has no mailbox may have a local home.
print_homes() {
    homes=$(list_people | cut -d: -f6 | pick_paths)
    has_mailbox=false
    for home in $homes; do
        if [ -e "$home/$2" ] || is_shared "$home"; then
            has_mailbox=true
            print_place "$1" "$home/$2"
        fi
    done
    if [ -n "$homes" ] && ! $has_mailbox; then
        print_place "$1" "$home/$2"
    fi
}

# Prints the home of each user in Dovecot's files, or "-" for a user without one.
list_homes_in_files() {
    if [ -n "$(get_dovecot 'userdb.*/fields/home')" ] || get_dovecot 'userdb.*/override_fields' | grep -q home=; then
        return 0
    fi
    for file in $(list_user_files); do
        read_text "$file" | awk -F: '{ print ($6 == "" ? "-" : $6) }'
    done
}

# Returns true if a user may get no home from the userdb.
may_lack_home() { # HOMES_IN_FILES
    userdbs=$(printf '%s\n' "$dovecot" | cut -f1 | grep -c '^userdb[^/]*$')
    if [ "$userdbs" = 1 ] && has_system_logins; then
        return 1
    elif get_dovecot 'userdb.*query' | grep -qw home; then
        return 1
    fi
    [ -z "$1" ] || printf '%s\n' "$1" | grep -qx -e -
}

# The home from a userdb overrides mail_home, which Debian 13 sets to a local path.
list_virtual_homes() {
    named=$(get_dovecot 'userdb.*/home(:default)?' && get_dovecot 'userdb.*' | tr ' ' '\n' | sed -n 's/^home=//p')
    listed=$(list_homes_in_files)
    printf '%s\n' "$named" "$listed"
    if [ -z "$named" ] && may_lack_home "$listed"; then
        get_dovecot mail_home
    fi
}

# get_effective SETTING: prints a path of Dovecot 2.4. A userdb overrides the namespace, which overrides the global one.
get_effective() {
    for section in 'userdb.*/fields/' 'namespace inbox/' ''; do
        if printf '%s\n' "$dovecot" | cut -f1 | grep -qx "$section$1"; then
            get_dovecot "$section$1"
            return
        fi
    done
}

# Indexes may be local.
list_dovecot_paths() {
    get_dovecot 'mail_location|namespace inbox/location' | tr : '\n' | sed -E 's/^(INBOX|ALT)=//'
    get_effective mail_path
    get_effective mail_inbox_path
}

print_dovecot_place() { # PATH
    setting="Dovecot's mail location"
    case $1 in
    /*) print_place "$setting" "$1" ;;
    '~' | '~/'*)
        suffix=$(echo "$1" | cut -c3-)
        homes=$(list_virtual_homes | pick_paths)
        for home in $homes; do
            print_place "$setting" "$home/$suffix" drop
        done
        if [ -z "$homes" ] && has_system_logins && has_local_users; then
            print_homes "$setting" "$suffix"
        fi
        ;;
    esac
}

uses_agent() { [ "$(read_setting "$1_transport" | cut -d: -f1)" = "$1" ]; } # local|virtual

# A relay may use Dovecot only for logins.
has_dovecot_mail() {
    [ -n "$dovecot_config" ] && doveconf -c "$dovecot_config" -h protocols 2>/dev/null | grep -Eq 'imap|pop3|lmtp'
}

# Each Postfix takes mail for its own host name. Without Dovecot, that is only the system's mail.
has_local_mailboxes() {
    if [ -n "$dovecot" ]; then
        has_local_users
    else
        [ -n "$(list_local_domains)" ]
    fi
}

require_postfix
[ -z "$dovecot_config" ] || read_dovecot
has_dovecot_mail || dovecot=''
has_place=false
base=$(read_setting virtual_mailbox_base)
if [ -n "$base" ] && uses_agent virtual; then
    mailboxes=$(list_virtual_mailboxes | BASE=$base awk -F '\t' '{ print ENVIRON["BASE"] "/" $NF }' | pick_paths)
    for mailbox in ${mailboxes:-$base}; do
        print_place "Postfix's virtual_mailbox_base" "$mailbox" drop
    done
fi
if has_local_mailboxes && uses_agent local && [ -z "$(read_setting mailbox_transport)$(read_setting mailbox_command)" ]; then
    if [ -n "$(read_setting home_mailbox)" ]; then
        print_homes "Postfix's home_mailbox" "$(read_setting home_mailbox)"
    else
        print_place "Postfix's mail_spool_directory" "$(read_setting mail_spool_directory)"
    fi
fi
for path in $(list_dovecot_paths | sed -E 's/^%(h|[{]home[}])/~/'); do
    print_dovecot_place "$path"
done
if ! $has_place && [ -n "$dovecot" ]; then
    if has_local_users || [ -n "$(read_setting virtual_mailbox_domains)" ]; then
        echo unknown
    fi
fi
