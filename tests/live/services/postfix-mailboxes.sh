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

virtual=(virtual_mailbox_domains=baton.test virtual_transport=lmtp:unix:private/dovecot-lmtp)
system=(mydestination=people.test mailbox_transport=lmtp:unix:private/dovecot-lmtp)

# The system's only user is anna.
echo "anna:x:1000:1000::$work/anna:/bin/sh" >"$work/passwd"
script=${script//\/etc\/passwd/$work/passwd}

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
        echo "line ${BASH_LINENO[-2]}: \"$output\" instead of \"$1\""
    fi
}

expect_virtual() { expect "$1" /srv/mail "$2" "${virtual[@]}"; } # VERDICTS DOVECOT_CONF
expect_mixed() { expect "$1" /srv/mail "$2" "${virtual[@]}" "${system[@]}"; }
section() { printf '\n%s {\n' "$1" && printf '%s\n' "${@:2}" '}'; } # NAME LINE…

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
    static=$'userdb static {\nfields {\n%s\n}\n}'
    printf -v file 'userdb passwd-file {\npasswd_file_path = %s\n}' "$work/users"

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

    # The tutorial
    passwd=$(section 'passdb pam' && section 'userdb passwd')
    expect 'shared shared' /srv/mail "$stock$passwd$(section 'namespace inbox' 'inbox = yes')
mail_path = /srv/mail/boxes/%{user}
mail_inbox_path = /srv/mail/boxes/%{user}" mydestination=baton.test mail_spool_directory=/srv/mail/boxes/

    # Each userdb counts. An account without a mailbox may be an administrator's.
    fields() { section "userdb $1" "$(section fields "${@:2}")"; } # DRIVER FIELD…
    echo 'ben:x:1:1::/srv/mail/ben' >"$work/users"
    expect_mixed unknown "$maildir$passwd$(fields static "home = $home")"
    mkdir -p "$work/anna/Maildir"
    expect_virtual shared "$maildir$passwd$(fields static "home = $home")"
    expect_virtual shared "$stock$passwd$(fields static "mail_path = $home" 'mail_inbox_path = .')"
    expect_mixed 'shared local' "$maildir$passwd$(fields static "home = $home")"
    expect_mixed 'shared local' "$maildir$passwd"$'\n'"$file"
    expect_mixed 'shared local' "$maildir$passwd$(fields static "mail_path = $home")"
    expect_mixed shared "$maildir$(fields static "home = $home")$passwd"
    merging=$(section 'userdb passwd' 'result_success = continue-ok')
    expect_mixed unknown "$maildir$merging$(fields static "home = $home")"
    echo 'ben:x:1:1::/var/vmail/ben' >"$work/users"
    expect_virtual 'local shared' "$maildir$file$(fields static "home = $home")"

    # Users' files
    echo 'ben:x:1:1::/srv/mail/ben' >"$work/users"
    expect_virtual local "$maildir${file/userdb/passdb}$(fields static 'uid = 1')"$'\nmail_home = /var/vmail/%{user}'
    expect_virtual shared "$maildir${file%\}}$(section fields 'home:default = /var/vmail/%{user}')"$'\n}'
    expect_virtual shared "${maildir}passwd_file_path = $work/users$(section 'userdb ours' 'driver = passwd-file')"
    echo 'v:x:1:1::/srv/mail/v::userdb_mail_path=/var/vmail/v' >>"$work/users"
    expect_virtual 'shared local' "$maildir$file"
    echo 'ben:x:1:1::' >"$work/users"
    expect_virtual shared "$maildir${file%\}}$(section fields "home:default = $home")"$'\n}'
    : >"$work/users"
    expect_virtual unknown "$maildir$file"

    # Namespaces and alternative storage
    shared=$maildir$(fields static "mail_path = $home")
    expect_virtual local "$shared$(section 'namespace inbox' 'inbox = yes' 'mail_path = /var/vmail/%{user}')"
    expect_virtual local "$shared$(section 'namespace main' 'inbox = yes' 'mail_path = /var/vmail/%{user}')"
    two=$shared$(section 'namespace inbox' 'inbox = yes')
    expect_virtual 'shared local' "$two$(section 'namespace old' 'prefix = Old.' 'mail_path = /var/vmail/%{user}')"
    expect_virtual shared "$two$(section 'namespace all' 'mail_driver = virtual' 'mail_path = /etc/dovecot/virtual')"
    expect_virtual shared "$two$(section 'namespace others' 'type = shared' 'mail_path = %{owner_home}/Maildir')"
    expect_virtual 'shared local' "$shared"$'\nmail_driver = sdbox\nmail_alt_path = /var/vmail/%{user}'

    # Only the database knows what it returns.
    expect_virtual unknown "$maildir$(section 'userdb sql' 'query = SELECT * FROM users')"
    expect_virtual unknown "$maildir$(section 'userdb sql' 'query = SELECT dir AS mail_path FROM users')"
    expect_virtual unknown "$maildir$(section 'passdb sql' 'query = SELECT dir AS userdb_home FROM users' &&
        section 'userdb prefetch')"
    expect_virtual shared "${maildir}mail_path = $home$(section 'userdb sql' 'query = SELECT home FROM users')"
    expect_virtual shared "${maildir}mail_path = /var/vmail/%{user}$(fields static "mail_path:default = $home")"
    expect unknown /srv/mail "$maildir$(section 'userdb sql' 'query = SELECT home FROM users')" \
        mydestination=baton.test mail_spool_directory=/srv/mail/boxes/
