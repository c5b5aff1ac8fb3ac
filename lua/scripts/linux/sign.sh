# shellcheck shell=sh
# sign TEXT: reads the group's signing key from stdin, and prints the signature of the text; see signing.lua. The key is
# in no command line, and it also follows the text, which rules out an extension of the hash.
sign() (
    read -r key || exit
    [ -n "$key" ] || exit
    hash=$(printf '%s\n' "$key" "$1" "$key" | sha256sum) || exit
    echo "${hash%% *}"
)
