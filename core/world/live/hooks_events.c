/* The one table of events: `baton hooks` prints it, the manual and hooks/README.md have it, and a
 * test holds them to it. */
#include "world/live/hooks.h"

#include <string.h>

const struct hooks_event hooks_events[] = {
    {"before-move", "before a planned move stops anything; may veto it", HOOKS_ASKED},
    {"failover", "a failover begins, or a start of what runs nowhere", HOOKS_NOTIFY},
    {"failback", "a failback or an operator's move begins", HOOKS_NOTIFY},
    {"completed", "a move is done and verified", HOOKS_NOTIFY},
    {"cancelled", "a move ended before the baton changed hands", HOOKS_NOTIFY},
    {"failed", "a move ended after that; it is undone", HOOKS_NOTIFY},
    {"remedy", "a remedy or a start in place begins, is done or failed", HOOKS_NOTIFY},
    {"rogue", "a node serves without the baton; or that is over", HOOKS_NOTIFY},
    {"hold", "no move until somebody decides, or no fence worked", HOOKS_NOTIFY},
    {"paused", "an operator paused the group", HOOKS_NOTIFY},
    {"resumed", "an operator resumed it, or a hold ended by itself", HOOKS_NOTIFY},
    {"adopted", "the holder was found: it served already, or the record names it", HOOKS_NOTIFY},
    {"lease", "peers: the lease is not proven any more, or again; failsafe", HOOKS_NOTIFY},
    {"unready", "a readiness check does not pass", HOOKS_NOTIFY},
    {"ready", "all readiness checks pass again", HOOKS_NOTIFY},
    {"drilled", "a drill went well; BATON_WHY says how long clients had no answer", HOOKS_NOTIFY},
    {"drill-failed", "a drill was not made, or not to its end", HOOKS_NOTIFY},
    {"transition", "each step of each node through the machine; many", HOOKS_NOTIFY},
    {"stale", "an answer came too late and was dropped, or batond itself stood still",
     HOOKS_NOTIFY},
    {"fence", "a policy wants a node proven off; 0 says that it is", HOOKS_PROVE},
    {"fence-status", "is that node off already? Only asks; 0 says that it is", HOOKS_PROVE},
};
const size_t hooks_n_events = sizeof hooks_events / sizeof hooks_events[0];

enum hooks_role hooks_role(const char *event)
{
    size_t i;

    for (i = 0; i < hooks_n_events; i++) {
        if (strcmp(event, hooks_events[i].name) == 0) {
            return hooks_events[i].word;
        }
    }
    return HOOKS_PROVE; /* a policy counts on it: success must not be invented */
}
