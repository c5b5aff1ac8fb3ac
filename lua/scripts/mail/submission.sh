# shellcheck shell=sh
# shellcheck disable=SC2016,SC2154  # for bash; limit.sh sets $TIMED_OUT
# Follows linux/limit.sh and linux/sockets.sh. Waits $3 seconds for an SMTP greeting on the port $1 of this node, and
# offers no mail. $2 is plain, tls, or silent for a port that never greets. Prints "greets", "closed" if nothing listens,
# "dropped" if the connection ends, "listens" if it can't be tried, or "hangs" and the number of accepted sessions.
listeners=$(list_sockets tcp state listening "sport = :$1") || exit
address=$(printf '%s\n' "$listeners" | awk 'NR == 1 { print $9 }')
case $address in
'') echo closed && exit ;;
'*' | 0.0.0.0) address=127.0.0.1 ;;
::) address=::1 ;;
esac
if [ "$2" = silent ] || ! command -v bash >/dev/null || { [ "$2" = tls ] && ! command -v openssl >/dev/null; }; then
    echo listens
    exit
fi
greeting=$(run_limited "$3" bash -c '
    if [ "$2" = tls ]; then
        [[ $0 == *:* ]] && host=[$0] || host=$0
        coproc openssl s_client -quiet -connect "$host:$1"
        exec 3<&"${COPROC[0]}" 4>&"${COPROC[1]}"
    else
        exec 3<>"/dev/tcp/$0/$1" 4>&3
    fi
    while IFS= read -r -n 1000 line <&3 || exit 64; [[ $line == ???-* ]]; do :; done
    echo greets
    trap "" PIPE
    printf "QUIT\r\n" >&4 && read -r -t 1 -n 1000 <&3' "$address" "$1" "$2" 2>/dev/null)
case $?:$greeting in
*:greets) echo greets ;;
64:) echo dropped ;;
"$TIMED_OUT":)
    sessions=$(list_sockets tcp -e state established "sport = :$1") || exit
    echo "hangs $(printf '%s\n' "$sessions" | awk '$5 > 0' | grep -c .)"
    ;;
*)
    echo "can't connect to port $1 of $address" >&2
    exit 1
    ;;
esac
