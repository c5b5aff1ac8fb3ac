/* Self-fencing: the model of lua/scripts/watcher. A watcher that reaches the share renews its lease
 * continuously, which is the worst case for a controller that waits for the lease to expire.
 *
 * The Windows watcher (lua/scripts/windows_watcher) kills the resources instead of resetting the
 * node, and has no watchdog. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OUTPUT_MAX 96
#define RETRY_MS   200 /* interval at which self-fencing retries a clean stop of the resources */

static bool is_on_windows(const struct sim *sim, int node)
{
    return sim->node[node].system == SIM_WINDOWS;
}

static int64_t renewed_ms(const struct sim_watcher *w)
{
    return w->echoed_ms > w->share_ms ? w->echoed_ms : w->share_ms;
}

static int64_t lease_expiry_ms(const struct sim *sim, int node)
{
    const struct sim_watcher *w = &sim->node[node].watcher;
    int64_t span_ms = w->lease_ms;

    if (w->grant == 0 || w->renews || w->kills) {
        return GROUP_NEVER_MS;
    }
    /* On Linux the deadline is 2 s before the end of the controller's allowance for the watchdog,
     * and systemd's watchdog a second later. */
    if (!is_on_windows(sim, node)) {
        span_ms += w->watchdog_ms - (w->hung_ms != 0 ? 1000 : 2000);
    }
    return renewed_ms(w) + (int64_t)((double)span_ms / (1 + sim->node[node].drift_ppm / 1e6));
}

/* Returns until when a watcher whose grant is revoked waits for a new one; see await_grant in
 * watch.sh. */
static int64_t grant_wait_end_ms(const struct sim *sim, int node)
{
    const struct sim_watcher *w = &sim->node[node].watcher;

    if (is_on_windows(sim, node)) {
        return renewed_ms(w) + w->lease_ms * 9 / 10;
    }
    return lease_expiry_ms(sim, node) - (w->lease_ms > 20000 ? w->lease_ms / 4 : 5000);
}

bool watcher_is_overdue(const struct sim *sim, int node)
{
    return sim->node[node].hung && lease_expiry_ms(sim, node) <= sim->now_ms;
}

void watcher_disarm(struct sim_watcher *w)
{
    w->grant = w->hung_ms = w->stop_ms = 0;
    w->renews = w->kills = false;
}

void watcher_hang(struct sim *sim, int node)
{
    struct sim_watcher *w = &sim->node[node].watcher;

    if (w->grant != 0 && is_on_windows(sim, node)) {
        watcher_disarm(w);
        w->died_unseen = true;
    } else if (w->grant != 0 && w->hung_ms == 0) {
        w->hung_ms = sim->now_ms;
    }
}

static bool can_reach_controller(const struct sim *sim, int node)
{
    const struct sim_link *back = &sim->link[SIM_NODE + node][sim->controller_place];

    return !back->cut && back->loss == 0 && back->delay_ms == 0;
}

void watcher_mark_seen_disarmed(struct sim *sim, int node)
{
    struct sim_watcher *w = &sim->node[node].watcher;

    w->was_seen = false;
    w->died_unseen = w->died_unseen && !can_reach_controller(sim, node);
}

static void stop_movable_resources(struct sim *sim, int node, bool kill)
{
    struct sim_node *at = &sim->node[node];

    at->watcher.barred_ms = at->watcher.stopping ? at->watcher.barred_ms : sim->now_ms;
    at->watcher.stopping = true;
    at->watcher.stop_ms = sim->now_ms + RETRY_MS;
    for (int i = 0; i < at->n_resources; i++) {
        if (sim_is_resource_movable(sim, at->resource[i].name)) {
            lifecycle_stop_resource(sim, node, &at->resource[i], kill);
        }
    }
}

void watcher_handle_expiry(struct sim *sim, int node)
{
    struct sim_trace trace = {
        .kind = SIM_TRACE_SELF_FENCED, .node = node, .up = sim->node[node].hung};

    if (is_on_windows(sim, node)) {
        sim->node[node].watcher.kills = true;
        stop_movable_resources(sim, node, true);
    } else {
        model_power_off_node(sim, node);
        sim->node[node].reboots = true;
        sim->node[node].off_ms = sim->now_ms;
    }
    sim_emit_trace(sim, &trace);
}

