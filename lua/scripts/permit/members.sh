# shellcheck shell=sh
# shellcheck disable=SC2086  # follows systemd/members.sh; several variables are lists
# Finds the units that need a drop-in. systemd knows a member only while it is loaded, so unit files are searched too.
UNIT_PATH='/etc/systemd/system /run/systemd/system /run/systemd/generator /usr/local/lib/systemd/system /lib/systemd/system'

add_member() { is_in "$1" "$members" || members="$members $1"; }

# Prints the units and templates whose files say that they stop with one of the units $1, or trigger it.
list_declared_members() {
    grep -rsE '^(PartOf|BindsTo|StopPropagatedFrom|Unit|Service) *=' $UNIT_PATH | UNITS=" $1 " awk -F '[= ]+' '{
        for (i = 2; i <= NF; i++) {
            if ($i == "" || !index(ENVIRON["UNITS"], " " $i " ")) continue
            name = $1
            sub(/:[A-Za-z]*$/, "", name)
            sub(/[.]d\/[^\/]*[.]conf$/, "", name)
            sub(/.*\//, "", name)
            if (name ~ /[.](service|socket|timer|path|target|mount)$/) print name
        }
    }'
}

# Prints the units that trigger the service or mount $1 because they have its name.
list_namesakes() {
    stem=${1%.*}
    for suffix in socket timer path automount; do
        for directory in $UNIT_PATH; do
            if [ ! -e "$directory/$stem.$suffix" ] && [ ! -e "$directory/${stem%%@*}@.$suffix" ]; then
                continue
            fi
            case $(systemctl show --value -p Triggers -- "$stem.$suffix") in
            '' | "$1") printf '%s\n' "$stem.$suffix" ;;
            esac
            break
        done
    done
}

# A skipped mount still pulls in the check of its file system, which must not touch a disk that another node uses.
add_disk_check() {
    get_units Requires
    for word in $value; do
        case $id:$word in *.mount:systemd-fsck@*) add_member "$word" ;; esac
    done
}

# list_members UNIT…: prints those units with their members and triggers.
list_members() (
    members=''
    for name; do
        read_service "$name" add_disk_check
        # The name may be an alias, and find_guard looks for it.
        unit_type=${main_unit##*.}
        add_member "${name%".$unit_type"}.$unit_type"
        declared=$(list_declared_members "$seen")
        namesakes=$(for one in $seen; do list_namesakes "$one"; done)
        for member in $seen $declared $namesakes; do
            add_member "$member"
        done
    done
    printf '%s\n' "$members"
)
