# shellcheck shell=sh
# Requests the URL $2 from the address $1, and prints the HTTP status and the target of a redirect. Exits with 1 if the
# answer takes more than $3 seconds, with 3 without curl, and with 4 if it gets no connection.
command -v curl >/dev/null || exit 3
case $1 in *:*) address=[$1] ;; *) address=$1 ;; esac
if output=$(curl --disable --silent --show-error --insecure --globoff --noproxy '*' --output /dev/null \
    --connect-timeout 4 --max-time "$3" --connect-to "::$address:" --url "$2" \
    --write-out '%{num_connects} %{http_code} %{redirect_url}'); then
    printf '%s\n' "${output#* }"
elif [ "${output%% *}" = 0 ]; then
    exit 4
else
    exit 1
fi
