# shellcheck shell=sh
# shellcheck disable=SC2034  # variables are shared with the other parts
# Lists the source and the target in the temporary directory $temp, and checks that this user may make the copy.
# Follows find_owner.sh and state.sh, and is followed by copy.sh, which describes the arguments.
from=$1 to=$2 kept=$3 since=$4 how=$5 user=$(id -u)
shift 5

die() {
    printf '%s\n' "$*" >&2
    exit 1
}

advice="The copy runs as user $user, who controls the local folder: correct the owners with chown -R"

# An empty mount point belongs to root, so it must be recognised before any owner is blamed.
not_a_pair="$from is not the folder of the first copy: its file .baton-pair is missing. Is its disk mounted?"
if [ -s "$kept/.baton-pair" ]; then
    if [ ! -s "$from/.baton-pair" ] || [ ! -s "$to/.baton-pair" ]; then
        die "$not_a_pair"
    fi
else
    first=$(find "$from/." -mindepth 1 ! -path '*/.baton-*' -print -quit) || exit 1
    [ -n "$first" ] || die "$from is empty. Is its disk mounted?"
fi

for folder in "$from" "$to"; do
    find_owner "$folder"
    [ -z "$controlled" ] || refuse_directory "$controlled"
    planted=$(find "$folder/" -maxdepth 1 -name '.baton-*' ! -type f ! -type d -print -quit) || exit 1
    [ -z "$planted" ] || die "$planted is a link or a special file, which Baton has not made. Remove it"
done
[ -w "$to" ] || die "$to is not writable. Is it mounted for writing? $advice"

temp=$(mktemp -d /var/tmp/baton-XXXXXX) || exit 1
trap 'rm -rf -- "$temp"' EXIT
trap 'exit 143' TERM HUP INT
[ -e "$since" ] || since=$temp
date +@%s.%N >"$temp/began"
list_files "$to" "$@" >"$temp/here" 2>"$temp/unseen" &
list_files "$from" "$@" -type f -cnewer "$since" -fprint0 "$temp/new" -false -o \
    -type d -cnewer "$since" ! -newer "$since" -fprint0 "$temp/renamed" -false -o >"$temp/there" 2>"$temp/errors"
wait
# A file that is not listed would be left out, or be overwritten without a backup.
error=$(grep -hv 'No such file or directory$' "$temp/errors" "$temp/unseen" | head -n 1)
case $error in
*'Permission denied') die "$error. $advice" ;;
?*) die "$error" ;;
esac

# Prints the first folder of a list whose "OWNER GROUP MODE" does not match the pattern.
find_other_folder() { # LIST PATTERN
    grep -az '^d' "$1" | grep -azvE -m 1 "^d 1 0 [^ ]* $2 " | cut -z -d' ' -f8- | tr -d '\0'
}
if [ "$user" = 0 ]; then
    only_root='0 (0 [0-7]*|[0-9]* [0-7]*[0145])[0145]'
    other=$(find_other_folder "$temp/there" "$only_root")
    [ -z "$other" ] || refuse_directory "$from/$other"
    other=$(find_other_folder "$temp/here" "$only_root")
    [ -z "$other" ] || refuse_directory "$to/$other"
elif [ "$kept" = "$to" ]; then
    # The copy of another user's folder would change its owner, and an undo could not write to the original.
    other=$(find_other_folder "$temp/there" "$user")
    [ -z "$other" ] || die "$from/$other belongs to another user. $advice"
    [ -O "$from" ] || die "$from belongs to another user. $advice"
fi
