# shellcheck shell=sh
# shellcheck disable=SC2016,SC2086,SC2154  # for awk; lists; properties.sh sets $value
# Follows limit.sh, sockets.sh, mounts.sh, disk_users.sh and systemd/properties.sh. Needs root.
# The facts about what the services of this node have to do with each other, for `baton new` and the readiness checks.
# Each function fails if it could not look. UNIT is a service that has processes, so an instance and not its umbrella.
#
#   list_listeners       prints "KIND UNIT PLACE ADDRESS", lowest port first. KIND is listens (TCP), loopback (TCP that
#                        other machines can't reach), udp, or unix. PLACE is a port, or a path without an ADDRESS.
#   list_links UNIT…     prints "uses UNIT OTHER PLACE EVIDENCE" for the listeners of other units that a UNIT uses.
#                        EVIDENCE is "connected", or else the file that names the listener. OTHER is no infrastructure.
#                        Prints "wants UNIT PLACE" for a named port or socket *.sock without such a listener, and
#                        "unread UNIT" if the configuration was not read completely.
#   list_data_users      prints "writes|reads UNIT DIRECTORY" for the units that have a file open, or work, below the
#                        directories on stdin. UNIT may also be a scope, a job or infrastructure.
#   is_infrastructure UNIT, is_job UNIT

CONFIGURATION_LINES_MAX=100000

# True for the machine's own services: those that Baton and the share depend on, that run any user's programs, or that
# resolve names, keep logs, or watch and back up the machine.
is_infrastructure() {
    case $1 in
    ssh* | systemd-* | dbus* | user@* | rpc* | nfs* | baton* | *getty* | polkit* | NetworkManager*) return 0 ;;
    cron.* | crond.* | anacron.* | atd.* | docker.* | containerd.* | glusterd.* | ceph* | iscsid.*) return 0 ;;
    sssd* | nscd.* | unscd.* | nslcd.* | winbind.* | chrony* | ntp* | rsyslog.* | syslog-ng.* | auditd.*) return 0 ;;
    fail2ban.* | crowdsec* | monit.* | munin-node.* | collectd.* | telegraf.* | netdata.* | snmpd.*) return 0 ;;
    *exporter[.@]* | *nrpe* | *-agent.* | *-agent2.* | *beat.* | *-fd.* | *-filedaemon.*) return 0 ;;
    *) return 1 ;;
    esac
}

# Prints the timers that start the service $1. systemd knows only those that it has loaded.
list_timers() (
    set +f
    {
        systemctl show --value -p TriggeredBy -- "$1" | tr ' ' '\n'
        systemctl list-unit-files --no-legend -- "${1%.service}.timer" | cut -d ' ' -f 1
        grep -lsxF "Unit=$1" /etc/systemd/system/*.timer /lib/systemd/system/*.timer | sed 's,.*/,,'
    } | grep '[.]timer$' | sort -u
)

# True for a service that is meant to exit: a oneshot unit, or one that only a timer starts.
is_job() (
    read_properties "$1" Id,Type,RemainAfterExit,UnitFileState
    has_property RemainAfterExit no || exit 1
    if has_property Type oneshot; then
        exit 0
    fi
    has_property UnitFileState static && get_property Id && [ -n "$(list_timers "$value")" ]
)

# ---- Sockets ----

# Prints "owner INODE UNIT" for the sockets of the system's services.
list_socket_owners() (
    set +f
    find /proc/[0-9]*/fd -lname 'socket:*' -printf '%h/%l\n' 2>/dev/null | prefix_units |
        sed -n 's/^\([^ ]*\.service\) .*\[\([0-9]*\)]$/owner \2 \1/p'
)

