# shellcheck shell=sh
# shellcheck disable=SC2030,SC2031,SC2154  # follows common.sh, linux/mounts.sh and linux/cut_paths.sh
# Prints "shared" or "local", the setting and the directory, with tabs between, for the places where Postfix and Dovecot
# keep mail; or "unknown" if Dovecot stores mail in a place that no file names. $1 is the share. `baton new` runs this
# script too, also with an empty $1 or $dovecot_config. A fourth field "unread" marks a Maildir in a local home that no
# client has opened, such as one that only mail from cron has made.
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

# print_place SETTING PATH [keep|drop [MARK]]: a path that a table lists may be secret, and is given with "drop".
print_place() {
    if is_shared "${2%%%*}"; then
        printf 'shared\t%s\t%s\n' "$1" "$share"
    else
        shown=$(printf '%s\n' "$2" | cut_paths "${3:-keep}")
        shown=${shown%/}
        printf 'local\t%s\t%s%s\n' "$1" "${shown:-/}" "${4:+$(printf '\t')$4}"
    fi
}

# A client moves the mail from new to cur, and makes folders.
is_unread_maildir() {
    [ -d "$1/new" ] && traces=$(find -H "$1" -mindepth 1 \( -path '*/cur/*' -o -name subscriptions -o -type d -name '.*' \) \
        -print -quit 2>/dev/null) && [ -z "$traces" ]
}

# print_homes SETTING SUFFIX [optional]: for the system's users. An administrator who has no mailbox may have a local
# home. With "optional", all of them may be administrators.
print_homes() {
    homes=$(list_people | cut -d: -f6 | pick_paths)
    has_mailbox=false
    for home in $homes; do
        if [ -e "$home/$2" ] || is_shared "$home"; then
            has_mailbox=true
            print_place "$1" "$home/$2" keep "$(! is_unread_maildir "$home/$2" || echo unread)"
        fi
    done
    if [ -z "$homes" ] || $has_mailbox; then
        return
    elif [ -n "${3:-}" ]; then
        echo unknown
    else
        print_place "$1" "$home/$2"
    fi
}

# list_files_among GREP_ARGUMENT…: like list_user_files, for the matching settings.
list_files_among() (
    dovecot=$(printf '%s\n' "$dovecot" | grep "$@")
    list_user_files
)

# Prints each line in the files of a passdb or userdb as its setting "line": users, or the queries of Dovecot 2.3.
list_database_lines() {
    printf '%s\n' "$dovecot" | cut -f1 | grep -E '^(pass|user)db( [^/]*)?$' | while read -r section; do
        files=$(list_files_among -F "$section/")
        [ -n "$files" ] || files=$(list_files_among ^passwd_file_path)
        for file in $files; do
            read_text "$file" | SECTION=$section awk '{ print ENVIRON["SECTION"] "/line\t" $0 }'
        done
    done
}

