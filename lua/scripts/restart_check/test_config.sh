# shellcheck shell=sh
# shellcheck disable=SC2046,SC2086  # options are lists
# Tests the configuration of a service, and changes nothing that its start would not. With "declared" as $1, the other
# arguments are a test. With "known", they are the command that starts the service, and this script knows the test.
set -f
PATH=$PATH:/usr/sbin:/usr/local/sbin
mode=$1 program=$2
shift 2
[ "$mode" = known ] || exec "$program" "$@"
program=$(command -v "$program") || exit # A unit may name it without a directory.
arguments=$*

# get_option NAME…: prints the value of the last of those options in the start command.
get_option() { pick_options "$@" | tail -n 1 | cut -d ' ' -f 2; }

# pick_options NAME…: prints those options of the start command, each with its value.
pick_options() {
    previous=''
    for word in $arguments; do
        for name; do
            case $previous:$name:$word in
            "$name:$name":*) echo "$name $word" ;;
            *:--*:"$name"=*) echo "$name ${word#*=}" ;;
            *:-?:"$name"/*) echo "$name ${word#"$name"}" ;;
            esac
        done
        previous=$word
    done
}

# A tool that is not installed finds no fault.
run_tool() { ! command -v "$1" || "$@"; }

test_nginx() {
    directives=$(printf '%s\n' "$arguments" | sed -n 's/.*-g \(.*;\).*/\1/p')
    "$program" -t -q $(pick_options -c -p -e) ${directives:+-g "$directives"}
}

test_named() {
    root=$(get_option -t)
    run_tool named-checkconf ${root:+-t "$root"} $(get_option -c)
}

test_samba() { run_tool testparm -s $(get_option -s --configfile); }

# Only the running server can parse pg_hba.conf.
test_postgresql_cluster() {
    cluster=$(printf '%s\n' $arguments | sed -n 's,^\([0-9][0-9.]*\)[-/],\1/,p')
    settings=/etc/postgresql/$cluster/postgresql.conf
    [ -n "$cluster" ] || return 0
    owner=$(stat -c %U "$settings") || return
    as_owner=''
    [ "$(id -u)" != 0 ] || as_owner="setpriv --reuid $owner --regid $(id -g "$owner") --init-groups"
    $as_owner "/usr/lib/postgresql/${cluster%/*}/bin/postgres" -C port -D "${settings%/*}" || return
    ! $as_owner psql --cluster "$cluster" -XAtw -d postgres \
        -c "select 'pg_hba.conf: line ' || line_number from pg_hba_file_rules where error is not null" | grep . >&2
}

# Debian's init script builds the configuration anew.
test_exim_script() {
    if [ -e /etc/exim4/exim4.conf ]; then
        exim4 -bV
    else
        update-exim4.conf --check --output "$RUNTIME_DIRECTORY/config"
    fi
}

test_dhcpd_script() {
    # shellcheck disable=SC1091
    . /etc/default/isc-dhcp-server
    if [ -n "$INTERFACES$INTERFACESv4" ] || [ -z "$INTERFACESv6" ]; then
        dhcpd -t -4 -cf "${DHCPDv4_CONF:-/etc/dhcp/dhcpd.conf}" || return
    fi
    [ -z "$INTERFACESv6" ] || dhcpd -t -6 -cf "${DHCPDv6_CONF:-/etc/dhcp/dhcpd6.conf}"
}

# `postfix check` would create directories and rename queue files.
test_postfix() { postconf "$@" -n && postconf "$@" -M; }

test_postfix_instance() {
    postmulti -i "$(get_option -i)" -x postconf -n && postmulti -i "$(get_option -i)" -x postconf -M
}

case $program in
/etc/init.d/exim4) test_exim_script ;;
/etc/init.d/isc-dhcp-server) test_dhcpd_script ;;
/etc/init.d/* | /etc/rc.d/*) ;;
*/nginx | */openresty) test_nginx ;;
*/httpd | */apache2 | */apachectl | */apache2ctl) "$program" -t $(pick_options -f -d -D) ;;
*/php-fpm | */php-fpm[0-9]*) "$program" -t $(pick_options -y --fpm-config -c -p --prefix) ;;
*/haproxy) "$program" -c $(pick_options -C -f -L) ;;
*/squid) "$program" -k parse $(pick_options -f) ;;
*/postfix) test_postfix $(pick_options -c) ;;
*/postmulti) test_postfix_instance ;;
*/dovecot) doveconf $(pick_options -c) -n ;;
*/exim | */exim4) "$program" $(pick_options -C) -bV ;;
*/named) test_named ;;
*/unbound) run_tool unbound-checkconf $(get_option -c) ;;
*/dnsmasq) "$program" --test "$@" ;;
*/dhcpd) "$program" -t $(printf '%s\n' "$@" | grep -x -e -6) $(pick_options -cf) ;;
*/kea-dhcp[46]) "$program" -t "$(get_option -c)" ;;
*/smbd | */nmbd | */winbindd | */samba) test_samba ;;
*/sshd) "$program" -t $(pick_options -f -h) ;;
*/pg_ctlcluster) test_postgresql_cluster ;;
*/postgres | */postmaster) "$program" -C port "$@" ;;
*/pg_ctl) "${program%/*}/postgres" -C port $(pick_options -D) ;;
*/mariadbd | */mysqld) "$program" "$@" --datadir="$RUNTIME_DIRECTORY" --help --verbose ;;
esac
