#include "live/address/neighbours.h"

#include "base/text.h"

const char neighbours_perl[] = {
#include "neighbours.pl.inc"
    '\0'};

/* Habets's arping takes -0 where the others take -D, and the others refuse -0. The node's own
 * interfaces may answer too: by multicast loopback, or if two of them are in one network. */
static const char conflict_script[] =
    "if macs=$(perl -e \"$program\" probe \"$2\" \"$1\" 2>/dev/null); then :\n"
    "elif [ \"$1\" != \"${1#*:}\" ] && command -v ndisc6 >/dev/null; then\n"
    "    macs=$(ndisc6 -q -m -n -r 1 -w 1000 \"$1\" \"$2\" 2>/dev/null)\n"
    "elif [ \"$1\" = \"${1#*:}\" ] && command -v arping >/dev/null; then\n"
    "    macs=$(for how in -0 -D; do arping $how -c 1 -w 1 -I \"$2\" \"$1\" 2>/dev/null; done |\n"
    "        grep -E '(reply|bytes) from')\n"
    "else echo \"can't ask the neighbours on $2: is it up, and is perl installed?\" >&2; exit 127\n"
    "fi\n"
    "for mac in $(echo \"$macs\" | grep -oiE '([0-9a-f]{2}:){5}[0-9a-f]{2}' | tr A-F a-f); do\n"
    "    links=$(ip -o link show) || exit 127\n"
    "    case $links in *\" $mac \"*) ;; *) echo $mac; exit 3 ;; esac\n"
    "done\n";

char *neighbours_conflict_script(void)
{
    return text_format("program='%s'\n%s", neighbours_perl, conflict_script);
}
