#!/bin/bash
# With root_squash, .baton-fence is in the service's directory. A revocation must not go to a copy of that directory.
[ "$(id -u)" = 0 ] || { echo "skipped: this needs root" && exit 77; }
script=$(dirname "$0")/../../../lua/scripts/linux/share_users.sh
share=$(mktemp -d) || exit
trap 'rm -rf "$share"' EXIT
install -d -o 999 -g 999 -m 700 "$share/data" && chmod 555 "$share" || exit

# Without these capabilities, root has no more rights than with root_squash.
# shellcheck disable=SC2016  # for the inner shell
find_path() {
    setpriv --bounding-set -dac_override,-dac_read_search sh -c '. "$0"; find_fence_path "$@" && echo "$path"' \
        "$script" "$share/.baton-fence/mail" "$@"
}
find_path create && cp -a "$share/data" "$share/backup" && diff <(find_path) <(echo "$share/data/.baton-fence/mail")
