# shellcheck shell=sh
# Prints the server's own names in Postfix. Follows common.sh and inventory/names.sh.
read_setting myhostname
list_words myorigin | awk -v prefix="${host%%.*}." 'index($0, prefix) == 1'