int64_t watcher_update(struct sim *sim, int node)
{
    struct sim_watcher *w = &sim->node[node].watcher;
    bool works = w->grant != 0 && w->hung_ms == 0 && !sim->node[node].hung;
    bool uses_share = works && !w->stopping && model_is_share_usable(sim, node);

    w->share_ms = w->renews ? sim->now_ms : w->share_ms;
    w->renews = uses_share && w->grant > w->attempt;
    if (w->renews) {
        w->share_ms = sim->now_ms;
        w->last_created = w->grant;
    }
    if (!works || (!w->stopping && (w->renews || !uses_share || w->grant < w->drilled))) {
        w->stop_ms = 0;
    } else if (w->stop_ms == 0) {
        w->stop_ms = sim->now_ms + w->lease_ms / 5;
    }
    if (w->stop_ms != 0 && !w->stopping && w->stop_ms < grant_wait_end_ms(sim, node)) {
        w->stop_ms = grant_wait_end_ms(sim, node);
    }
    if (sim->node[node].hung) {
        return GROUP_NEVER_MS;
    }
    return w->stop_ms != 0 && w->stop_ms < lease_expiry_ms(sim, node) ? w->stop_ms
                                                                      : lease_expiry_ms(sim, node);
}

bool watcher_may_disarm(const struct sim *sim, int node)
{
    const struct sim_node *at = &sim->node[node];

    for (int i = 0; i < at->n_resources; i++) {
        if (sim_is_resource_movable(sim, at->resource[i].name) &&
            !sim_is_resource_stopped(&at->resource[i])) {
            return false;
        }
    }
    return is_on_windows(sim, node) ||
           (!sim->node[node].share_cut && model_is_link_up(sim, SIM_NODE + node, SIM_SHARE));
}

void watcher_handle_timer(struct sim *sim, int node)
{
    struct sim_watcher *w = &sim->node[node].watcher;

    if (lease_expiry_ms(sim, node) <= sim->now_ms) {
        watcher_handle_expiry(sim, node);
    }
    if (w->stop_ms == 0 || w->stop_ms > sim->now_ms) {
        return;
    }
    if (!w->stopping) {
        w->kill_ms = (sim->now_ms + lease_expiry_ms(sim, node)) / 2;
    }
    stop_movable_resources(sim, node, w->kills || sim->now_ms >= w->kill_ms);
    if (watcher_may_disarm(sim, node) &&
        (is_on_windows(sim, node) || lifecycle_flush_writes(sim, node))) {
        watcher_disarm(w);
    } else if (!is_on_windows(sim, node) && w->grant > w->attempt && sim->now_ms >= w->kill_ms) {
        w->stopping = false;
    }
}

/* ---- Requests ---- */

/* a parsed self-fencing command; see lua/safeguards/watcher.lua */
struct watcher_request {
    const char *verb;
    int node;
    int64_t lease_ms, watchdog_ms, number;
    char *rest;
};

static bool parse_request(const struct sim *sim, char *text, struct watcher_request *request)
{
    char name[GROUP_NAME_MAX], *at = text != NULL ? strchr(text, ' ') : NULL;

    if (at == NULL) {
        return false;
    }
    snprintf(name, sizeof name, "%.*s", (int)strcspn(at + 1, " "), at + 1);
    request->verb = text;
    request->node = names_find(NODES_OF(sim), name);
    request->lease_ms = strtol(at + 1 + strlen(name), &at, 10) * 1000;
    request->watchdog_ms = strtol(at, &at, 10) * 1000;
    request->number = strtoll(at, &request->rest, 10);
    return request->node != GROUP_NOBODY;
}

static bool has_verb(const struct watcher_request *request, const char *verb)
{
    return strncmp(request->verb, verb, strlen(verb)) == 0;
}

static bool lists_lease(const struct watcher_request *request, int64_t grant)
{
    char text[24];

    snprintf(text, sizeof text, "%lld", (long long)grant);
    return grant != 0 && strstr(request->rest, text) != NULL;
}

static void fail_request(struct event *event, int16_t code)
{
    event->end = END_FAILS;
    event->code = code;
}

/* True if Windows self-fencing has failed unnoticed: its watcher died, or a process survived the
 * kill on a node that can't tell the controller. */
static bool has_failed_silently(const struct sim *sim, int node)
{
    const struct sim_node *at = &sim->node[node];
    bool reports = can_reach_controller(sim, node) && !at->hung && !at->locked &&
                   model_is_link_up(sim, sim->controller_place, SIM_NODE + node);

    return is_on_windows(sim, node) && at->on && !watcher_may_disarm(sim, node) &&
           (at->watcher.died_unseen || (at->watcher.kills && !reports));
}

/* Handles a request to revoke or confirm another node's lease. */
static void handle_remote_request(
    struct sim *sim, struct event *event, const struct watcher_request *request)
{
    struct sim_watcher *w = &sim->node[request->node].watcher;

