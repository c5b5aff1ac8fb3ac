# shellcheck shell=sh
# Prints the address of a mailbox in one of Postfix's domains, or nothing. Follows common.sh.
domains=$(
    for item in $(list_words virtual_mailbox_domains); do
        dump_table "${item#proxy:}" || echo "$item"
    done | cut -f1 | grep -Ex '[A-Za-z0-9.-]+' | sort
)
domain=$(echo "$domains" | head -n 1)
user=''
if read_setting local_recipient_maps | grep -q unix:passwd; then
    user=$(list_people | cut -d: -f1 | grep -Ex '[a-z0-9._-]+' | tail -n 1)
fi
{
    list_virtual_mailboxes | cut -f1 | awk -F@ -v domain="$domain" '$2 == domain' | sort
    list_local_domains | sed "s/^/${user:-postmaster}@/"
} | grep -Ex '[A-Za-z0-9._+-]+@[A-Za-z0-9.-]+' | head -n 1
