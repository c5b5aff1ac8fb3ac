# shellcheck shell=sh
# shellcheck disable=SC2016  # for awk and for an inner shell
# cut_paths MISSING: filters absolute paths, with \1 for a newline, and prints as much of each as every user could list.
# A file's name may be a secret, such as a session's ID. So each path in a finding passes this function.
#
# A path ends as "DIRECTORY/" at the first directory that others can't enter or list. The user nobody looks too, because
# another user's link may lead root into a private directory. MISSING says what becomes of a part that does not exist:
#
#   keep       it stays, as a pattern from a setting must
#   directory  if the file's directory is missing too, as that of a container is, only "DIRECTORY/" stays
#   drop       all of it goes, as a word from a table must. No slash follows, so the line may be empty
cut_paths() (
    paths=$(cat)
    [ -n "$paths" ] || exit 0
    cd / || exit
    as_other=''
    [ "$(id -u)" != 0 ] || as_other='setpriv --reuid 65534 --regid 65534 --clear-groups'
    {
        # shellcheck disable=SC2086  # a command prefix
        printf '%s\n' "$paths" | awk -F '/+' '
            BEGIN { print "/" }
            { path = ""; for (i = 2; i <= NF; i++) if (!seen[path = path "/" $i]++) print path }' |
            tr '\n\1' '\0\n' | $as_other xargs -0 sh -c 'find "$@" -maxdepth 0 -printf "exists%p\0"
                find -H "$@" -maxdepth 0 -type d -perm -005 -readable -executable -printf "public%p\0"' sh 2>/dev/null |
            tr '\0\n' '\n\1'
        printf '%s\n' "$paths"
    } | awk -F / -v missing="$1" '
        function cut(shown, i) {
            for (i = 2; i <= NF && $i "" != ""; i++) {
                if (!(("public" (shown == "" ? "/" : shown)) in facts)) return shown "/"
                if (!(("exists" shown "/" $i) in facts)) return cut_missing(shown, i)
                shown = shown "/" $i
            }
            return i == NF ? shown "/" : shown
        }
        function cut_missing(shown, i) {
            if (missing == "keep") return $0
            if (missing == "drop") return shown
            if ($i ~ /[?]/) return shown "/" # The caller may have replaced a control character.
            return i == NF ? $0 : substr($0, 1, length($0) - length($NF))
        }
        /^\// { gsub(/\/\/+/, "/"); print cut(); next }
        { facts[$0] }'
)
