#!/bin/bash
# compose.sh BUILD docker|docker-2|podman: the scripts for a Compose project find its containers, and no others, however
# the project is named and whatever happens to its files. docker-2 takes Compose 2 or later from $COMPOSE or conda-forge.
# shellcheck disable=SC2016,SC2034  # scripts for the server's shell; variables for the lab
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
runtime=${2%-2} variant=$2
download "$runtime" || exit 2
if [ "$variant" = docker-2 ] && [ -z "${COMPOSE:-}" ]; then
    export COMPOSE=${DEBS%/*}/compose/bin/docker-compose
    # shellcheck source=tests/able
    [ -x "$COMPOSE" ] || . "$LAB_ROOT/tests/able" micromamba
    [ -x "$COMPOSE" ] || micromamba create -y -q -p "${COMPOSE%/bin/*}" -c conda-forge docker-compose || exit 2
fi
lab_load scripts
lab_enter systemd "$@"
LAB_SERVERS=(server01) LAB_NO_HARM=''
SYSTEMD_OPTIONS=(--system-call-filter='@keyring bpf') # for runc
export SYSTEMD_NSPAWN_API_VFS_WRITABLE=network
lab_up records
lab_serve_on server01 >/dev/null # The lab judges a client, which needs a service.
install_runtime server01 "$runtime" || lab_broken "can't install $runtime"
compose=$runtime-compose
if [ "$variant" = docker-2 ]; then
    compose='docker compose'
    lab_write server01 /usr/local/lib/docker/cli-plugins/docker-compose 755 <"$COMPOSE"
fi

prepare() { on server01 "$1" >"$LAB_DIR/prepared" 2>&1 || lab_broken "can't run $1: $(tail -n 3 "$LAB_DIR/prepared")"; }
# A status check waits for Compose without a limit, unless the test sets $wait_until.
baton() {
    SCRIPT_SETTINGS="wait_until=999999999; ${SCRIPT_SETTINGS:-}" run_scripts \
        'linux/limit.sh linux/packages.sh container/common.sh container/status.sh container/control.sh' "$1" "$runtime" "$2"
}
is() { # STATE DIRECTORY
    local line
    line=$(baton status "$2")
    echo "$line" && [[ $line =~ ^$1 ]]
}
forget() { prepare 'rm -f /run/baton-node-0/compose-*'; }
has_only_neighbour() {
    [ "$(on server01 "$runtime ps -a --format '{{.Names}} {{.Status}}'" | cut -c 1-20 | tr - _)" = 'neighbour_redis_1 Up' ]
}
stops() { baton stop "$1" && is stopped "$1" && has_only_neighbour; }
starts() { baton start "$1" && is running "$1"; }

write_project() { # FILE [LINE…]
    printf '%s\n' 'version: "3"' services: '  redis:' '    image: localhost/app' \
        '    command: /usr/bin/redis-server --port 0 --unixsocket /redis' "${@:2}" | lab_write server01 "$1"
}

# Another project runs all the time, and its directory is the parent of all others.
write_project /opt/neighbour/docker-compose.yml
prepare "cd /opt/neighbour; $compose up -d; mkdir bare releases"
top=/opt/neighbour
require "the other project runs" has_only_neighbour

check "a directory that is missing is stopped" is stopped $top/missing
check "so is a bare mount point" is stopped $top/bare
check "... where a start fails" not baton start $top/bare
check "... and a stop spares the parent's project" stops $top/bare
write_project $top/unmounted/docker-compose.yml '    env_file: /missing/app.env'
check "so is a project that needs a file from a missing disk" is stopped $top/unmounted

write_project $top/releases/1/docker-compose.yml
write_project $top/releases/2/docker-compose.yml
prepare "ln -s releases/1 $top/current"
check "a project behind a link starts" starts $top/current
prepare "ln -sfn releases/2 $top/current"
check "... still runs after the link has changed" is running $top/current
check "... and stops" stops $top/current

# podman-compose 1.0 does not read COMPOSE_FILE from .env, but follows a link to the file.
choose_file() { # DIRECTORY FILE
    write_project "$1/$2" "${@:3}"
    if [ "$runtime" = podman ]; then
        prepare "mkdir -p $1; ln -sf $2 $1/docker-compose.yml"
    else
        echo "COMPOSE_FILE=$2" | lab_write server01 "$1/.env"
    fi
}
shop=$top/shop
choose_file $shop deploy/prod.yml
check "a project whose file is in a subdirectory is stopped at first" is stopped $shop
prepare "cd $shop; $compose up -d"
check "... is seen after a start by hand" is running $shop
check "... can be killed" eval 'baton kill $shop && is stopped $shop'
check "... starts" starts $shop
prepare "cp $shop/deploy/prod.yml /opt/saved; echo '[' >>$shop/deploy/prod.yml"
check "... runs with a broken file" is running $shop
prepare "mv $shop $shop.gone"
check "... and without its directory" is running $shop
forget
check "... where it is unknown if Baton has never seen it" is unknown $shop
check "... and neither a stop nor a kill succeeds" eval '! baton stop $shop && ! baton kill $shop'
prepare "mv $shop.gone $shop; cp /opt/saved $shop/deploy/prod.yml"
check "... until it is mended" is running $shop
prepare "rm $shop/deploy/prod.yml"
check "... and it stops without its file" stops $shop
choose_file $shop deploy/prod.yml '    restart: always'
check "a restart policy in such a file is found" eval 'baton autostart $shop; [ $? = 3 ]'

if [ "$runtime" = docker ]; then
    choose_file $shop ../elsewhere/prod.yml '  extra:' '    image: localhost/app' \
        '    profiles: [extra]' '    command: /usr/bin/redis-server'
    prepare "echo COMPOSE_PROJECT_NAME=first >>$shop/.env"
    check "a named project whose file is elsewhere starts" starts $shop
    prepare "cd $shop; $compose --profile extra up -d"
    check "... includes a profile that was started by hand" is 'running.*2 of 2' $shop
    prepare "sed -i s/first/second/ $shop/.env"
    check "... runs after it was renamed" is 'running.*2 of 2' $shop
    check "... and stops" stops $shop
    prepare "cd $shop; $compose up -d; mv ../elsewhere ../elsewhere.gone"
    forget
    check "... and is not stopped if it has lost its file unseen" not is stopped $shop
    prepare "mv $top/elsewhere.gone $top/elsewhere"
    printf '#!/bin/sh\nuntil [ -e /run/go ]; do sleep 0.1; done\nexec /usr/bin/docker-compose "$@"\n' |
        lab_write server01 /opt/held/docker-compose 755
    held() { SCRIPT_SETTINGS='PATH=/opt/held:$PATH wait_until=0' "$@"; }
    check "a status check does not wait for a slow Compose" held is 'unknown.*not answered yet' $shop
    prepare 'touch /run/go'
    check "... and a later one takes its answer" wait_for held is running $shop
    forget
    printf '#!/bin/sh\nsleep 4\nexec /usr/bin/docker-compose "$@"\n' | lab_write server01 /opt/slow/docker-compose 755
    SCRIPT_SETTINGS='PATH=/opt/slow:$PATH' check "... and stops again, even if Compose 1 is slow" baton stop $shop
    check "... which leaves only the other project" eval 'is stopped $shop && has_only_neighbour'
fi
if [ "$variant" = docker-2 ]; then
    choose_file $shop deploy/prod.yml 'name: third'
    check "a project that is named in its file starts and stops" eval 'starts $shop && stops $shop'
fi

# Only the first check, which meets a new container, may wait for Compose.
count_compose_calls() {
    SCRIPT_SETTINGS='set -x' baton status "$1" 2>&1 | grep -c '^+* *ask_compose'
}
choose_file $shop deploy/prod.yml
check "an idle standby does not ask Compose again" eval 'is stopped $shop && [ "$(count_compose_calls $shop)" = 0 ]'
check "nor does an idle active node" eval 'starts $shop && [ "$(count_compose_calls $shop)" = 0 ]'

# A stand-in for ls hangs as it would on a dead share.
printf '#!/bin/sh\nexec sleep 3600\n' | lab_write server01 /opt/hanging/ls 755
hanging() { SCRIPT_SETTINGS='PATH=/opt/hanging:$PATH' "$@"; }
check "a project on a share that hangs runs" hanging is running $shop
check "... and is killed" eval 'hanging baton kill $shop && stops $shop'
forget
check "... and a standby with such a share is stopped" timed 5 "Compose's status with a hung share" hanging is stopped $shop

if [ "$runtime" = podman ]; then
    runtime=''
    SCRIPT_SETTINGS='docker() { false; }' check "Podman's project is seen after Docker was installed" is running $top
    SCRIPT_SETTINGS='command() { false; }' check "... and is unknown without the command podman" is unknown $top
fi
