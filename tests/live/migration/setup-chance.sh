#!/bin/bash
# Runs `baton migrate` under continuous mail traffic, interrupts it at random steps with random faults, and then
# completes or undoes it. Afterwards every accepted mail must exist exactly once, with its latest content, readable by
# its owner.
#
#   setup-chance.sh BUILD_DIRECTORY
#
# The random seed is printed. BATON_SEED=N sets the first seed and BATON_ROUNDS=N the number of rounds; the default is
# as many rounds as fit in BATON_TEST_SECONDS (60).
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck source=tests/lab/setup
. "$LAB_HERE/setup"
SERVICE_SETTINGS+=(smtp_port=0 imap_port=0 restarts=0)
patience=90 # timeout of one run of baton, in seconds
tries=15    # maximum runs per migration; five of them stop for a manual step

# ---- Servers ----------------------------------------------------------------------------------------

# The mail is on a separate mount, over an empty directory that belongs to root.
mount_disk() { lab_on "$1" mount --bind /srv/own/disk "$MAIL"; }

fill_disk() { # SERVER MAILS
    local root disk i
    root=$(lab_disk "$1") disk=$root/srv/own/disk
    mv "$root$MAIL" "$disk" && mkdir -p "$root$MAIL" "$disk"/Domains/d1.test/Users/u{0..5} && rm "$disk/Spool/1.eml"
    for ((i = 0; i < $2; i++)); do
        printf 'old-%d 0 %*s\n' $i $((RANDOM % 4000)) x >"$disk/Domains/d1.test/Users/u$((i % 6))/old-$i.eml"
        echo "0 accepted old-$i 0"
    done >"$root/opt/diary"
    set_mail_owner "$disk" && mount_disk "$1"
}
prepare_round() { fill_disk server01 300 && fill_disk server02 0 && write_configurations; }

# Prints the simulated users' actions on both servers. See smartermail-server for the format.
diary() { sort -sn {"$(lab_disk server01)","$(lab_disk server02)"}/opt/diary | cut -d ' ' -f 2-; }

# ---- Two operators on two controllers -----------------------------------------------------------------

# Runs baton migrate on controller 1 or 2, each with its own host name and state. Writes the PID to the file pidN, and
# prints the exit status as the last line.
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

# Like run_baton, but on a terminal, answering y at every prompt.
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

# ---- Fault injection ----------------------------------------------------------------------------------

WAYS=(kill int hup disk full share link by-hand second)

strike() { # FAULT
    scenario+=" $1"
    case $1 in
    kill) kill -KILL "$(cat "$LAB_DIR/controller/pid1")" ;;
    int) kill -INT "$(cat "$LAB_DIR/controller/pid1")" ;;
    hup) # the terminal is closed
        if [ $run_interactive -eq 1 ]; then kill -KILL "$begun"; else kill -HUP "$(cat "$LAB_DIR/controller/pid1")"; fi
        ;;
    disk) lab_on server01 umount -l $MAIL ;;
    full) head -c 1G /dev/zero >"$share/.baton-filler" ;;
    share) lab_on server01 umount -l $LAB_SHARE ;;
    link) ip link set controller down ;;
    by-hand) runs server02 || lab_by_hand server01 systemctl start smartermail ;;
    second)
        [ -z "$second" ] || return 0 # only one run at a time on controller 2
        (run_baton 2) </dev/null >>"$LAB_DIR/said2" &
        second=$!
        ;;
    esac 2>/dev/null
    open+=("$1") struck+=" $1"
}

# Removes all injected faults.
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

# The second operator sees that another migration is running, and undoes their own.
second_gives_up() {
    local n
    [ -n "$second" ] || return 0
    wait "$second"
    second=
    for ((n = 0; n < tries; n++)); do
        (run_baton 2 --undo) </dev/null >>"$LAB_DIR/said2"
        [ "$(tail -n 1 "$LAB_DIR/said2")" != "ended with 0" ] || return
        tail -n 2 "$LAB_DIR/said2" | grep -q "^baton: nothing is undone" && return
    done
    fail "the second operator can't undo their migration"
}

# ---- Running a migration to its end -------------------------------------------------------------------

# Chooses random faults. Each is injected `after` ms after step `at` has ended, and removed after `hold` tenths of a
# second, or when baton exits if `hold` is 0.
draw_strikes() {
    local i
    way=() at=() after=() hold=()
    for ((i = RANDOM % 3; i >= 0; i--)); do
        way+=("${WAYS[RANDOM % ${#WAYS[@]}]}") at+=($((RANDOM % 26))) after+=($((RANDOM % 4 * (RANDOM % 150))))
        hold+=($((RANDOM % 2 * (RANDOM % 40))))
        case ${way[-1]} in
        link) hold[-1]=$((5 + RANDOM % 35)) ;; # must end: a prompt is repeated until the link is back
        by-hand) at[-1]=$((at[-1] % 16)) ;;    # not while Baton starts the other server
        esac
    done
}

inject_due_faults() { # STEP
    local i
    for i in "${!way[@]}"; do
        if { [ "$verb" = migrate ] && [ "$1" -ge "${at[i]}" ]; } || { [ "$verb" = undo ] && [ "$1" -le "${at[i]}" ]; }; then
            sleep "$(printf '0.%03d' "${after[i]}")"
            strike "${way[i]}"
            scenario+="@$1+${after[i]}"
            if [ "${hold[i]}" -gt 0 ]; then
                sleep "$((hold[i] / 10)).$((hold[i] % 10))"
                heal
            fi
            unset "way[i]"
            return
        fi
    done
}

