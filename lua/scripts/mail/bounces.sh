# shellcheck shell=sh
# Prints "bounces SERVICE" if that service of master.cf would bounce mail that it can't store. Follows common.sh.
# `baton new` runs this script too.
#
# Only local(8) takes a missing or read-only directory for a permanent error. virtual(8) and Dovecot defer the mail.

# An option of the service in master.cf overrides main.cf.
read_service_setting() { # SETTING
    override=$(run_postconf -Px "$service/unix/$1")
    if [ -n "$override" ]; then
        printf '%s\n' "$override" | sed 's/^[^=]*= *//'
    else
        read_setting "$1"
    fi
}

# Returns true if local(8) passes the mail on instead of storing it.
delegates_delivery() {
    case $(read_service_setting mailbox_command) in
    */dovecot-lda* | */dovecot/deliver*) return 0 ;;
    esac
    [ -n "$(read_service_setting mailbox_transport)" ]
}

require_postfix
service=$(read_setting local_transport | cut -d: -f1)
agent=$(run_postconf -Fh "$service/unix/command" | cut -d ' ' -f1)
if [ "$agent" != local ] || ! has_local_users || delegates_delivery; then
    exit 0
fi
if ! read_service_setting soft_bounce | grep -qix yes; then
    echo "bounces $service"
fi
