#!/bin/bash
# The login shells are tcsh and fish, with a login message and a German locale. Baton must still move the service.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" tcsh fish locale-gen
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
LAB_LOGIN=root
lab_up records
prepare() { # SERVER SHELL FILE TEXT
    lab_on "$1" sh -ec 'localedef -i de_DE -f ISO-8859-1 /opt/de_DE
        cd ~root; mkdir -p "$(dirname "$2")"; printf "%s\n" "$3" >"$2"
        sed -i "/^root:/s|[^:]*\$|$(command -v "$1")|" /etc/passwd' sh "${@:2}"
}
greeting='setenv LOCPATH /opt; setenv LC_ALL de_DE; setenv LANGUAGE de; echo Nur mit Erlaubnis.; /usr/bin/printf %.1f 1'
prepare server01 tcsh .cshrc "$greeting" && prepare server02 fish .config/fish/config.fish "$greeting" ||
    lab_broken "can't change the logins"
greets_in_german() { lab_ssh "$1" true | grep -x 1,0; }
require "both logins greet, with a decimal comma" lab_each greets_in_german
lab_guard "${LAB_QUICK[@]}"

passes_on_the_nodes() {
    lab_baton preflight --json --config "$LAB_DIR/controller/baton.xml" >"$LAB_DIR/preflight"
    jq -e '[.groups[0].checks[] | select(.node and .outcome != "ok")] | debug | . == []' "$LAB_DIR/preflight"
}
check "preflight" passes_on_the_nodes
check "a planned move" lab_baton failover --wait
require "server01 is ready" wait_for lab_all_well server02
lab_kill_service server02
check "a failover" wait_for lab_is_active server01
