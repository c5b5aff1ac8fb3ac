# shellcheck shell=sh
# shellcheck disable=SC2016  # for bash
# Offers the SMTP server on the port $2 of the address $1 a mail for $3, and sends none. Prints the first reply that is
# no success. $4 is this node's name for HELO, and $5 the command that ends the session.
run_limited 5 bash -c '
    goodbye=$4
    trap "" PIPE
    expect_success() {
        while IFS= read -r -n 500 line <&3 || exit; [[ $line == ???-* ]]; do :; done
        if [[ $line != 2* ]]; then
            printf "%s\n" "$line"
            printf %s "$goodbye" >&3
            exit 1
        fi
    }
    exec 3<>"/dev/tcp/$0/$1" || exit
    expect_success
    for command in "HELO $3" "MAIL FROM:<>" "RCPT TO:<$2>"; do
        printf "%s\r\n" "$command" >&3
        expect_success
    done
    printf %s "$goodbye" >&3
    exit 0' "$@"