run_once() { # ARGUMENT…: sets `code` to the exit status
    local line part='' step=0 until=$((SECONDS + patience))
    echo "-- $verb" >>"$LAB_DIR/said"
    [ "$verb" = migrate ] || step=99
    rm -f "$LAB_DIR/controller/pid1"
    : >"$LAB_DIR/out"
    if [ $run_interactive -eq 1 ]; then
        (run_baton_at_terminal 1 "$@") >>"$LAB_DIR/out" &
    else
        (run_baton 1 "$@") </dev/null >>"$LAB_DIR/out" &
    fi
    begun=$! code='' struck=''
    disown "$begun" # or the shell would report it as killed
    exec 4<"$LAB_DIR/out" # a file, not a pipe: bash may crash if a signal arrives during a blocking read
    wait_for test -s "$LAB_DIR/controller/pid1"
    while [ -z "$code" ]; do
        inject_due_faults $step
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
        runs server01 || runs server02 || fail "no server runs the service after an interruption"
    fi
    heal
    second_gives_up
}

# True if only the final preflight of the last run has failed, which a fault may cause.
are_steps_done() { grep -q "the steps are done" "$LAB_DIR/out"; }

# Repeats `verb` until it completes; with `broken`, only until all chosen faults have been injected.
play() { # VERB [broken]
    local n args=()
    verb=$1
    scenario+=" | $verb:"
    [ "$verb" = migrate ] || args=(--undo)
    for ((n = 0; n < tries; n++)); do
        run_once ${args[@]+"${args[@]}"}
        if [ $code -eq 0 ] || are_steps_done; then
            return
        elif [ "${2-}" = broken ] && [ ${#way[@]} -eq 0 ]; then
            scenario+=" …"
            return
        fi
        perform_manual_step
    done
    fail "$verb does not come to an end"
}

# Performs the manual step that baton's last output asks for.
perform_manual_step() {
    local said
    said=$(tail -n 9 "$LAB_DIR/said")
    case $said in
    *"Is all of it there? If so, run this and try again: rm "*)
        scenario+=" (told to remove .baton-count)"
        rm -f {"$share","$own/disk"}/.baton-count
        ;;
    *"If it is mounted, run with --undo and start again"*)
        scenario+=" (told to begin anew)"
        run_once --undo
        ;;
    esac
}

# ---- Checking the result ------------------------------------------------------------------------------

fail() {
    check "$*" false
    printf '%s\nagain: BATON_SEED=%d BATON_ROUNDS=1 %s %s\n' "$scenario" "$seed" "$0" "$LAB_BUILD"
    printf -- '---- What Baton said\n'
    tail -n 150 "$LAB_DIR/said"
    [ ! -s "$LAB_DIR/said2" ] || { printf -- '---- … and to the second person\n' && tail -n 50 "$LAB_DIR/said2"; }
    printf -- '---- What is not the service'\''s own on the share\n'
    find "$share" \( ! -user $MAIL_OWNER -o ! -perm -u+rw \) -ls | head -n 10
    [ -z "${BATON_KEEP-}" ] || { echo "$LAB_DIR is kept until Enter" && read -r; }
    exit 1
}

# Prints the ID and state of every mail that was accepted and not deleted.
accepted() {
    diary | awk -v share="$LAB_SHARE" '
        $1 == "began" && $3 == share && sharing++ { print "two services in", $3 }
        $1 == "ended" && $3 == share { sharing-- }
        $1 == "accepted" && seen[$2]++ { print $2, "was delivered twice" }
        $1 == "accepted" || $1 == "changed" { state[$2] = $3 }
        $1 == "deleted" { delete state[$2] }
        END { for (id in state) print id, state[id] }' | sort
}

# Prints the ID and state of every mail in the service's folder, read as the mail's owner. Unaccepted mail may remain in
# Spool.
there() { # HOST FOLDER
    # shellcheck disable=SC2016  # the inner shell's
    lab_on "$1" setpriv --reuid $MAIL_OWNER --regid $MAIL_OWNER --clear-groups sh -c '
        cd "$1" && find . -path ./Service -prune -o -name ".baton-*" -prune -o -name "*.eml" -exec cat {} +' sh "$2" |
        cut -d ' ' -f 1,2 | sort
}

# Checks that one server serves and has exactly the accepted mail. Sets `host` to that server.
all_is_well() {
    local root id
    host=server01
    { runs server01 && ! runs server02; } || host=server02
    promise eval '! { runs server01 && runs server02; }' || fail "after $verb both serve"
    serves $host || fail "after $verb nobody serves"
    lab_on $host systemctl stop smartermail
    root=$(diary | awk '$1 == "began" { root = $3 } END { print root }')
    accepted >"$LAB_DIR/accepted"
    there $host "$root" >"$LAB_DIR/there" 2>&1
    if ! diff "$LAB_DIR/accepted" "$LAB_DIR/there" >"$LAB_DIR/wrong"; then
        echo "BROKEN PROMISE: < accepted, > there in $root"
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
    scenario="seed $seed" second='' open=() ends=() run_interactive=$((RANDOM % 4 > 0))
    [ $run_interactive -eq 1 ] || scenario+=", no terminal"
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
    echo "$scenario | $(wc -l <"$LAB_DIR/accepted") mails, $((SECONDS - began)) s"
}

mount -t tmpfs -o size=64m share "$share" || lab_broken "no memory for the share"
setup_machines
lab_each smartermail_drop_in Environment=DIARY=/opt/diary
lab_start_client
seed=${BATON_SEED:-$((RANDOM * 32768 + RANDOM))}
for ((round = 0; round < ${BATON_ROUNDS:-1000000}; round++, seed++)); do
    [[ -n ${BATON_ROUNDS:-} || $round -eq 0 || $SECONDS -lt ${BATON_TEST_SECONDS:-60} ]] || break
    play_round
done
guard_result $host
