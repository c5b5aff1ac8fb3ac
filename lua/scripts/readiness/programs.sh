# shellcheck shell=sh
# Prints the names of the programs that this server lacks, or has in a version that Baton can't use, and exits with 3 if
# there is one. lua/readiness/programs.lua says what each is for.
missing=''
perl -Mstrict -MErrno -MSocket -e 1 || missing="$missing perl"
[ "$(find / -maxdepth 0 -readable -printf ok)" = ok ] || missing="$missing find"
[ "$(id -u)" != 0 ] || setpriv --reuid 65534 --regid 65534 --clear-groups true || missing="$missing setpriv"
command -v ss >/dev/null || missing="$missing ss"
command -v bash >/dev/null || missing="$missing bash"
[ -n "$missing" ] || exit 0
echo "missing$missing"
exit 3
