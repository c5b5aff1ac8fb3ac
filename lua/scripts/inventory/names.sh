# shellcheck shell=sh
# Prints the server's own names and addresses.
host=$(uname -n)
echo "$host ${host%%.*}"
run_limited 2 hostname -f 2>/dev/null
ip -o address show scope global 2>/dev/null | awk '{ sub(/\/.*/, "", $4); print $4 }'
