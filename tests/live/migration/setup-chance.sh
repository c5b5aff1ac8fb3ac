#!/bin/bash
# `baton migrate` while mail comes all the time, interrupted at any step in any way,
# and then brought to its end, or taken back. Whatever happens, every accepted mail is there afterwards, once,
# with its last content, and its owner can read it.
#
#   setup-chance.sh BUILD_DIRECTORY
#
# Chance decides by a seed that is printed. BATON_SEED=N begins with that one, BATON_ROUNDS=N is how many there
# are; else as many as fit in a minute, and 1000 with BATON_TEST_LONG.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
SERVICE_SETTINGS+=(smtp_port=0 imap_port=0 restarts=0)
patience=90 # seconds for one run of baton
tries=15    # runs until all is done; a person is asked for something in five of them

# ---- Servers ----------------------------------------------------------------------------------------

# The mail has a disk of its own: below its mount is an empty folder of root's.
mount_disk() { lab_on "$1" mount --bind /srv/own/disk "$MAIL"; }

fill_disk() { # SERVER MAILS
    local root disk i
    root=$(lab_disk "$1") disk=$root/srv/own/disk
    mv "$root$MAIL" "$disk" && mkdir -p "$root$MAIL" "$disk"/Domains/d1.test/Users/u{0..5} && rm "$disk/Spool/1.eml"
    for ((i = 0; i < $2; i++)); do
        printf 'old-%d 0 %*s\n' $i $((RANDOM % 4000)) x >"$disk/Domains/d1.test/Users/u$((i % 6))/old-$i.eml"
        echo "0 accepted old-$i 0"
    done >"$root/opt/diary"
    give_to_mail "$disk" && mount_disk "$1"
}
prepare_round() { fill_disk server01 300 && fill_disk server02 0 && write_configurations; }

# What the users of both servers did; smartermail-server describes the lines.
diary() { sort -sn {"$(lab_disk server01)","$(lab_disk server02)"}/opt/diary | cut -d ' ' -f 2-; }

# ---- Two people with Baton ----------------------------------------------------------------------------

# Baton on controller 1 or 2: another machine, with a state of its own. Its number is in the file pidN, and how it
# ends is the last line.
run_baton() { # CONTROLLER ARG…
    local dir=$LAB_DIR/controller
    # shellcheck disable=SC2016  # the inner shell's
    exec env --default-signal=INT,HUP ip netns exec controller unshare --mount --uts sh -c '
        hostname "controller$1" && { [ ! -e /etc/machine-id ] || mount --bind "$2/machine-id$1" /etc/machine-id; }
        pid=$2/pid$1
        shift 2
        sh -c '\''echo $$ >"$1" && shift && exec "$@"'\'' sh "$pid" "$@"
        echo "ended with $?"' \
        sh "$1" "$dir" "$LAB_BUILD/tools/baton/baton" migrate $LAB_GROUP --yes --config "$dir/baton$1.xml" "${@:2}" 2>&1
}

# The same at a terminal, where somebody says y to everything.
run_baton_at_terminal() {
    rm -f "$LAB_DIR/answers" && mkfifo "$LAB_DIR/answers"
    exec 6<>"$LAB_DIR/answers"
    printf 'y\n%.0s' {1..9} >&6
    export NO_COLOR=1 SHELL=$BASH LAB_GROUP
    export -f run_baton
    exec script -qfc "stty -echo; run_baton $*" /dev/null <&6
}

write_configurations() {
    local dir=$LAB_DIR/controller n
    for n in 1 2; do
        sed "s,\"$dir/state\",\"$dir/state$n\",; s,/control.sock,/control$n.sock," "$dir/baton.xml" >"$dir/baton$n.xml"
        echo "controller$n" >"$dir/machine-id$n"
    done
}

# ---- What happens to it -----------------------------------------------------------------------------------

WAYS=(kill int hup disk full share link by-hand second)

strike() { # WAY
    story+=" $1"
    case $1 in
    kill) kill -KILL "$(cat "$LAB_DIR/controller/pid1")" ;;
    int) kill -INT "$(cat "$LAB_DIR/controller/pid1")" ;;
    hup) # the terminal is closed
        if [ $at_terminal -eq 1 ]; then kill -KILL "$begun"; else kill -HUP "$(cat "$LAB_DIR/controller/pid1")"; fi
        ;;
    disk) lab_on server01 umount -l $MAIL ;;
    full) head -c 1G /dev/zero >"$share/.baton-filler" ;;
    share) lab_on server01 umount -l $LAB_SHARE ;;
    link) ip link set controller down ;;
    by-hand) runs server02 || lab_by_hand server01 systemctl start smartermail ;;
    second)
        [ -z "$second" ] || return 0 # one person at a time on that machine
        (run_baton 2) </dev/null >>"$LAB_DIR/said2" &
        second=$!
        ;;
    esac 2>/dev/null
    open+=("$1") struck+=" $1"
}

