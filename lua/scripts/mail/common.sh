# shellcheck shell=sh
# shellcheck disable=SC2086,SC2154  # follows remote/find_owner.sh, which sets the command prefix $as_owner
# Reads the effective configuration of Postfix and Dovecot, which need not run.
# mail_checks.lua sets $postfix_config and $dovecot_config.
PATH=$PATH:/usr/sbin:/usr/local/sbin
set -f
cd /

run_postconf() { postconf -c "$postfix_config" "$@" 2>/dev/null; }
read_setting() { run_postconf -xh "$1"; }

# postconf's own message is not printed, because it may quote a password.
require_postfix() {
    complaint=$(postconf -c "$postfix_config" -n 2>&1 >/dev/null) && return
    case $complaint in
    *'inet_interfaces: no local interface'* | *'inet_interfaces: host not found'*)
        echo "Postfix can't run on this server, which lacks an address of inet_interfaces." \
            "On all servers, set inet_interfaces = all in main.cf, and restart Postfix" >&2
        ;;
    *) echo "Postfix's configuration is missing or invalid; run postconf -n" >&2 ;;
    esac
    exit 3
}

# read_text FILE: prints the lines that are neither empty nor comments. Root follows no other user's link.
# shellcheck disable=SC2016  # The program test of uutils would ignore ACLs and further groups.
read_text() (
    find_owner "$1"
    ignored='^[[:space:]]*\(#\|$\)'
    if [ ! -f "$1" ]; then
        exit 0
    elif $as_owner sh -c 'test -r "$0"' "$1"; then
        $as_owner grep -av "$ignored" "$1"
    elif read_direct "$1" >/dev/null; then
        read_direct "$1" | grep -av "$ignored"
    else
        printf 'unread %s\n' "$1" >&2
    fi
)

# list_words SETTING: prints the items of a list, which may be in files.
list_words() {
    for word in $(read_setting "$1" | tr , ' '); do
        case $word in
        /*) read_text "$word" | tr -s ', \t' '\n' ;;
        *) printf '%s\n' "$word" ;;
        esac
    done
}

# dump_table TYPE:PATH: prints the keys and values that Postfix sees. Fails for a missing table, which postmap would log.
dump_table() (
    case $1 in
    hash:* | btree:*) suffix=.db ;;
    lmdb:* | cdb:*) suffix=.${1%%:*} ;;
    texthash:*) suffix='' ;;
    *) exit 1 ;;
    esac
    find_owner "${1#*:}$suffix"
    [ -f "${1#*:}$suffix" ] && $as_owner grep -sqa '' "${1#*:}$suffix" &&
        $as_owner postmap -c "$postfix_config" -s "$1" 2>/dev/null
)

# Prints the address and the path of each virtual mailbox in a table that can be listed.
list_virtual_mailboxes() {
    for table in $(list_words virtual_mailbox_maps); do
        case $table in
        *@*=*) printf '%s\n' "${table#inline:}" | tr -d '{}' | tr '=' '\t' ;;
        *) dump_table "${table#proxy:}" ;;
        esac
    done
}

# Prints the domains of the system's users, without the names of the server itself.
list_local_domains() {
    host=$(uname -n)
    list_words mydestination | grep -vxF "$(read_setting myhostname)" | grep -Ev "^(localhost|${host%%.*})(\.|$)"
}

# Returns true if Postfix takes mail for the system's users, other than root's mail on a server with virtual domains.
has_local_users() {
    [ -z "$(list_local_domains)" ] || return 0
    [ -n "$(read_setting mydestination)" ] && [ -z "$(read_setting virtual_mailbox_domains)" ]
}

list_people() { awk -F: '$3 >= 1000 && $3 != 65534' /etc/passwd; }

# Sets $dovecot to lines of a setting, a tab and the value. A setting has its sections before it: "userdb/driver".
# The variables of Dovecot 2.4 lose their spaces, so that a path is one word: "%{user|domain}".
read_dovecot() {
    if ! dovecot=$(doveconf -c "$dovecot_config" -nP 2>/dev/null); then
        echo "Dovecot's configuration is missing or invalid; run doveconf -n" >&2
        exit 3
    fi
    dovecot=$(printf '%s\n' "$dovecot" | awk 'BEGIN { depth = 0 }
        { sub(/^ +/, "") }
        /^#/ { next }
        { while (match($0, /%[{][^} ]* /)) $0 = substr($0, 1, RSTART + RLENGTH - 2) substr($0, RSTART + RLENGTH) }
        /^[^ ]+ =/ { print path[depth] $1 "\t" substr($0, length($1) + 4); next }
        / [{]$/ {
            name = path[depth] substr($0, 1, length($0) - 2)
            if (++seen[name] > 1) name = name " " seen[name]
            path[++depth] = name "/"
            print name "\t"
        }
        /^[}]/ { depth-- }')
}

# get_dovecot PATTERN: prints the values of the matching settings.
get_dovecot() { printf '%s\n' "$dovecot" | awk -F '\t' -v pattern="^($1)\$" '$1 ~ pattern { print $2 }'; }

has_system_logins() { printf '%s\n' "$dovecot" | grep -Eq '^userdb( passwd[[:space:]]|.*/driver.passwd$)'; }

# Prints the files of Dovecot's user databases. A variable in a path, such as the domain, matches any name.
list_user_files() {
    patterns=$(get_dovecot '.*(passdb|userdb).*/args|.*passwd_file_path' | sed -E 's/%([{][^}]*[}]|[A-Z0-9.]*[a-z])/*/g')
    for pattern in $patterns; do
        case $pattern in
        /*)
            (set +f && printf '%s\n' $pattern)
            ;;
        esac
    done | sort -u
}

# list_rows TOPIC: prints the lines of stdin as entries with one common key, because any word of them may be secret.
list_rows() { FILE=$1 awk '{ print ENVIRON["FILE"] "\tthe content\t" $0 }'; }

# list_content FILE: like list_rows, for a file in which the order of the lines counts.
list_content() { read_text "$1" | grep -an '' | list_rows "$1"; }
