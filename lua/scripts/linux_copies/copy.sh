# shellcheck shell=sh
# Copies a folder to or from the share.
# $1: a folder for its own files; $2: the source; $3: the target; $4: that of the two which is the share: there is
# kept what both had last; $5: a file on the source that is as old as what both had; $6: "live", "last"; then what
# `find` leaves out.
#
# It works from within the target: where that is unmounted meanwhile, nothing goes to the folder below.
#
# rsync says after each file how far it is. That goes to a small file, whose end is told five times a
# second: by ssh all of it would cost a tenth of the time. If nobody reads its output, the copy ends.
# Follows state.sh.
temp=$1 from=$2 to=$3 kept=$4 how=$6 date=$(date +%Y-%m-%d-%H%M%S)
shift 6
die() { printf '%s\n' "$*" >&2; exit 1; }
pid='' lost=
end() { [ -z "$pid" ] || { kill "$pid"; wait "$pid"; } 2>/dev/null; rm -rf -- "$temp"; }
trap end EXIT
trap 'exit 143' TERM HUP INT
trap '' PIPE
cd -- "$to" || exit 1
# What root could not see here, as on a share that takes it for nobody, the owner may. It would be overwritten else.
if grep -qv 'No such file or directory$' "$temp/unseen"; then
    state . "$@" >"$temp/here" 2>"$temp/unseen"
    ! grep -v 'No such file or directory$' "$temp/unseen" >&2 || exit 1
fi
marks=$kept
[ "$kept" != "$to" ] || kept=.
# All of it or nothing, also on a disk that is full; a link of that name is not followed.
put() {
    rm -f -- "$1.new" && (set -C && cat >"$1.new") && mv -fT -- "$1.new" "$1" || { rm -f -- "$1.new" && false; }
}

# ---- Is the source what it was? ----
is_pair() { [ -s "$from/.baton-pair" ] && cmp -s "$from/.baton-pair" .baton-pair; }
if [ ! -s "$kept/.baton-pair" ]; then
    [ -n "$(find "$from/." -mindepth 1 ! -path '*/.baton-*' -print -quit)" ] ||
        die "$from is empty. Is its disk mounted?"
    # One that is there stays: a target that has gone for a moment has one that matches.
    [ -s "$from/.baton-pair" ] || { od -An -N16 -tx1 /dev/urandom 2>/dev/null | put "$from/.baton-pair" &&
        touch -d "@$(($(stat -c %Y "$from/.baton-pair") - 2))" "$from/.baton-pair"; } || exit 1
    put .baton-anew </dev/null && put .baton-pair <"$from/.baton-pair" || exit 1
