# shellcheck shell=sh
# shellcheck disable=SC2154  # common.sh has the variables
# Looks the address $1 up in those of Postfix's tables that another program serves. Postfix need not run.
# Exits with 5 and prints the table if one gives no answer. Follows common.sh.
# postmap's own message is not printed, because it may hold a password.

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