# Prints "STATE INODE PEER_INODE PATH". Any user can put a forged line into the name of a Unix socket. Such a line repeats
# the inode of a real socket, so both are dropped.
list_unix_sockets() {
    fetch_sockets unix -a || return
    printf '%s\n' "$socket_text" | awk '
        function unsign(number) { return sprintf("%.0f", number < 0 ? number + 4294967296 : number) }
        $1 ~ /^u_/ && $(NF - 1) == "*" {
            inode = unsign($(NF - 2) + 0)
            count[inode]++
            if ($1 != "u_dgr" && NF == 8 && $5 ~ /^\/[A-Za-z0-9\/._@-]+$/ && $5 !~ /^\/(run\/user|home)\//)
                line[inode] = $2 " " inode " " unsign($NF + 0) " " $5
        }
        END { for (inode in line) if (count[inode] == 1) print line[inode] }'
}

list_listeners() {
    inet_sockets=$(list_sockets tcp -el && list_sockets udp -el) && unix_sockets=$(list_unix_sockets) || return
    printf '%s\n' "$inet_sockets" "$unix_sockets" "$(list_socket_owners)" | awk '
        { is_loopback = $9 ~ /^(127\.|::1$)/ }
        $1 == "tcp" { kind[$5] = is_loopback ? "loopback" : "listens"; place[$5] = $8 " " $9 }
        $1 == "udp" && !is_loopback { kind[$5] = "udp"; place[$5] = $8 " " $9 }
        $1 == "LISTEN" && !($2 in kind) { kind[$2] = "unix"; place[$2] = $4 }
        $1 == "owner" && ($2 in kind) { print kind[$2], $3, place[$2] }' | sort -k 3n | uniq
}

# Prints "connected UNIT PLACE ADDRESS" for the connections of each service: to a path, or to a port at any address.
list_connections() {
    unix_sockets=$(list_unix_sockets) && fetch_sockets tcp -e state established || return
    printf '%s\n' "$socket_text" "$unix_sockets" "$(list_socket_owners)" | awk '
        $1 ~ /^[0-9]/ && match($0, / ino:[0-9]+/) {
            inode = substr($0, RSTART + 5, RLENGTH - 5)
            port = address = $4
            sub(/.*:/, "", port)
            sub(/(%.*)?:[^:]*$/, "", address)
            gsub(/\[(::ffff:)?|]/, "", address)
            peer[inode] = port " " address
        }
        $1 == "ESTAB" { peer[$3] = $4 }
        $1 == "owner" && ($2 in peer) { print "connected", $3, peer[$2] }' | sort -u
}

# ---- Configurations ----

# Prints the directory in /etc that is named like the unit $1 or its instance, and the files in /etc on its command line.
list_etc_paths() {
    systemctl show -p ExecStart -- "$1" | grep -o '/etc/[^ ;]*' | grep -v '^/etc/init\.d/'
    case $1 in
    *@*) printf '%s\n' "/etc/${1%%[-@.]*}/$(systemd-escape --unescape --instance -- "$1")" ;;
    *) printf '%s\n' "/etc/${1%%[-@.]*}" ;;
    esac
}

# Prints "FILE<tab>LINE" for the lines in the files and directories on stdin, except comments. Ends with "unread" if that
# takes too long.
read_settings() {
    sort -u | tr '\n' '\0' | {
        run_limited 10 xargs -0r grep -RIHZsvE --devices=skip --exclude-dir='*-available' --exclude='*.dpkg-*' \
            --exclude='*.ucf-*' --exclude='*.rpm*' --exclude='*~' --exclude='*.bak' --exclude='*.orig' --exclude='*.dist' \
            --exclude='*sample*' --exclude='*.example' --exclude='*.proto' -e '^[[:space:]]*([#;*]|//|/[*]|$)' --
        [ $? != "$TIMED_OUT" ] || echo unread
    } | tr '\0\t' '\t '
}

# Prints the files that may hold the settings of the applications in the directories on stdin. Many keep them beside
# their public directory, a packaged one under its name in /etc, and a small one anywhere in its source.
list_application_files() {
    sed -E 's,/+$,,; s,^(/.*/.*)/(public|public_html|web|webroot|htdocs|www)$,&\n\1,' |
        sed -E 's,^/(usr/share|var/lib)/([^/]+).*,&\n/etc/\2,' | grep '^/.' | grep -vx /etc/default | sort -u | head -n 20 |
        while IFS= read -r application; do
            run_limited 3 find -L "$application" -maxdepth 2 \
                \( -name vendor -o -name node_modules -o -name '*-available' -o -iname 'default?*.*' \) \
                -prune -o -type f -size -100k -printf '%P\n' 2>/dev/null </dev/null | DIRECTORY=$application awk '
                { path = ENVIRON["DIRECTORY"] "/" $0 }
                tolower($0) ~ /conf|settings|\.(env|env\.local|ini)$|(^|\/)(db|database)\.|^index\.php$/ {
                    if (++n_settings <= 100) print path
                    next
                }
                /\.(php|inc|py|rb|pl|toml|ya?ml)$/ { sources[++n_sources] = path }
                END { for (i = 1; n_sources <= 50 && i <= n_sources; i++) print sources[i] }'
        done
}