# What was broken is whole again.
heal() {
    local way
    for way in ${open[@]+"${open[@]}"}; do
        case $way in
        disk) mount_disk server01 ;;
        full) rm -f "$share/.baton-filler" ;;
        share) mount_share server01 ;;
        link) ip link set controller up ;;
        esac
    done
    open=()
}

# The second person sees that somebody else is at it, and takes back what they began.
second_gives_up() {
    local n
    [ -n "$second" ] || return 0
    wait "$second"
    second=
    for ((n = 0; n < tries; n++)); do
        (run_baton 2 --undo) </dev/null >>"$LAB_DIR/said2"
        [ "$(tail -n 1 "$LAB_DIR/said2")" != "ended with 0" ] || return
        tail -n 2 "$LAB_DIR/said2" | grep -q "^baton: nothing is taken back" && return
    done
    fail "the second person can't take back what they began"
}

# ---- One run, until all is done ------------------------------------------------------------------------------

# What is to happen when step `at` has ended, `after` ms later; it is healed after `hold` tenths of a second, or
# where that is 0 when Baton has ended.
draw_strikes() {
    local i
    way=() at=() after=() hold=()
    for ((i = RANDOM % 3; i >= 0; i--)); do
        way+=("${WAYS[RANDOM % ${#WAYS[@]}]}") at+=($((RANDOM % 23))) after+=($((RANDOM % 4 * (RANDOM % 150))))
        hold+=($((RANDOM % 2 * (RANDOM % 40))))
        case ${way[-1]} in
        link) hold[-1]=$((5 + RANDOM % 35)) ;; # who is asked at a terminal meanwhile is asked until it is mended
        by-hand) at[-1]=$((at[-1] % 15)) ;;    # not in the moment in which Baton starts the other server
        esac
    done
}

strike_if_due() { # STEP
    local i
    for i in "${!way[@]}"; do
        if { [ "$verb" = migrate ] && [ "$1" -ge "${at[i]}" ]; } || { [ "$verb" = undo ] && [ "$1" -le "${at[i]}" ]; }; then
            sleep "$(printf '0.%03d' "${after[i]}")"
            strike "${way[i]}"
            story+="@$1+${after[i]}"
            if [ "${hold[i]}" -gt 0 ]; then
                sleep "$((hold[i] / 10)).$((hold[i] % 10))"
                heal
            fi
            unset "way[i]"
            return
        fi
    done
}

run_once() { # ARG…: its end is in `code`
    local line part='' step=0 until=$((SECONDS + patience))
    echo "-- $verb" >>"$LAB_DIR/said"
    [ "$verb" = migrate ] || step=99
    rm -f "$LAB_DIR/controller/pid1"
    : >"$LAB_DIR/out"
    if [ $at_terminal -eq 1 ]; then
        (run_baton_at_terminal 1 "$@") >>"$LAB_DIR/out" &
    else
        (run_baton 1 "$@") </dev/null >>"$LAB_DIR/out" &
    fi
    begun=$! code='' struck=''
    disown "$begun" # or the shell would report it as killed
    exec 4<"$LAB_DIR/out" # a file: bash may crash where a signal ends it while it waits for a line
    wait_for 20 test -s "$LAB_DIR/controller/pid1"
    while [ -z "$code" ]; do
        strike_if_due $step
        if read -r line <&4; then
            line=$part${line%$'\r'} part=
            [ "$line" = y ] || echo "$line" >>"$LAB_DIR/said"
            [[ ! $line =~ ^[a-z].{10}\ ([0-9 ]+)/[0-9]+\  ]] || step=$((BASH_REMATCH[1]))
            [[ ! $line =~ ^ended\ with\ ([0-9]+) ]] || code=${BASH_REMATCH[1]}
            continue
        fi
        part+=$line
        if ! kill -0 "$begun" 2>/dev/null; then
            code=129
        elif [ $SECONDS -gt $until ]; then
            fail "baton does not end"
        fi
        sleep 0.05
    done
    exec 4<&-
    kill -KILL "$begun" 2>/dev/null # script(1) waits for more answers
    wait_for $patience not kill -0 "$(cat "$LAB_DIR/controller/pid1")" || fail "baton does not end"
    if [ "$verb" = migrate ] && [[ $struck =~ ^(\ int|\ hup)+$ ]]; then
        runs server01 || runs server02 || fail "told to stop, it leaves nobody who serves"
    fi
    heal
    second_gives_up
}

# `verb` until nothing is left to do; with `broken` only until something has happened to it.
play() { # VERB [broken]
    local n args=()
    verb=$1
    story+=" | $verb:"
    [ "$verb" = migrate ] || args=(--undo)
    for ((n = 0; n < tries; n++)); do
        run_once ${args[@]+"${args[@]}"}
        if [ $code -eq 0 ]; then
            return
        elif [ "${2-}" = broken ] && [ ${#way[@]} -eq 0 ]; then
            story+=" …"
            return
        fi
        do_as_told
    done
    fail "$verb does not come to an end"
}

# Where only a person can go on.
do_as_told() {
    local said
    said=$(tail -n 5 "$LAB_DIR/said")
    case $said in
    *"Is all of it there? If so, run this and try again: rm "*)
        story+=" (told to remove .baton-count)"
        rm -f {"$share","$own/disk"}/.baton-count
        ;;
    *"If it is, run with --undo and start again"*)
        story+=" (told to begin anew)"
        run_once --undo
        ;;
    esac
}

