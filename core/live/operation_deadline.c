/* What a server is told to change says how long that is good for, and what was ordered before it is
 * void. A packet may be lost, and sent again by the kernel for minutes; a virtual machine may be
 * suspended in the middle of a start. Whatever of that goes on when another server has been started
 * would make two. The check is the server's own: ssh_command.h, address_remote.c,
 * powershell_text.c. */
#include "live/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <utlist.h>

#define UPTIME_STEP_MS 10                 /* /proc/uptime has hundredths of a second */
#define ORDER_LEAP     (INT64_C(1) << 40) /* ms: more than a clock was ever wrong */

static struct live_uptime *uptime_of(struct live *live, const char *node)
{
    struct live_uptime *uptime;

    LL_FOREACH(live->uptimes, uptime)
    {
        if (strcmp(uptime->node, node) == 0) {
            break;
        }
    }
    return uptime;
}

/* It was so at some time between question and answer. What we keep is never too little, or an order
 * would come too late that did not; the quickest answer makes it exact. */
void live_heard_uptime(const struct live_request *request, const char *node, int64_t uptime_ms)
{
    struct live *live = request->live;
    struct live_uptime *uptime = uptime_of(live, node);
    int64_t most_ms = uptime_ms + UPTIME_STEP_MS - request->began_us / 1000;
    int64_t least_ms = uptime_ms - live_now_us() / 1000;

    if (uptime_ms <= 0) {
        return;
    }
    if (uptime == NULL) {
        uptime = calloc(1, sizeof *uptime);
        snprintf(uptime->node, sizeof uptime->node, "%s", node);
        uptime->ahead_ms = most_ms;
        LL_PREPEND(live->uptimes, uptime);
    }
    if (most_ms < uptime->ahead_ms || least_ms > uptime->ahead_ms) {
        uptime->ahead_ms = most_ms;
    }
}

/* Numbers are the time, so that they rise over a restart, too. */
void live_order(
    const struct live_request *request, const struct world_request *wanted, const char *node,
    struct ssh_order *order)
{
    struct live *live = request->live;
    const struct live_uptime *uptime = uptime_of(live, node);

    memset(order, 0, sizeof *order);
    if (wanted->acts && uptime != NULL) {
        order->last_ms = request->began_us / 1000 + request->timeout_ms + uptime->ahead_ms;
    }
    if (wanted->group != NULL) { /* of a look, too: the program that answers it waits for orders */
        snprintf(order->of, sizeof order->of, "%s@%s", wanted->group, node);
    }
    if (wanted->order == 0 || wanted->group == NULL) {
        return;
    }
    if (live->order_ahead_ms == 0) {
        live->order_ahead_ms = live_wall_ms(live) - world_now_ms(&live->world);
    }
    order->number = wanted->order + live->order_ahead_ms;
    order->starts = wanted->starts;
    order->asks = world_asks(wanted) != NULL;
}

void live_order_refused(struct live *live)
{
    live->order_ahead_ms += ORDER_LEAP;
}

void live_orders_free(struct live *live)
{
    struct live_uptime *uptime, *next;

    LL_FOREACH_SAFE(live->uptimes, uptime, next)
    {
        free(uptime);
    }
}
