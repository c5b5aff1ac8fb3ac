# shellcheck shell=sh
# shellcheck disable=SC2154  # common.sh has the variables
# Looks the address $1 up in those of Postfix's tables that another program serves. Postfix need not run.
# Exits with 5 and prints the table if one gives no answer. Follows common.sh. Lines "local PORT_OR_PATH" follow if
# the table's server is on this node, or at one of the floating addresses $2.
# postmap's own message is not printed, because it may hold a password.

floating=${2:-}

# Prints the words by which the table $1 names its servers, without passwords; see mysql_table(5) and its siblings.
list_servers() {
    case $1 in
    tcp:*) printf '%s\n' "${1#tcp:}" ;;
    socketmap:*) printf '%s\n' "${1%:*}" | cut -d : -f 2- ;;
    *:/*)
        read_text "${1#*:}" 2>/dev/null | sed -En 's/^(hosts|server_host|memcache|uri)[[:space:]]*=//p' |
            sed -E 's,://[^ ]*@,://,g' | tr -s ', \t' '\n' | grep . || echo localhost
        ;;
    esac
}

is_own_host() {
    own=$(ip -o address | awk '{ sub(/\/.*/, "", $4); print $4 }' && printf '%s\n' "$floating" | tr ' ' '\n')
    { printf '%s\n' "$1" && run_limited 1 getent ahosts -- "$1"; } | cut -d ' ' -f 1 | sed 's/^127\..*/127.0.0.1/' |
        grep . | grep -qxF -e "$own" -e localhost -e 127.0.0.1
}

print_local_places() { # TABLE
    case $1 in
    mysql:*) usual=3306 ;;
    pgsql:*) usual=5432 ;;
    ldap:*) usual=389 ;;
    memcache:*) usual=11211 ;;
    *) usual=27017 ;;
    esac
    for server in $(list_servers "$1"); do
        case $server in
        unix:* | /*) printf 'local %s\n' "${server#unix:}" "$usual" ;;
        ldapi:*) echo "local $usual" ;;
        *)
            server=$(printf '%s\n' "$server" | sed -E 's,^inet:|^[a-z+]*://,,; s,[/?].*,,')
            port=$(printf '%s\n' "$server" | sed -En 's/^(\[.*]|[^:]*):([0-9]+)$/\2/p')
            host=$(printf '%s\n' "${server%":$port"}" | tr -d '[]')
            if is_own_host "${host:-localhost}"; then
                echo "local ${port:-$usual}"
            fi
            ;;
        esac
    done
}

look_up() { # KEY SETTING…
    key=$1
    shift
    for table in $(for setting; do list_words "$setting"; done); do
        table=${table#proxy:}
        case $table in
        ldap:* | memcache:* | mongodb:* | mysql:* | nis:* | nisplus:* | pgsql:* | socketmap:* | tcp:*) ;;
        *) continue ;;
        esac
        errors=$(run_limited 4 postmap -c "$postfix_config" -q "$key" "$table" 2>&1 >/dev/null)
        case $?:$errors in
        "$TIMED_OUT":* | *'query error'*)
            printf '%s\n' "$table"
            print_local_places "$table"
            exit 5
            ;;
        *fatal:*) is_complete=false ;;
        0:* | 1:*) ;;
        *) is_complete=false ;;
        esac
    done
}

require_postfix
is_complete=true
look_up "${1#*@}" mydestination virtual_alias_domains virtual_mailbox_domains relay_domains
look_up "$1" virtual_alias_maps virtual_mailbox_maps relay_recipient_maps transport_maps
look_up "${1%@*}" local_recipient_maps
$is_complete
