#!/bin/bash
# Tests the script that finds the mailboxes for `baton new` and the check mailboxes, with the real postconf and doveconf.
set -u
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" postconf doveconf
cd "$(dirname "$0")/../../../lua/scripts" || exit 2
script=$(cat remote/find_owner.sh linux/mounts.sh linux/cut_paths.sh mail/common.sh mail/mailboxes.sh)
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-mailboxes.XXXXXX") || exit 2
trap 'rm -rf "$work"' EXIT
passed=0 failed=0

# Dovecot 2.4 renamed the setting.
if [[ $(dovecot --version) == 2.3* ]]; then
    imap=$'ssl = no\nprotocols = imap' location='mail_location = maildir:'
else
    imap=$'dovecot_config_version = 2.4.0\ndovecot_storage_version = 2.4.0\nssl = no\nprotocols = imap' location='mail_path = '
fi

expect() { # VERDICTS SHARE DOVECOT_CONF [LINE_OF_MAIN_CF…]
    local output
    printf '%s\n' myhostname=mx.baton.test mail_spool_directory=/var/mail "${@:4}" >"$work/main.cf"
    printf '%s\n' "$3" >"$work/dovecot.conf"
    : >"$work/master.cf"
    touch -d '1 minute ago' "$work"/*.cf # Postfix waits until a new file has cooled down.
    output=$(postfix_config=$work dovecot_config=${3:+$work/dovecot.conf} sh -c "$script" sh "$2" 2>&1 || echo failed)
    if [ "$(cut -f1 <<<"$output" | xargs -d '\n')" = "$1" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "line ${BASH_LINENO[0]}: \"$output\" instead of \"$1\""
    fi
}

expect 'shared shared' /srv/mail "$imap"$'\n'"$location/srv/mail/boxes" mail_spool_directory=/srv/mail/boxes/
expect 'local shared' /srv/mail "$imap"$'\n'"$location/srv/mail/boxes"
expect 'local local' /srv/mail "$imap"$'\n'"$location/srv/mail2"
expect 'local local' '' "$imap"$'\n'"$location/srv/mail/boxes" mail_spool_directory=/srv/mail/boxes/
expect unknown '' "$imap" virtual_mailbox_domains=baton.test virtual_transport=lmtp:unix:private/dovecot-lmtp

# Debian 13 sets these paths. What overrides them counts.
if [[ $location == mail_path* ]]; then
    stock=$imap$'\nmail_home = /home/%{user | username}\nmail_path = %{home}/mail\nmail_inbox_path = /var/mail/%{user}\n'
    maildir=$stock$'mail_path = ~/Maildir\nmail_inbox_path =\n'
    home='/srv/mail/%{user | domain}/%{user | username}'
    virtual=(virtual_mailbox_domains=baton.test virtual_transport=lmtp:unix:private/dovecot-lmtp)
    static=$'userdb static {\nfields {\n%s\n}\n}'
    printf -v file 'userdb passwd-file {\npasswd_file_path = %s\n}' "$work/users"
    expect_virtual() { expect "$1" /srv/mail "$2" "${virtual[@]}"; } # VERDICTS DOVECOT_CONF

    expect_virtual 'local local' "$stock"
    expect_virtual 'shared local' "${stock}mail_path = $home"
    expect_virtual shared "${maildir}mail_home = $home"
    expect_virtual shared "$maildir${static/\%s/home = $home}"
    expect_virtual local "${maildir}mail_home = $home"$'\n'"${static/\%s/home = /var/vmail}"
    expect_virtual shared "$maildir${static/\%s/mail_path = $home}"
    expect_virtual shared "$stock"$'namespace inbox {\nmail_path = /srv/mail/%{user}\nmail_inbox_path = .\n}'
    expect_virtual unknown "$maildir"$'userdb sql {\nquery = SELECT home FROM users\n}'
    expect_virtual local "$maildir"$'userdb sql {\nquery = SELECT uid FROM users\n}'
    echo 'anna:x:1:1::/srv/mail/anna' >"$work/users"
    expect_virtual shared "$maildir$file"
    echo 'ben:x:1:1::' >>"$work/users"
    expect_virtual 'shared local' "$maildir$file"
    expect_virtual unknown "$maildir"$'userdb passwd {\n}'
fi

# Relays
expect '' '' ''
expect '' '' "$imap" mydestination=
expect '' '' "${imap% imap}"$'\n'"$location/var/mail"
expect local '' '' mydestination=baton.test
expect local '' '' virtual_mailbox_domains=baton.test virtual_mailbox_base=/var/vmail

expect "Postfix's configuration is missing or invalid; run postconf -n failed" '' '' 'no setting'
expect "Postfix can't run on this server, which lacks an address of inet_interfaces. On all servers, set \
inet_interfaces = all in main.cf, and restart Postfix failed" '' '' inet_interfaces=192.0.2.100
expect "Dovecot's configuration is missing or invalid; run doveconf -n failed" '' 'no setting'

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