# ---- What came of it -----------------------------------------------------------------------------------------

fail() {
    check "$*" false
    printf '%s\nagain: BATON_SEED=%d BATON_ROUNDS=1 %s %s\n' "$story" "$seed" "$0" "$LAB_BUILD"
    printf -- '---- What Baton said\n'
    tail -n 150 "$LAB_DIR/said"
    [ ! -s "$LAB_DIR/said2" ] || { printf -- '---- … and to the second person\n' && tail -n 50 "$LAB_DIR/said2"; }
    printf -- '---- What is not the service'\''s own on the share\n'
    find "$share" \( ! -user $MAIL_OWNER -o ! -perm -u+rw \) -ls | head -n 10
    [ -z "${BATON_KEEP-}" ] || { echo "$LAB_DIR is kept until Enter" && read -r; }
    exit 1
}

# ID and state of all mail that was accepted and not deleted.
accepted() {
    diary | awk -v share="$LAB_SHARE" '
        $1 == "began" && $3 == share && sharing++ { print "two services in", $3 }
        $1 == "ended" && $3 == share { sharing-- }
        $1 == "accepted" && seen[$2]++ { print $2, "was delivered twice" }
        $1 == "accepted" || $1 == "changed" { state[$2] = $3 }
        $1 == "deleted" { delete state[$2] }
        END { for (id in state) print id, state[id] }' | sort
}

# The same of all mail in the folder that the service uses, as its owner sees it. What has not been accepted may
# be left in Spool.
there() { # HOST FOLDER
    # shellcheck disable=SC2016  # the inner shell's
    lab_on "$1" setpriv --reuid $MAIL_OWNER --regid $MAIL_OWNER --clear-groups sh -c '
        cd "$1" && find . -path ./Service -prune -o -name ".baton-*" -prune -o -name "*.eml" -exec cat {} +' sh "$2" |
        cut -d ' ' -f 1,2 | sort
}

# Sets `host` to the server that serves.
all_is_well() {
    local root id
    host=server01
    { runs server01 && ! runs server02; } || host=server02
    serves $host || fail "after $verb nobody serves"
    ! { runs server01 && runs server02; } || fail "after $verb both serve"
    lab_on $host systemctl stop smartermail
    root=$(diary | awk '$1 == "began" { root = $3 } END { print root }')
    accepted >"$LAB_DIR/accepted"
    there $host "$root" >"$LAB_DIR/there" 2>&1
    if ! diff "$LAB_DIR/accepted" "$LAB_DIR/there" >"$LAB_DIR/wrong"; then
        echo "---- < accepted, > there in $root"
        head -n 20 "$LAB_DIR/wrong"
        for id in $(awk '/^[<>]/ && !seen[$2]++ { print $2 }' "$LAB_DIR/wrong" | head -n 5); do
            diary | grep "$id "
            find "$share" "$own" "$own2" -name "$id.eml" -printf '%p %TT %CT %U %m ' -exec cut -c 1-50 {} \;
        done
        fail "after $verb the mail is not what was accepted"
    fi
    service_start $host
}

# ---- Rounds --------------------------------------------------------------------------------------------------

ENDS=("migrate" "undo" "migrate undo" "undo migrate" "undo migrate undo" "migrate undo migrate")

play_round() {
    local next began=$SECONDS
    RANDOM=$seed
    story="seed $seed" second='' open=() ends=() at_terminal=$((RANDOM % 4 > 0))
    [ $at_terminal -eq 1 ] || story+=", no terminal"
    rm -f "$LAB_DIR"/said*
    read -ra ends <<<"${ENDS[RANDOM % ${#ENDS[@]}]}"
    reset_servers prepare_round
    draw_strikes
    play migrate broken
    for next in "${ends[@]}"; do
        [ $((RANDOM % 3)) -gt 0 ] || draw_strikes
        play "$next"
        all_is_well
    done
    echo "$story | $(wc -l <"$LAB_DIR/accepted") mails, $((SECONDS - began)) s"
}

mount -t tmpfs -o size=64m share "$share" || lab_broken "no memory for the share"
setup_machines
lab_each smartermail_drop_in Environment=DIARY=/opt/diary
lab_start_client
seed=${BATON_SEED:-$((RANDOM * 32768 + RANDOM))}
rounds=${BATON_ROUNDS:-${BATON_TEST_LONG:+1000}}
for ((round = 0; round < ${rounds:-1000}; round++, seed++)); do
    [ -n "$rounds" ] || [ $SECONDS -lt 60 ] || break
    play_round
done
guard_result $host
