# shellcheck shell=sh
# For report.sh: the files $1, $2 … and those below them. The topic is the given path. The lines of $ACCEPTED are paths
# that may differ.

# Prints the files in and below $1, without backups, and without the tables that postmap has built from another file.
list_files() {
    files=$(find -H "$1" -xtype f) || return
    printf '%s\n' "$files" | sort | ROOT=$1 awk 'BEGIN { count = split(ENVIRON["ACCEPTED"], accepted, "\n") }
        { is_listed[$0 ".db"] = 1 }
        $0 != ENVIRON["ROOT"] && /(~|\.(bak|orig|swp|dpkg-[a-z]+|ucf-[a-z]+|rpmnew|rpmsave))$/ { next }
        $0 == "" || is_listed[$0] { next }
        {
            for (i = 1; i <= count; i++) if (index($0 "/", accepted[i] "/") == 1) next
            print
        }'
}

# Prints "CHECKSUM  PATH" for the files in the lines of $1. Those that name a server follow again, with the name masked.
sum_files() {
    printf '%s' "$1" | tr '\n' '\0' | xargs -0 -r sha256sum || return
    [ -n "$OWN_NAMES" ] || return 0
    printf '%s' "$1" | tr '\n' '\0' | xargs -0 -r grep -IlwF -e "$(printf '%s\n' "$OWN_NAMES" | tr ' ' '\n')" |
        while IFS= read -r file; do
            printf '%.64s  %s\n' "$(mask_names <"$file" | sha256sum)" "$file"
        done
}

list_entries() {
    for path; do
        if [ -e "$path" ]; then
            files=$(list_files "$path") && sums=$(sum_files "$files") || return
            printf '%s\t.\texists\n' "$path"
            printf '%s\n' "$sums" | ROOT=$path awk -v OFS='\t' 'NF > 0 {
                    name = substr($0, 67 + length(ENVIRON["ROOT"]))
                    sub(/^\//, "", name)
                    sums[name == "" ? "the content" : name] = $1
                }
                END { for (name in sums) print ENVIRON["ROOT"], name, sums[name] }'
        fi
    done
}
