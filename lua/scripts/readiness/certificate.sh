# shellcheck shell=sh
# shellcheck disable=SC2016  # for bash
# Runs on the controller. Prints when the certificate on the port $2 of the address $1 begins and ends, in seconds since
# 1970, and its last day. Prints nothing if the port shows no certificate. Ends the session with the command $4, after a
# greeting that begins with $3; both may be empty. $5 … are options of openssl s_client.
export LC_ALL=C
export SSL_CERT_FILE=/dev/null # Nothing is verified, and loading the trusted certificates takes most of the time.
for program in openssl bash; do
    if ! command -v $program >/dev/null; then
        echo "the controller lacks the program $program" >&2
        exit 1
    fi
done
session=$(run_limited 8 bash -c '
    host=$0 port=$1 greeting=$2 goodbye=$3
    shift 3
    trap "" PIPE
    # Prints the lines of the server up to the last one of a reply that begins with $1, or of a refusal.
    read_reply() {
        while IFS= read -r line <&3; do
            printf "%s\n" "$line"
            case $line in
            [0-9][0-9][0-9]-*) ;;
            "$1"* | [45][0-9][0-9]" "*) return ;;
            esac
        done
    }
    # s_client would send STARTTLS even to a server that does not offer it, and then leave without a goodbye.
    if [ "$*" = "-starttls smtp" ]; then
        exec 3<>"/dev/tcp/$host/$port" || exit
        if [[ $(read_reply "$greeting") == "$greeting"* ]]; then
            printf "EHLO mail.example.com\r\n" >&3 # the name that s_client gives
            offers=$(read_reply 250)
        fi
        printf %s "$goodbye" >&3
        exec 3<&-
        [[ ${offers^^} == *STARTTLS* ]] || exit
    fi
    [[ $host != *:* ]] || host=[$host]
    coproc openssl s_client -nocommands -connect "$host:$port" "$@"
    exec 3<&"${COPROC[0]}" 4>&"${COPROC[1]}" {COPROC[1]}>&-
    if [ -n "$greeting" ] && [ "$1" != -starttls ]; then
        read_reply "$greeting"
    fi
    # After a goodbye the server must close first, or Postfix logs a lost connection.
    printf %s "$goodbye" >&4
    [ -n "$goodbye" ] || exec 4>&-
    cat <&3' "$@" 2>/dev/null)
dates=$(printf '%s\n' "$session" | openssl x509 -noout -dates 2>/dev/null) || exit 0
date -u -d "$(printf '%s\n' "$dates" | sed -n 's/^notBefore=//p')" +%s
# The end of the year 9999 means "never" (RFC 5280, 4.1.2.5). The date of uutils rejects that day.
date -u -d "$(printf '%s\n' "$dates" | sed -n 's/Dec 31 \(.* 9999 \)/Jan 1 \1/; s/^notAfter=//p')" '+%s %F'