# Prints each place that some user may get in some namespace, after a word and a tab:
#
#   keep, drop  a path, from a setting or from a user's entry
#   home        a path within the homes of the system's users
#   optional    the same, on a server that has other users too
#   unknown     no path
#
# A namespace's setting overrides the userdb's field, which overrides the global setting. Indexes may be local.
# In the awk program, the parameters that no caller passes are local variables.
list_dovecot_places() {
    local_users=0
    ! has_local_users || local_users=1
    { printf '%s\n' "$dovecot" && list_database_lines; } | awk -F '\t' -v local_users=$local_users '
        function report(kind, path) { if (!reported[kind, path]++) print kind "\t" path }
        function get(name) { return name in config ? config[name] : "" }
        function get_driver(db) { return (db "/driver") in config ? config[db "/driver"] : substr(db, 8) }

        # The array user has the fields that a userdb returns for one user. "?" is a value that only the userdb knows.
        function set_field(name, value) {
            if (name == "mail_home") name = "home"
            if (name == "mail") name = "mail_location"
            user[name] = value
        }
        function set_words(text, prefix, words, count, i, equals, name) {
            count = split(text, words, " ")
            for (i = 1; i <= count; i++) {
                equals = index(words[i], "=")
                name = substr(words[i], 1, equals - 1)
                if (equals && sub("^" prefix, "", name)) set_field(name, substr(words[i], equals + 1))
            }
        }
        function set_fields(db, suffix, i, name) {
            for (i = 1; i <= field_count[db]; i++) {
                name = fields[db, i]
                if (sub(suffix "$", "", name)) set_field(name, config[db "/fields/" fields[db, i]])
            }
        }
        function set_queried(query, prefix, names, i) {
            split("home mail_home mail mail_path mail_inbox_path mail_alt_path", names, " ")
            for (i in names)
                if (query ~ "[^a-z_/]" prefix names[i] "[^a-z_/]" || query ~ /(select|[,.]) *[*]|namespace\//)
                    set_field(names[i], "?")
        }
        function start_user(db) {
            split("", user)
            set_words(get(db "/default_fields"), "")
            set_fields(db, ":default")
        }

        function get_effective(namespace, name, own) {
            own = name == "mail_location" ? "location" : name
            if (("namespace/" namespace "/" own) in user) return user["namespace/" namespace "/" own]
            if (("namespace " namespace "/" own) in config) return config["namespace " namespace "/" own]
            return name in user ? user[name] : get(name)
        }
        function report_path(path, kind, home) {
            if (sub(/^(~|%h|%[{]home[}])(\/|$)/, "", path)) {
                home = "home" in user ? user["home"] : get("mail_home")
                if (home == "system" && local_users) return report(userdb_count > 1 ? "optional" : "home", "./" path)
                path = home "/" path
                kind = home == "" ? "unknown" : "drop"
            }
            report(path ~ /^\// ? kind : "unknown", path)
        }
        function report_location(location, kind, parts, count, i) {
            count = split(location, parts, ":")
            if (parts[1] ~ NO_STORAGE) return
            report_path(parts[1] ~ /^[a-z]+$/ ? parts[2] : parts[1], kind)
            for (i = 2; i <= count; i++)
                if (sub(/^(INBOX|ALT)=/, "", parts[i]) && parts[i] ~ ABSOLUTE) report_path(parts[i], kind)
        }
        function report_namespace(namespace, kind, driver, path, has_inbox) {
            if (get("namespace " namespace "/type") == "shared") return # The mailboxes of other users
            if (get("namespace " namespace "/disabled") == "yes") return
            if (!("dovecot_config_version" in config)) # Dovecot 2.3
                return report_location(get_effective(namespace, "mail_location"), kind)
            driver = get_effective(namespace, "mail_driver")
            if (driver ~ NO_STORAGE) return
            report_path(get_effective(namespace, "mail_path"), kind)
            has_inbox = namespace == "inbox" || get("namespace " namespace "/inbox") == "yes"
            path = get_effective(namespace, "mail_inbox_path")
            if (has_inbox && path ~ ABSOLUTE) report_path(path, kind)
            path = get_effective(namespace, "mail_alt_path")
            if (driver ~ /dbox/ && path != "") report_path(path, kind)
        }
        function report_user(db, kind, i) {
            set_words(get(db "/override_fields"), "")
            set_fields(db, "")
            for (i = 1; i <= namespace_count; i++) report_namespace(namespaces[i], kind)
        }
        function report_entry(db, entry, parts) {
            start_user(db)
            split(entry, parts, ":")
            if (parts[6] != "") set_field("home", parts[6])
            if (sub(/^[^:]*:[^:]*:[^:]*:[^:]*:[^:]*:[^:]*:[^:]*:/, "", entry)) set_words(entry, "userdb_")
            report_user(db, "drop")
        }
        function get_query(db, query, i) {
            query = " " get(db "/query") " " get(db "/sql_query") " "
            for (i = 1; i <= field_count[db]; i++) query = query fields[db, i] " "
            if ((db "/args") in config)
                for (i = 1; i <= line_count[db]; i++) query = query lines[db, i] " "
            return tolower(query)
        }
        function report_userdb(db, driver, i, query) {
            if (driver == "passwd-file" && line_count[db]) {
                for (i = 1; i <= line_count[db]; i++) report_entry(db, lines[db, i])
                return
            }
            start_user(db)
            if (driver == "passwd") {
                if (!local_users && userdb_count > 1) return
                set_field("home", "system")
            } else if (driver == "static") {
                set_words(get(db "/args"), "")
            } else if (driver == "passwd-file") {
                set_field("home", "?")
            } else if (driver == "prefetch") {
                for (i = 1; i <= passdb_count; i++) query = query get_query(passdbs[i])
                if (query !~ /userdb_|[*]/ && userdb_count > 1) return
                set_queried(query, "userdb_")
            } else if (driver != "ldap" || (db "/args") in config) { # With LDAP, Dovecot 2.4 returns only the fields.
                query = get_query(db)
                set_queried(query ~ /select|user_attrs/ ? query : "select *", "")
            }
            report_user(db, "keep")
        }

        BEGIN { NO_STORAGE = "^(virtual|imapc|pop3c)$"; ABSOLUTE = "^[/~%?]" }
        { section = $1; sub(/\/.*/, "", section); value = substr($0, length($1) + 2) }
        $1 == section "/line" { lines[section, ++line_count[section]] = value; next }
        $1 ~ /\/location$/ && value == "" { next } # The namespace inherits mail_location.
        { config[$1] = value }
        $1 ~ /^userdb( [^\/]*)?$/ { userdbs[++userdb_count] = $1 }
        $1 ~ /^passdb( [^\/]*)?$/ { passdbs[++passdb_count] = $1 }
        $1 ~ /^namespace( [^\/]*)?$/ { namespaces[++namespace_count] = substr($1, 11) }
        index($1, section "/fields/") == 1 { fields[section, ++field_count[section]] = substr($1, length(section) + 9) }
        $1 ~ /^userdb[^\/]*\/result_success$/ && value ~ /continue/ { merges_userdbs = 1 }
        END {
            if (merges_userdbs) { report("unknown"); exit }
            if (!namespace_count) namespaces[++namespace_count] = "inbox"
            if (!userdb_count) report_user("", "keep")
            for (n = 1; n <= userdb_count; n++) {
                report_userdb(userdbs[n], get_driver(userdbs[n]))
                if (get_driver(userdbs[n]) == "static") break # Every user matches.
            }
        }'
}

get_places() { printf '%s\n' "$places" | sed -n "s/^$1\t//p"; } # KIND

print_dovecot_places() {
    setting="Dovecot's mail location"
    places=$(list_dovecot_places) || exit
    for kind in keep drop; do
        for path in $(get_places $kind | pick_paths); do
            print_place "$setting" "$path" $kind
        done
    done
    for suffix in $(get_places home); do
        print_homes "$setting" "${suffix#./}"
    done
    for suffix in $(get_places optional); do
        print_homes "$setting" "${suffix#./}" optional
    done
    printf '%s\n' "$places" | cut -f1 | sed -n '/^unknown$/p'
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

print_postfix_places() {
    base=$(read_setting virtual_mailbox_base)
    if [ -n "$base" ] && uses_agent virtual; then
        mailboxes=$(list_virtual_mailboxes | BASE=$base awk -F '\t' '{ print ENVIRON["BASE"] "/" $NF }' | pick_paths)
        for mailbox in ${mailboxes:-$base}; do
            print_place "Postfix's virtual_mailbox_base" "$mailbox" drop
        done
    fi
    delegate=$(read_setting mailbox_transport)$(read_setting mailbox_command)
    if has_local_mailboxes && uses_agent local && [ -z "$delegate" ]; then
        if [ -n "$(read_setting home_mailbox)" ]; then
            print_homes "Postfix's home_mailbox" "$(read_setting home_mailbox)"
        else
            print_place "Postfix's mail_spool_directory" "$(read_setting mail_spool_directory)"
        fi
    fi
}

require_postfix
[ -z "$dovecot_config" ] || read_dovecot
has_dovecot_mail || dovecot=''
verdicts=$(
    print_postfix_places
    [ -z "$dovecot" ] || print_dovecot_places
) || exit

# A local place decides. Shared places prove nothing while another is unknown.
known=$(printf '%s\n' "$verdicts" | grep -avx unknown)
if printf '%s\n' "$known" | grep -q ^local; then
    printf '%s\n' "$known"
elif [ -n "$known" ] && [ "$known" = "$verdicts" ]; then
    printf '%s\n' "$known"
elif [ -n "$dovecot" ]; then
    if [ -n "$known" ] || has_local_users || [ -n "$(read_setting virtual_mailbox_domains)" ]; then
        echo unknown
    fi
fi
