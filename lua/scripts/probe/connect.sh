# shellcheck shell=sh
# shellcheck disable=SC2016  # for bash
# Connects to the port $2 of the address $1. Sends the printf format $3, and reads $4 bytes, which must begin with $5.
# Exits with 4 if it does not reach the address within $6 seconds, and with 5 if the answer takes longer. Any error
# of this machine, such as a lack of ports, gives 6. Ends the session with the command $7, if that is not empty, in the
# background: a mail server may take seconds to complete its greeting, and penalises a client that speaks earlier.
# Exits with 75 if the answer begins with $8, if that is not empty.
output=$(run_limited "$6" bash -c '
    say_goodbye() {
        line=$answer SECONDS=0
        while ((SECONDS < 10)) && IFS= read -r -t 10 -n 1000 rest; do
            if [[ $line$rest != [0-9][0-9][0-9]-* ]]; then
                printf %s "$1" >&3 && read -r -t 1 -n 1000
                return
            fi
            line=
        done
    }
    exec 3<>"/dev/tcp/$0/$1" || exit
    echo connected
    printf "$2" >&3 || exit
    if [ "$3" = 0 ]; then
        exit 0
    fi
    IFS= read -r -N "$3" answer <&3 || exit
    if [[ $7 == "$answer"* ]]; then
        IFS= read -r -t 1 -n 1000 rest <&3
        [[ $answer$rest != "$7"* ]] || exit 75
    fi
    [[ $answer == "$4"* ]] || exit
    if [ -n "$6" ]; then
        say_goodbye "$6" <&3 >/dev/null 2>&1 &
    fi' "$@" 2>&1)
case $?:$output in
0:*) ;;
75:*)
    echo 'the service is full, and refuses new clients' >&2
    exit 75
    ;;
"$TIMED_OUT": | *'No route to host' | *'Network is unreachable') exit 4 ;;
"$TIMED_OUT":*)
    echo "no answer within $6 s" >&2
    exit 5
    ;;
127:*)
    echo 'bash is not installed' >&2
    exit 127
    ;;
*:connected*)
    echo 'a wrong answer, or none' >&2
    exit 1
    ;;
*)
    printf '%s\n' "${output##*: }" >&2
    case $output in *'Connection refused' | *'Connection reset'*) exit 1 ;; esac
    exit 6
    ;;
esac