# Postfix's settings have variables, and may leave out the host.
expand_postfix_settings() (
    PATH=$PATH:/usr/sbin:/usr/local/sbin
    case $1 in
    postfix@postfix-*) instance=${1#postfix@} ;;
    postfix.service | postfix@*) instance=postfix ;;
    *) exit 0 ;;
    esac
    directory=/etc/${instance%.service}
    { postconf -c "$directory" -nx && postconf -c "$directory" -Mx; } 2>/dev/null |
        sed -E 's/(_filter *= *):?([0-9]+)( |$)/\1localhost:\2 /g; s,argv=[^ ]*/spamc( |$),localhost:783 ,' |
        awk -v file="$directory" '{ print file "\t" $0 }'
)

# Like read_settings, for the unit $1: its command line and environment, the files that those name, its directory in /etc,
# and the applications that it runs or serves.
read_unit_settings() {
    own=$(systemctl show -p ExecStart,Environment,EnvironmentFiles,WorkingDirectory -- "$1") || return
    programs=$(printf '%s\n' "$own" | sed -En 's/^(ExecStart|EnvironmentFiles)=//p' | tr ' =' '\n' | grep '^/' |
        grep -Ev '^/(usr/)?(s?bin|lib[^/]*|share)/|^/(dev|proc|sys|run|var/log|etc/init\.d)/' | sort -u |
        while IFS= read -r program; do
            run_limited 2 find -L "$program" -maxdepth 0 -type f -size -300k 2>/dev/null </dev/null
        done)
    settings=$({
        list_etc_paths "$1"
        printf '%s\n' "$programs"
        case $1 in *@*) ;; *) printf '%s\n' "/etc/${1%%[-0-9.]*}" "/etc/${1%.service}" "/etc/${1%.service}.conf" ;; esac
    } | grep -vx -e '' -e /etc/ | read_settings)
    printf '%s\n' "$own" | sed -En 's/^(ExecStart|Environment)=//p' | sed -E 's/ (-|[A-Z_]+=)/\n\1/g' | sed 's/^/unit-file\t/'
    printf '%s\n' "$settings"
    expand_postfix_settings "$1"
    {
        printf '%s\n' "$own" | sed -n 's/^WorkingDirectory=[-!]*//p'
        printf '%s\n' "$programs" | grep -Ev '^/etc/|/s?bin/[^/]*$' | sed 's,/[^/]*$,,'
        printf '%s\n' "$settings" | grep -Eio '(^|[[:space:];{.-])(root|documentroot|alias|chdir)[[:space:]=*"]+/[^;]*' |
            tr -d '"' | awk '{ sub(/^.*=/, "", $NF); print $NF }'
    } | list_application_files | read_settings
}

# Prints "name UNIT PLACE WORD" for the words by which a client may mean a listener of $listeners without its port: the
# name of the protocol or its driver, and for a unit without a privileged port also its own name and that of its socket.
list_listener_names() {
    printf '%s\n' "$listeners" | awk '
        BEGIN {
            while ((getline <"/etc/services") > 0) if (sub(/\/tcp$/, "", $2)) protocol[$2] = $1
            protocol[24] = "lmtp"; protocol[25] = "smtp"; protocol[143] = "imap"; protocol[389] = "ldap"
            protocol[3306] = "mysql db_host dbhost"; protocol[5432] = "postgres pgsql psycopg pg_connect db_host dbhost"
            protocol[11211] = "memcache"
        }
        function add(unit, place, word) {
            sub(/d?[^a-z].*|d$/, "", word)
            if (length(word) > 3 && !(unit in is_privileged)) print "name", unit, place, word
        }
        $1 == "listens" || $1 == "loopback" {
            for (i = 1; i <= split(protocol[$3], words); i++) print "name", $2, $3, words[i]
            if ($3 < 1024) is_privileged[$2]
            if (!($2 in first)) first[$2] = $3
        }
        $1 == "unix" && $3 ~ /\.sock$/ { socket[$2] = $3 }
        END {
            for (unit in first) add(unit, first[unit], unit)
            for (unit in socket) if (!(unit in first)) add(unit, socket[unit], parts[split(socket[unit], parts, "/")])
        }'
}

