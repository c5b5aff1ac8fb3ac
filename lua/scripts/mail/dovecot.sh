# shellcheck shell=sh
# Follows common.sh.
# For inventory/report.sh: Dovecot's version, settings and user files.
list_entries() {
    read_dovecot
    printf 'Dovecot\tthe version\t%s\n' "$(dovecot --version)"
    printf '%s\n' "$dovecot" | awk '!/^(hostname|ssl_[a-z_]*(cert|key|dh)[a-z_]*)\t/ { print "doveconf\t" $0 }'
    for file in $(list_user_files); do
        # Only a line of a passwd-file begins with a user's name. Others, as for SQL, may begin with a password.
        if read_text "$file" | grep -q '^[[:space:]]*[a-z_]*[[:space:]]*='; then
            list_content "$file"
        else
            read_text "$file" | awk -F: -v topic="$file" '{ print topic "\t" (/^[^ {$]+:/ ? $1 : "a line") "\t" $0 }'
        fi
    done
}
