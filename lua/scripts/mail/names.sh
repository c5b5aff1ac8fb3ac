# shellcheck shell=sh
# Prints the server's own names and addresses. Follows common.sh.
host=$(uname -n)
echo "$host ${host%%.*}"
read_setting myhostname
list_words myorigin | awk -v prefix="${host%%.*}." 'index($0, prefix) == 1'
timeout 2 hostname -f 2>/dev/null
ip -o address show scope global 2>/dev/null | awk '{ sub(/\/.*/, "", $4); print $4 }'