# Reads the lines of list_listeners, list_listener_names and list_connections, lines "host ADDRESS", and then the settings
# of the unit $UNIT. A setting names a listener by its path, by a local host with the port, or by a local host alone. The
# port then comes from the same file, or from the name of the protocol.
MATCH_SETTINGS='
function report(other, place, evidence) {
    gsub(/[^A-Za-z0-9\/._@-]/, "?", evidence)
    if (other != unit && place != 53 && !is_reported[other]++) print "uses", unit, other, place, evidence
}
function is_local(host) { return host ~ /^(localhost|127\.[0-9]+\.[0-9]+\.[0-9]+|::1)$/ || host in is_own }
function use_port(host, port, evidence, i, is_found) {
    for (i = 1; i <= n_ports; i++) {
        is_reached = bound[i] ~ /^(\*|0\.0\.0\.0|::)$/ || bound[i] == host || host !~ /^[0-9.]+$/
        if (ports[i] == port && is_reached) { report(port_unit[i], port, evidence); is_found = 1 }
    }
    if (!is_found && evidence != "connected") print "wants", unit, port, evidence
}
function use_path(path, evidence, socket, is_found) {
    sub(/^\/var\/run\//, "/run/", path)
    for (socket in socket_unit) {
        is_tail = substr(socket, length(socket) - length(path) + 1) == path && path ~ /.\/./
        if (socket == path || is_tail) { report(socket_unit[socket], socket, evidence); is_found = 1 }
    }
    if (!is_found && path ~ /\.sock$/) print "wants", unit, path, evidence
}
function read_hosts(file, text, words, count, i, host, port) {
    gsub(/\[(ipv6:)?::1]/, "localhost", text)
    gsub(/[][]/, "", text)
    count = split(text, words, /[^a-z0-9._-]+/)
    for (i = 1; i <= count; i++) {
        host = words[i]
        if (!is_local(host)) continue
        port = words[i + 1]
        if (port == "port") port = words[i + 2]
        if (index(text, host ":" port) && port in number) port = number[port]
        if (index(text, "inet:" words[i - 1] "@")) port = words[i - 1]
        if (port ~ /^[0-9]+$/ && !index(text, host "/" port)) {
            use_port(host, port, file)
        } else if (text ~ /host[s_"\047 ]*[=:,( ]|host.*localhost|server|connect|mysqli|:\/\/|mtp:/ && host != own_name) {
            local_host[file] = host
            context[file] = context[file] " " text
        }
    }
}
BEGIN {
    unit = ENVIRON["UNIT"]
    while ((getline <"/etc/services") > 0) if (sub(/\/tcp$/, "", $2)) number[$1] = $2
}
!/\t/ {
    if ($1 == "listens" || $1 == "loopback") { ports[++n_ports] = $3; port_unit[n_ports] = $2; bound[n_ports] = $4 }
    if ($1 == "unix") { sub(/^\/var\/run\//, "/run/", $3); socket_unit[$3] = $2 }
    if ($1 == "name") { names[++n_names] = $4; name_unit[n_names] = $2; name_place[n_names] = $3 }
    if ($1 == "host") is_own[$2]
    if ($1 == "hostname") is_own[own_name = tolower($2)]
    if ($1 == "connected" && $2 == unit && NF == 3) use_path($3, "connected")
    if ($1 == "connected" && $2 == unit && NF == 4 && is_local($4)) use_port($4, $3, "connected")
    if ($1 == "unread") print "unread", unit
    next
}
++n_lines > lines_max { print "unread", unit; exit }
{
    file = substr($0, 1, index($0, "\t") - 1)
    line = substr($0, length(file) + 2, 2000)
    gsub(/\/\/+/, "/", file)
    sub(/ #.*/, "", line)
    text = tolower(line)
    for (i = 1; i <= n_names; i++) if (index(text, names[i])) has_name[file, i]
    if (text ~ /mysql|pgsql|postgres|sqlite/) has_driver[file]
    if (text ~ /^[ "-]*([a-z_.-]*(listen|bind|allow|deny|trusted|networks|destination|interfaces|server_?name)|require )/) next
    if (text ~ /port["\047]? *[=:, ][ >"\047]*[0-9]/) {
        port = text
        sub(/.*port["\047]? *[=:, ][ >"\047]*/, "", port)
        file_ports[file] = file_ports[file] " " (port + 0)
    }
    read_hosts(file, text)
    if (!index(line, "/")) next
    count = split(line, words, /[^A-Za-z0-9\/._@-]+/)
    for (i = 1; i <= count; i++) {
        sub(/^\/\/+/, "/", words[i])
        if (words[i] ~ /^\/etc\//) context[words[i]] = context[words[i]] " " words[i - 1]
        else if (words[i] ~ /.\/./) use_path(words[i], file)
    }
}
END {
    for (file in local_host) {
        for (i = 1; i <= split(file_ports[file], words); i++) use_port(local_host[file], words[i], file)
        near = context[file] " " words[split(tolower(file), words, "/")]
        for (i = 1; i <= n_names; i++) {
            if (names[i] ~ /^db_?host$/ && file in has_driver) continue
            is_privileged = name_place[i] ~ /^[0-9]+$/ && name_place[i] < 1024
            if (index(near, names[i]) || (!is_privileged && (file, i) in has_name)) report(name_unit[i], name_place[i], file)
        }
    }
}'

# Filters the output of MATCH_SETTINGS. A wanted socket may be a link to one that exists.
resolve_links() {
    while read -r verb user rest; do
        if [ "$verb" != wants ]; then
            printf '%s\n' "$verb $user${rest:+ $rest}"
        elif [ "${rest#*.sock }" = "$rest" ]; then
            printf '%s\n' "wants $user ${rest%% *}"
        elif target=$(run_limited 2 readlink -e -- "/${rest%% *}" </dev/null); then
            printf '%s\n' "$listeners" | awk -v target="$target" -v user="$user" -v evidence="${rest#* }" '
                $3 == target && $2 != user { print "uses", user, $2, target, evidence }'
        else
            printf '%s\n' "wants $user ${rest%% *}"
        fi
    done | awk '!is_printed[$1, $2, $3]++'
}

list_links() (
    export LC_ALL=C
    listeners=$(list_listeners) && connections=$(list_connections) && addresses=$(ip -o address) || exit
    listeners=$(printf '%s\n' "$listeners" | while read -r kind unit place; do
        is_infrastructure "$unit" || printf '%s\n' "$kind $unit $place"
    done)
    known=$(
        printf '%s\n' "$addresses" | awk '{ sub(/\/.*/, "", $4); print "host", $4 }'
        printf '%s\n' "hostname $(uname -n)" "$listeners" "$(list_listener_names)" "$connections"
    )
    for unit; do
        settings=$(read_unit_settings "$unit") || settings=unread
        links=$(printf '%s\n' "$known" "$settings" |
            UNIT=$unit awk -v lines_max=$CONFIGURATION_LINES_MAX "$MATCH_SETTINGS") || exit
        [ -z "$links" ] || printf '%s\n' "$links" | resolve_links
    done
)

# ---- Files ----

list_data_users() (
    set +f
    [ -r /proc/1/fd ] && find / -maxdepth 0 -printf '' || exit
    while IFS= read -r directory; do
        [ -n "$directory" ] || continue
        real=$(run_limited 2 readlink -m -- "$directory" </dev/null) || exit
        pattern=$(printf '%s\n' "$real" | sed 's/[][*?\]/\\&/g')
        find /proc/[0-9]*/fd /proc/[0-9]*/cwd \( -lname "$pattern" -o -lname "$pattern/*" \) \
            \( -name '[0-9]*' -perm -u+w -printf '%h/writes\n' -o -printf '%h/reads\n' \) 2>/dev/null |
            sort -u | prefix_units | DIRECTORY=$directory awk '
                /\/writes$/ || !($1 in verb) { verb[$1] = /\/writes$/ ? "writes" : "reads" }
                END { for (unit in verb) print verb[unit], unit, ENVIRON["DIRECTORY"] }' | sort
    done
)