    if (!model_is_link_up(sim, SIM_NODE + event->node, SIM_SHARE)) {
        event->end = END_TIMEOUT;
    } else if (
        !model_is_share_usable(sim, event->node) || sim->fence == SIM_FENCE_FAILS ||
        !lists_lease(request, w->last_created)) {
        fail_request(event, 1);
    } else if (has_verb(request, "regrant")) {
        if (w->stop_ms != 0 && !w->stopping && request->number > w->grant) {
            w->grant = request->number;
        }
    } else if (!has_verb(request, "confirm")) {
        w->drilled = has_verb(request, "drill") ? request->number : w->drilled;
        w->attempt = request->number > w->attempt ? request->number : w->attempt;
        event->applied = true;
    } else if (w->attempt < request->number || w->last_created > request->number) {
        fail_request(event, 3);
    } else if (has_failed_silently(sim, request->node)) {
        sim->beyond_watcher = true;
    }
    snprintf(event->payload->out, OUTPUT_MAX, "done");
}

static void arm_watcher(struct sim *sim, struct event *event, const struct watcher_request *request)
{
    struct sim_watcher *w = &sim->node[event->node].watcher;

    if (w->grant != 0) {
        w->grant = request->number > w->grant ? request->number : w->grant;
    } else if (!model_is_share_usable(sim, event->node) || sim->node[event->node].shuts_down) {
        fail_request(event, 1);
    } else {
        w->grant = w->last_created = request->number;
        w->lease_ms = request->lease_ms;
        w->watchdog_ms = request->watchdog_ms;
        w->echoed_ms = w->share_ms = sim->now_ms;
        w->stopping = w->died_unseen = false;
    }
}

/* Handles a request to arm, renew or disarm the node's own watcher. */
static void handle_local_request(
    struct sim *sim, struct event *event, const struct watcher_request *request)
{
    struct sim_watcher *w = &sim->node[event->node].watcher;
    int64_t stamp_ms = strtoll(request->rest, NULL, 10);
    bool is_incomplete = has_verb(request, "arm") && sim->node[event->node].lacks_files;

    if (has_verb(request, "arm")) {
        arm_watcher(sim, event, request);
    } else if (has_verb(request, "disarm")) {
        w->stopping = w->stopping && w->grant != 0;
        if (!w->stopping && w->grant <= request->number) {
            watcher_disarm(w);
        }
    } else if (w->grant != 0 && w->grant <= request->number && stamp_ms >= w->echoed_ms) {
        w->echoed_ms = w->hung_ms == 0 ? stamp_ms : w->echoed_ms;
        w->was_seen = true;
    }
    if (w->grant == 0) {
        watcher_mark_seen_disarmed(sim, event->node);
        snprintf(event->payload->out, OUTPUT_MAX, "none");
    } else {
        snprintf(
            event->payload->out, OUTPUT_MAX, "%s %lld %lld %lld%s",
            w->stopping ? "stopping" : "armed", (long long)w->grant, (long long)sim->now_ms,
            w->renews ? 0 : (long long)(sim->now_ms - w->share_ms) / 1000,
            is_incomplete ? "\nincomplete" : "");
    }
}

bool watcher_handle_request(struct sim *sim, struct event *event)
{
    struct watcher_request request;

    if (strncmp(event->payload->action, "watcher.", 8) != 0 || event->node == GROUP_NOBODY ||
        !parse_request(sim, event->payload->text, &request)) {
        return false;
    }
    event->payload->out = memory_calloc(1, OUTPUT_MAX);
    (request.node == event->node ? handle_local_request
                                 : handle_remote_request)(sim, event, &request);
    lifecycle_update(sim);
    return true;
}

uint64_t watcher_hash(uint64_t hash, const struct sim *sim, int node)
{
    const struct sim_watcher *w = &sim->node[node].watcher;
    int64_t left_ms = lease_expiry_ms(sim, node) - sim->now_ms;

    if (w->last_created == 0) {
        return hash;
    }
    hash = digest_mix(
        hash, (uint64_t)((w->grant != 0) | (w->grant > w->attempt) << 1 | w->stopping << 2 |
                         w->was_seen << 3 | (w->hung_ms != 0) << 4 | w->kills << 5 |
                         w->died_unseen << 6 | sim->beyond_watcher << 7));
    return w->grant == 0 || w->renews || w->kills || left_ms < 0
               ? hash
               : digest_mix(hash, (uint64_t)left_ms);
}
