# shellcheck shell=sh
# shellcheck disable=SC2154  # common.sh has the variables
# Prints "recipient ADDRESS" for a mailbox in one of Postfix's domains, or nothing. Follows common.sh.
# With an address in $wanted, it tries only that one, which may be an alias. `baton new` runs this script too.

# The mailboxes that have got mail lately, the busiest first. The log knows them whatever kind of table has them.
list_delivered() {
    {
        tail -q -n 5000 /var/log/mail.log /var/log/maillog
        run_limited 10 journalctl -q -n 5000 -o cat -t postfix/local -t postfix/virtual -t postfix/lmtp -t postfix/pipe
    } 2>/dev/null | grep -aE ' relay=(local|virtual|dovecot|[^ ,]*\[private/).* status=sent ' |
        sed -nE 's/^[^<]*: to=<([^+>@]*)[^>@]*(@[^>]*)>, .*/\1\2/p' | sort | uniq -c | sort -k 1,1rn | awk '{ print $2 }'
}

list_stored() {
    base=$(read_setting virtual_mailbox_base)
    [ -z "$base" ] || run_limited 10 find "$base/" -mindepth 2 -maxdepth 2 -type d -printf '%P\n' 2>/dev/null |
        awk -F / '{ print $2 "@" $1 }'
}

list_relayed() {
    for table in $(list_words relay_recipient_maps); do
        dump_table "${table#proxy:}"
    done | cut -f1
}

list_local() {
    if read_setting local_recipient_maps | grep -q unix:passwd; then
        list_people | cut -d: -f1 | tac | sed "s/\$/@$local_domain/"
    fi
}

list_listed() { list_virtual_mailboxes | cut -f1 | sort; }
list_logins() { [ -z "$dovecot_config" ] || run_limited 10 doveadm -c "$dovecot_config" user '*' 2>/dev/null; }

is_listed() { # KEY SETTING: the setting has the key, or one of its tables does
    for item in $(list_words "$2"); do
        case $item in
        "$1") return 0 ;;
        *:*) ! run_limited 4 postmap -c "$postfix_config" -q "$1" "${item#proxy:}" >/dev/null 2>&1 || return 0 ;;
        esac
    done
    return 1
}

is_mailbox() { # ADDRESS
    if printf '%s\n' "$local_domains" | grep -qxF "${1#*@}"; then
        list_people | cut -d: -f1 | grep -qxF "${1%@*}"
    elif is_listed "${1#*@}" virtual_mailbox_domains; then
        [ -z "$(read_setting virtual_mailbox_maps)" ] || is_listed "$1" virtual_mailbox_maps
    else
        is_listed "${1#*@}" relay_domains && is_listed "$1" relay_recipient_maps
    fi
}

local_domains=$(list_local_domains | grep -Ex '[A-Za-z0-9.-]+')
local_domain=$(printf '%s\n' "$local_domains" | head -n 1)
if [ -n "${wanted:-}" ]; then
    if is_mailbox "$wanted" || is_listed "$wanted" virtual_alias_maps || is_listed "${wanted%@*}" alias_maps; then
        echo "recipient $wanted"
    fi
    exit 0
fi
for source in list_delivered list_listed list_stored list_logins list_relayed list_local; do
    for address in $($source | grep -Ex '[A-Za-z0-9][A-Za-z0-9._-]*@[A-Za-z0-9.-]+' | head -n 5); do
        if is_mailbox "$address"; then
            echo "recipient $address"
            exit 0
        fi
    done
done
if [ -n "$local_domain" ]; then
    echo "recipient postmaster@$local_domain"
fi
