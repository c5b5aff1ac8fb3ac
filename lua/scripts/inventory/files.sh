# shellcheck shell=sh
# For report.sh: the files $1, $2 … and those below them. The topic is the given path.
list_entries() {
    for path; do
        if [ -e "$path" ]; then
            sums=$(find -H "$path" -xtype f -exec sha256sum {} +) || return
            printf '%s\n' "$sums" | ROOT=$path awk -v OFS='\t' '{
                name = substr($0, 67 + length(ENVIRON["ROOT"]))
                sub(/^\//, "", name)
                print ENVIRON["ROOT"], (name == "" ? "the content" : name), $1
            }'
        fi
    done
}
