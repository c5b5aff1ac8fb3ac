/* A fence drill: a drill (drill.c) whose first move fences the active node instead of stopping it.
 * The drill passes only if that node has rebooted. */
#include "engine/controller/internal.h"

#include <stdio.h>
#include <string.h>

static bool uses_self_fence(const struct group *g)
{
    return g->rules.drill_fence == g->rules.self_fence;
}

/* Returns true if fencing is done by a Windows node itself, which kills services but stays up. */
static bool only_kills_services(const struct controller *c, int node)
{
    const char *transport = policy_site(c->policy)->node[node].transport;

    return uses_self_fence(c->group) && strcmp(transport, "ssh") != 0;
}

/* Checks that the active node is set to fence itself when its lease expires. */
static enum baton_err check_self_fence(const struct group *g, struct baton_error *error)
{
    const char *detail = "";
    double lease_s = 0;

    for (int i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].role == GROUP_ROLE_WATCHER) {
            detail = g->node[g->owner].health.probe[i].detail;
            lease_s = g->node[g->owner].health.probe[i].value;
        }
    }
    if (lease_s > 0) {
        return BATON_OK;
    }
    return baton_fail(
        error, BATON_REFUSED, "self-fencing is not armed on %s: %s. See `baton preflight %s`",
        g->node[g->owner].name, detail, g->name);
}

enum baton_err drill_fence_check(const struct controller *c, int node, struct baton_error *error)
{
    const struct group *g = c->group;

    if (drill_check_supported(c, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (g->rules.drill_fence == 0) {
        return baton_fail(
            error, BATON_REFUSED, "%s has no fence%s: add a <fence>; see baton-fencing(7)", g->name,
            g->rules.n_fences > 0 ? " that resets a node or switches it off" : "");
    }
    if (holds_check(g, &(struct hold_request){.kind = HOLD_DRILL, .node = GROUP_NOBODY}, error) !=
        BATON_OK) {
        return BATON_REFUSED;
    }
    if (g->owner == GROUP_NOBODY || (node != GROUP_NOBODY && node != g->owner)) {
        return baton_fail(
            error, BATON_REFUSED, "a drill fences only the active node, and that is %s now",
            group_node_name(g, g->owner));
    }
    if (policy_site(c->policy)->is_local[g->owner]) {
        return baton_fail(
            error, BATON_REFUSED,
            "%s is the controller's own machine, and nobody would take over after its reset: first "
            "run `baton failover %s`",
            g->node[g->owner].name, g->name);
    }
    if (uses_self_fence(g) && check_self_fence(g, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (g->node[g->owner].status.known_boot == 0 && !only_kills_services(c, g->owner)) {
        return baton_fail(
            error, BATON_REFUSED, "%s has not reported its boot ID, so a reset could not be proven",
            g->node[g->owner].name);
    }
    return BATON_OK;
}

enum baton_err controller_preview_fence_drill(
    const struct controller *controller, char warning[CONTROLLER_WARNING_MAX],
    struct baton_error *error)
{
    const struct group *g = controller->group;
    int standby = GROUP_NOBODY;
    const char *effect;

    if (drill_fence_check(controller, GROUP_NOBODY, error) != BATON_OK ||
        drill_check_preconditions(controller, false, &standby, error) != BATON_OK) {
        return BATON_REFUSED;
    }
    if (only_kills_services(controller, g->owner)) {
        effect = "will have its services KILLED, and what they have not written is lost";
    } else if (uses_self_fence(g)) {
        effect = "will be RESET without a shutdown. Everything on it ends, and "
                 "data that is not on disk is lost";
    } else {
        effect = "will be SWITCHED OFF or RESET without a shutdown. Everything on "
                 "it ends, and data that is not on disk is lost";
    }
    snprintf(
        warning, CONTROLLER_WARNING_MAX,
        "the active node %s %s. %s is down until the fence (%s) has ended and %s has started.",
        g->node[g->owner].name, effect, g->name, g->rules.fence[g->rules.drill_fence - 1].name,
        g->node[standby].name);
    return BATON_OK;
}

enum group_answer drill_fence_result(const struct controller *c)
{
    const struct drill *d = &c->drill;
    const struct group_node *n = &c->group->node[d->state.home];

    if (only_kills_services(c, d->state.home) || n->status.known_boot != d->boot) {
        return GROUP_YES;
    }
    return n->status.boot != 0 && n->status.running != GROUP_UNSURE &&
                   n->status.seen_ms > d->ended_ms
               ? GROUP_NO
               : GROUP_UNSURE;
}

const char *drill_fence_describe(const struct controller *c)
{
    return only_kills_services(c, c->drill.state.home) ? "has fenced itself"
                                                       : "was fenced, and has booted again";
}