fi
is_pair || die "$from is not the folder of the first copy: its mark .baton-pair is gone. Is its disk mounted?"
# What is mounted below the server's own folder: a domain may have a disk of its own.
disks() {
    root=$([ "$kept" != . ] || cd -- "$from" && pwd -P) && while read -r _ _ _ _ point _; do
        point=$(printf '%b' "$point")
        case $point in "$root"/*) printf '%s\n' "${point#"$root"/}" ;; esac
    done </proc/self/mountinfo | sort
}
disks >"$temp/disks" || exit 1
[ ! -s "$kept/.baton-disks" ] || lost=$(comm -13 "$temp/disks" "$kept/.baton-disks" | paste -sd, -)
[ -z "$lost" ] || die "$lost had a disk of its own at the last copy, and has none now. Is it mounted?" \
    "If that is intended, run this and try again: rm '$marks/.baton-disks'"
[ "$kept" != . ] || put .baton-disks <"$temp/disks" || exit 1
names() { cut -z -d' ' -f8- | sort -z; }
names <"$temp/there" >"$temp/now"
# What others had on the share before the first copy is not taken back, nor what lies in their folders at its top.
if [ "$kept" != . ] && [ -s "$kept/.baton-others" ]; then
    (cd -- "$kept" && grep -zv / .baton-others | sed -z 's,^,./,' |
        xargs -0r sh -c 'find "$@" -print0' sh) 2>/dev/null | sed -z 's,^\./,,' |
        sort -zu - "$kept/.baton-others" | comm -z -13 - "$temp/now" >"$temp/ours" &&
        mv -- "$temp/ours" "$temp/now" || exit 1
fi
# What a link leads to outside is not copied, and would stay behind; one by its whole path leads from the copy to the
# old place. On the way back links to elsewhere are as they were.
links() { # WHICH
    grep -az '^l' "$temp/there" | names | (cd -- "$from" && xargs -0r sh -c 'which=$1 && shift && for link; do
        to=$(readlink -f -- "$link") && [ -e "$to" ] || continue
        case $to in "$0"/*) is=inside ;; *) is=outside ;; esac
        case $(readlink -- "$link") in /*) is=$is-whole ;; esac
        case $is in $which) printf "%s leads to %s; " "$link" "$to" ;; esac
    done' "$(pwd -P)" "$1")
}
away=
[ "$kept" != . ] || away=$(links 'outside*')
[ -z "$away" ] || die "${away}move what is there into the place of the link first, or its mail stays behind"
away=$(links inside-whole)
[ -z "$away" ] || die "${away}the copy would lead there, too: make it a relative link first (ln -sfnr)"
count=$(tr -dc '\0' <"$temp/now" | wc -c) was=0
[ ! -s "$kept/.baton-count" ] || read -r was <"$kept/.baton-count"
[ $((count * 10)) -ge $((was * 9)) ] || die "$from holds $count files and folders, and held $was at the last copy." \
    "Is all of it there? If so, run this and try again: rm '$marks/.baton-count'"

# ---- What does the target keep of a file? ----
# Found out in a folder of our own: elsewhere somebody could put a link in the file's place.
test=$(mktemp -d ./.baton-XXXXXX) || exit 1
keeps=$(
    cd -P -- "$test" && [ "$(stat -c %u .)" = "$(id -u)" ] && probe=$(mktemp ./XXXXXX) || exit 1
    keeps=
    chown --reference="$from" "$probe" 2>/dev/null
    [ "$(stat -c %u:%g "$probe")" = "$(stat -Lc %u:%g "$from")" ] || keeps="--no-owner --no-group"
    for mode in 640 604; do
        chmod $mode "$probe" 2>/dev/null
        [ "$(stat -c %a "$probe")" = $mode ] || { keeps="$keeps --no-perms" && break; }
    done
    touch -d @1000000001 "$probe" 2>/dev/null
    case $(stat -c %Y "$probe") in
    1000000001) ;;
    100000000[02]) keeps="$keeps --modify-window=2" ;;
    *) keeps="$keeps --no-times --size-only" ;;
    esac
    rm -f -- "$probe"
    echo "$keeps"
) || die "no test file can be made in $to"
rmdir -- "$test"

# ---- The copy ----
aside=.baton-replaced/$date copies=0
named() { sed -z 's,^,./,' "$1" >"$temp/named"; } # rsync takes a name with # or ; in front for a comment
watch() { # COMMAND…: while what runs as $pid goes on, it says five times a second how far that is
    while kill -0 "$pid" 2>/dev/null; do
        sleep 0.2
        { echo && "$@"; } 2>/dev/null || kill "$pid" 2>/dev/null
    done
    wait "$pid"
    code=$?
    pid=
    return $code
}
rsync_says() { tail -c 300 -- "$temp/log" && : >"$temp/log"; }
copy() { # LIST WORD…
    named "$1"
    shift
    : >"$temp/log"
    copies=$((copies + 1)) # each has a folder of its own, or it would replace what another one has moved aside
    # shellcheck disable=SC2086
    rsync -aHAXS --no-implied-dirs --numeric-ids $keeps --from0 --files-from="$temp/named" \
        --info=progress2 --no-human-readable --backup --backup-dir="$aside/$copies" "$@" ./ >>"$temp/log" &
    pid=$!
    watch rsync_says
}
if [ -e "$kept/.baton-files" ]; then
    cat "$kept/.baton-files" "$temp/now" | sort -zu >"$temp/ours"
    comm -z -23 "$temp/ours" "$temp/now" >"$temp/gone"
else
    cp "$temp/now" "$temp/ours" && : >"$temp/gone"
fi
names <"$temp/here" >"$temp/had" || exit 1
# What is here of an earlier migration may differ, and have the same size and time: until one copy has come to its
# end, all is compared by content.
: >"$temp/before"
[ ! -e "$kept/.baton-anew" ] || grep -az '^f' "$temp/here" | names | comm -z -12 - "$temp/now" >"$temp/before" || exit 1
if [ "$kept" = . ] && { [ -e .baton-anew ] || [ ! -e .baton-others ]; }; then
    find . -path . -o -path './.baton-*' -prune -o "$@" \( ! -type d -o ! -path './*/*' ! -empty \) -print0 |
        sed -z 's,^\./,,' | sort -z | comm -z -23 - "$temp/ours" |
        put .baton-others || exit 1
fi
# What the source has by now is its own.
[ "$kept" != . ] || [ ! -s .baton-others ] || comm -z -23 .baton-others "$temp/now" | put .baton-others || exit 1
put "$kept/.baton-files" <"$temp/ours" || exit 1
if [ -s "$temp/gone" ]; then # renamed: an empty source has none of them
    mkdir "$temp/none"
    copy "$temp/gone" --delete-missing-args "$temp/none/" 2>"$temp/said" || [ $? = 24 ] ||
        { cat "$temp/said" >&2; exit 1; }
    sort -zr "$temp/gone" | xargs -0r rmdir --ignore-fail-on-non-empty -- 2>/dev/null
fi
# For each file that it is given by name rsync takes three times as long as find: it gets those that differ.
look_again() { # WHAT…
    state . "$@" >"$temp/here" 2>/dev/null &
    state "$from" "$@" >"$temp/there" 2>/dev/null && wait $!
}
differing() { # prints their names, and those of links
    { comm -z -23 "$temp/there" "$temp/here" && grep -azv '^[fd] 1 ' "$temp/there"; } | names | uniq -z |
        comm -z -12 - "$temp/now"
}
pass() { # LIST WORD…
    [ ! -s "$1" ] || copy "$@" --ignore-missing-args "$from/" || { code=$? && [ "$how.$code" = live.24 ]; } ||
        exit "$code"
}
differing >"$temp/differ" || exit 1
# Where a name that differs is a hard link here, rsync would change the other names with it: it gets its own file.
grep -az '^f' "$temp/here" | grep -azv '^f 1 ' | names | comm -z -12 - "$temp/differ" | xargs -0r sh -c 'for name; do
    cp -Pp --remove-destination -- "./$name" "$0" && mv -fT -- "$0" "./$name" || exit 1
done' "./.baton-link" || exit 1
# With small files tar is three times as quick as rsync: it brings what is not here at all. What changes meanwhile, and
# what it can't do, differs afterwards. It trusts the folders that it writes to, so they must be the user's own.
grep -az '^[fd] 1 ' "$temp/there" | names | comm -z -12 - "$temp/differ" | comm -z -23 - "$temp/had" >"$temp/fresh"
if [ -s "$temp/fresh" ] && [ -z "$keeps" ] && [ -e "$temp/own" ]; then
    to_do() {
        comm -z -23 "$temp/there" "$temp/here" | tr '\n\0' ' \n' |
            awk '/^f/ { files++; bytes += $3 } END { printf "%d %.0f", files, bytes }'
    }
    before=$(to_do)
    tar_says() {
        written=$(sed -n 's/^wchar: //p' "/proc/$pid/io")
        [ "${written:-${before#* }}" -ge "${before#* }" ] || echo "$written $((written * 100 / ${before#* }))%"
    }
    tar -C "$from" --no-recursion --null --verbatim-files-from -T "$temp/fresh" --acls --xattrs -Scf - 2>/dev/null |
        tar --acls --xattrs --same-owner -xpf - 2>/dev/null &
    pid=$!
    watch tar_says
    look_again "$@" && differing >"$temp/differ" && after=$(to_do) || exit 1
    echo "$((${before#* } - ${after#* })) 100% (xfr#$((${before% *} - ${after% *}))"
fi
pass "$temp/differ"
pass "$temp/before" --checksum
if [ "$how" = last ]; then
    # A file that was changed again in the second in which it was copied has its old size and time.
    # So may the files in a folder that has got another name since.
    { cat "$temp/new" && (cd -- "$from" && xargs -0r sh -c 'find "$@" -type f -print0' sh) <"$temp/renamed"; } |
        sed -z 's,^\./,,' | sort -zu | comm -z -12 - "$temp/now" >"$temp/compared" &&
        copy "$temp/compared" --checksum "$from/" || exit
fi
is_pair || die "$from went away while it was copied. Is its disk mounted?"
put "$kept/.baton-files" <"$temp/now" && echo "$count" | put "$kept/.baton-count" && rm -f -- "$kept/.baton-anew" ||
    exit 1

# ---- What came of it ----
if [ -d "$aside" ]; then
    echo "@aside $(find "$aside" ! -type d -print0 | tr -dc '\0' | wc -c) $to/$aside" >&2
fi
[ "$how" = last ] || exit 0
put "$kept/.baton-copied" <"$temp/began" || exit 1
look_again "$@" && differing >"$temp/differ" &&
    names <"$temp/there" | comm -z -13 - "$temp/now" >>"$temp/differ" || exit 1
named "$temp/differ"
# shellcheck disable=SC2086
rsync -aHO --no-implied-dirs --numeric-ids $keeps --from0 --files-from="$temp/named" --dry-run \
    --itemize-changes "$from/" ./ >"$temp/log" || exit
wrong=$(grep -m 3 -E '^[<>ch.*][fdLDS]' "$temp/log")
[ -z "$wrong" ] || die "the copy is not the same as its source: $(echo "$wrong" | cut -c13- | paste -sd, -)"
others=$(grep -az '^f' "$temp/here" | names | comm -z -23 - "$temp/now" | tr -dc '\0' | wc -c)
named "$temp/now"
sizes=$(cd -- "$from" && xargs -0r stat -c '%f %s' <"$temp/named" |
    awk '/^8/ { files++; bytes += $2 } END { printf "%d %.0f", files, bytes }')
files=${sizes% *} bytes=${sizes#* } new=$(tr -dc '\0' <"$temp/compared" | wc -c)
echo "$date: $files files with $bytes bytes of $from are here, as they are there;" \
    "$new that had changed since the first copy were compared by content." | put "$kept/.baton-proof" || exit 1
echo "@proof $files $bytes $new $others" >&2