else
    maildir=$imap$'\nmail_location = maildir:~/Maildir'
    userdb() { section userdb "driver = $1" "${@:2}"; } # DRIVER LINE…
    static=$(userdb static 'args = uid=1 home=/srv/mail/%u')
    file=$(userdb passwd-file "args = username_format=%u $work/users")
    sql=$(userdb sql "args = $work/sql.conf")

    expect_mixed unknown "$maildir$(userdb passwd)$static"
    mkdir -p "$work/anna/Maildir"
    expect_virtual shared "$maildir$(userdb passwd)$static"
    expect_mixed 'shared local' "$maildir$(userdb passwd)$static"
    expect_mixed local "$maildir$(userdb passwd)"
    expect_mixed shared "$maildir$(userdb passwd 'override_fields = home=/srv/mail/%u')"
    echo 'ben:x:1:1::/srv/mail/ben' >"$work/users"
    expect_virtual shared "$maildir$(userdb passwd-file "args = $work/users" 'default_fields = home=/var/vmail/%u')"
    echo 'v:x:1:1::/srv/mail/v::userdb_mail=maildir:/var/vmail/v' >>"$work/users"
    expect_virtual 'shared local' "$maildir$file"
    expect_virtual 'local shared' "$imap$static"$'\nmail_location = sdbox:~/box:INDEX=/var/index:ALT=/var/alt/%u'
    two=$maildir$static$(section 'namespace inbox' 'inbox = yes')
    expect_virtual 'local shared' "$two$(section 'namespace old' 'location = maildir:/var/vmail/%u')"
    expect_virtual shared "$two$(section 'namespace all' 'location = virtual:/etc/dovecot/virtual')"
    echo 'user_query = SELECT home FROM users' >"$work/sql.conf"
    expect_virtual unknown "$maildir$sql"$'\nmail_home = /home/%u'
    expect_virtual shared "$imap$sql"$'\nmail_location = maildir:/srv/mail/%u'
fi

# Mail from cron alone makes a Maildir that nobody has opened.
mark_maildir() { postfix_config=$work dovecot_config='' sh -c "$script" sh '' | cut -f4; }
mkdir -p "$work"/anna/Maildir/{new,cur} && : >"$work/anna/Maildir/new/1"
expect local '' '' mydestination=baton.test home_mailbox=Maildir/
marks=$(cd "$work/anna/Maildir" && mark_maildir && mkdir .Archive && mark_maildir && rmdir .Archive && mv new/1 cur && mark_maildir)
[ "$marks" = unread ] || { echo "the Maildir's marks: $marks" && failed=$((failed + 1)); }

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
