/* What Baton believes of each node: the state of each resource, and whether the node is clear. No
 * other file writes either. Evidence counts from the moment when it was requested, and silence
 * changes nothing. */
#include "base/memory.h"
#include "internal.h"

#include <string.h>

#define CRASH_LOOP_MS 120000

#define BIT(belief)   (1u << (unsigned)(belief))
#define ANY           (~0u)

static const struct {
    unsigned from;
    enum group_belief to;
    const char *why;
} rules[] = {
    /* clang-format off */
    [EVIDENCE_START]       = { ANY,                  GROUP_MAY_RUN,   "may run: a start or a remediation is sent" },
    [EVIDENCE_SEEN]        = { ANY,                  GROUP_MAY_RUN,   "may run: a status shows a resource or a listener" },
    [EVIDENCE_NOT_SEEN]    = { ~BIT(GROUP_MAY_RUN),  GROUP_CLEAR,     "clear: nothing was started or seen, and all is stopped" },
    [EVIDENCE_REBOOTED]    = { ANY,                  GROUP_CLEAR,     "clear: nothing was started or seen since the boot" },
    [EVIDENCE_STOPPED]     = { ANY,                  GROUP_CLEAR,     "clear: the stop list has run" },
    [EVIDENCE_FENCED]      = { ANY,                  GROUP_CLEAR,     "clear: fenced, or confirmed stopped by an operator" },
    [EVIDENCE_PAUSE_ENDED] = { BIT(GROUP_CLEAR),     GROUP_UNCHECKED, "may run: an operator had control" },
    [EVIDENCE_NOT_MOVED]   = { BIT(GROUP_UNCHECKED), GROUP_CLEAR,     "clear: the active node still serves" },
    /* clang-format on */
};

static uint32_t count_exclusive(const struct group_rules *list)
{
    uint32_t count = 0;

    for (int i = 0; i < list->n_resources; i++) {
        count += list->resource[i].exclusive;
    }
    return count;
}

/* A status or a stop proves nothing about a resource that is added later. A replacement counts as
 * the same service. Returns true if the node was cleared for a shorter list than this one. */
static bool check_scope(struct group_node *n, const struct group_rules *list)
{
    if (n->belief == GROUP_MAY_RUN || n->belief_scope == 0 ||
        n->belief_scope >= count_exclusive(list)) {
        return false;
    }
    n->belief = GROUP_NO_RECORD;
    return true;
}

void belief_load(struct group *g, const struct group_memory *memory)
{
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].resource =
            memory_zeroed((size_t)g->rules.n_resources, sizeof(struct group_resource));
        g->node[i].belief = memory->belief[i];
        g->node[i].belief_scope = memory->belief_scope[i];
        check_scope(&g->node[i], &g->rules);
    }
}

/* The node may have booted since its last status, so the boot in which a start runs is not known.
 */
void belief_update(struct group *g, struct group_effects *fx, int node, enum evidence evidence)
{
    struct group_node *n = &g->node[node];
    struct group_record *record;
    uint32_t scope;

    if ((rules[evidence].from & BIT(n->belief)) == 0) {
        return;
    }
    scope = evidence == EVIDENCE_SEEN ? n->boot
            : evidence == EVIDENCE_START || evidence == EVIDENCE_FENCED
                ? 0
                : count_exclusive(&g->rules);
    if (n->belief == rules[evidence].to && n->belief_scope == scope) {
        return;
    }
    n->belief = rules[evidence].to;
    n->belief_scope = scope;
    record = effects_record(g, fx, GROUP_REC_BELIEF, rules[evidence].why);
    record->node = node;
    record->value[0] = n->belief;
    record->value[1] = scope;
    if (group_is_clear(n)) {
        n->listener[0] = '\0';
        n->stop_fails = 0;
        n->failing_ms = 0;
        n->instance_reported = false;
    }
}

/* ---- Resources ---- */

int belief_find(const struct group *g, int node, enum group_resource_state state)
{
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (g->node[node].resource[i].status.state == state) {
            return i;
        }
    }
    return -1;
}

bool belief_is_crash_loop(const struct group *g, int node, int resource)
{
    int64_t first_ms = g->node[node].resource[resource].restart_ms[0];

    return first_ms != 0 && g->now_ms - first_ms < CRASH_LOOP_MS;
}

static void set_state(
    const struct group *g, struct group_resource *r, enum group_resource_state state)
{
    const struct group_step_state *step = &g->operation.step;

    r->status.state = state == GROUP_RESOURCE_PENDING ? GROUP_RESOURCE_RUNNING : state;
    if (state == GROUP_RESOURCE_RUNNING && g->operation.row != NULL &&
        step->kind == GROUP_STEP_START && step->status == GROUP_STEP_RUNNING &&
        r == &g->node[step->node].resource[step->action]) {
        state = GROUP_RESOURCE_STARTING; /* The start waits for its probe. */
    }
    if (r->shown != state) {
        r->shown = state;
        r->since_ms = g->now_ms;
    }
}

static void read_resource(struct group *g, int node, int i, struct group_resource_status status)
{
    struct group_resource *r = &g->node[node].resource[i];
    bool looped = belief_is_crash_loop(g, node, i);
    bool counts = r->status.state != GROUP_RESOURCE_UNKNOWN;

    for (int k = 0; counts && k < status.restarts - r->status.restarts && k < GROUP_CRASH_LOOP;
         k++) {
        memmove(r->restart_ms, r->restart_ms + 1, sizeof r->restart_ms - sizeof r->restart_ms[0]);
        r->restart_ms[GROUP_CRASH_LOOP - 1] = g->now_ms;
    }
    if (belief_is_crash_loop(g, node, i)) {
        if (status.state != GROUP_RESOURCE_STOPPED) {
            status.state = GROUP_RESOURCE_FAILED;
            status.by_probe = false;
        }
        FORMAT_TEXT(
            status.detail, "crash loop: %d automatic restarts within two minutes",
            GROUP_CRASH_LOOP);
        if (!looped) {
            node_use_up_restarts(g, node);
        }
    }
    r->status = status;
    set_state(g, r, status.state);
}

/* A failing probe is left to the policy, because a probe can be wrong. */
static bool is_whole(const struct group_rules *list, const struct group_node *n)
{
    for (int i = 0; i < list->n_resources; i++) {
        const struct group_resource_status *status = &n->resource[i].status;

        if (status->state != GROUP_RESOURCE_RUNNING && status->state != GROUP_RESOURCE_UNKNOWN &&
            !status->by_probe) {
            return false;
        }
    }
    return true;
}

static enum group_answer runs_anything(const struct group *g, const struct group_node *n)
{
    enum group_answer runs = GROUP_NO;

    for (int i = 0; i < g->rules.n_resources; i++) {
        enum group_resource_state state = n->resource[i].status.state;

        if (g->rules.resource[i].exclusive && state != GROUP_RESOURCE_STOPPED) {
            if (state != GROUP_RESOURCE_UNKNOWN) {
                return GROUP_YES;
            }
            runs = GROUP_UNSURE;
        }
    }
    return runs;
}

static void summarize(struct group *g, int node, enum group_answer running, const char *why)
{
    struct group_node *n = &g->node[node];
    bool whole = is_whole(&g->rules, n);

    if (n->running_seen_ms == 0 || n->running != running || n->whole != whole) {
        n->status_run = 0;
        n->status_since_ms = g->now_ms;
    }
    n->running = running;
    n->whole = whole;
    n->status_run++;
    n->running_seen_ms = g->now_ms;
    SET_TEXT(n->status_why, why);
}

void belief_set_resource(
    struct group *g, int node, int resource, enum group_resource_state state, const char *detail)
{
    struct group_node *n = &g->node[node];
    struct group_resource *r = &n->resource[resource];

    set_state(g, r, state);
    r->status.by_probe = false;
    SET_TEXT(r->status.detail, detail);
    if (state == GROUP_RESOURCE_STOPPED) {
        memset(r->restart_ms, 0, sizeof r->restart_ms);
    }
    n->evidence_ms = g->now_ms;
    summarize(g, node, runs_anything(g, n), detail);
}

void belief_change_resources(struct group *g, int node, const struct group_rules *new_rules)
{
    struct group_node *n = &g->node[node];
    struct group_resource *list = memory_zeroed((size_t)new_rules->n_resources, sizeof *list);

    for (int to = 0; to < new_rules->n_resources; to++) {
        for (int from = 0; from < g->rules.n_resources; from++) {
            if (strcmp(new_rules->resource[to].name, g->rules.resource[from].name) == 0 &&
                strcmp(new_rules->resource[to].kind, g->rules.resource[from].kind) == 0) {
                list[to] = n->resource[from];
            }
        }
    }
    if (!n->managed && n->belief_scope != 0) {
        n->belief = GROUP_CLEAR; /* as the peer has reported, perhaps of the new list */
        check_scope(n, new_rules);
    } else if (check_scope(n, new_rules)) {
        belief_drop_status(g, node, "no status since a resource was added");
    } else if (
        new_rules->n_resources < g->rules.n_resources && n->running == GROUP_YES && !n->whole) {
        belief_drop_status(g, node, "no answer yet"); /* What did not run may be gone. */
    }
    memory_free(n->resource);
    n->resource = list;
    n->whole = is_whole(new_rules, n);
}

/* ---- Status ---- */

void belief_drop_status(struct group *g, int node, const char *why)
{
    g->node[node].evidence_ms = g->now_ms;
    summarize(g, node, GROUP_UNSURE, why);
}

void belief_end_pause(struct group *g, struct group_effects *fx, int node)
{
    belief_update(g, fx, node, EVIDENCE_PAUSE_ENDED);
    belief_drop_status(g, node, "no answer yet");
    g->node[node].met = false;
    g->node[node].failing_ms = 0;
}

void belief_review(struct group *g, struct group_effects *fx, int node)
{
    const struct group_node *n = &g->node[node];
    bool rebooted = n->belief == GROUP_MAY_RUN && n->belief_scope != 0 && n->boot != 0 &&
                    n->boot != n->belief_scope;

    if (n->running == GROUP_NO && n->listener[0] == '\0' && !fencing_token_pending(g, node) &&
        (!operation_is_on(g, node) || operation_is(g, DECISION_FENCE) ||
         (n->shutting_down && !step_starts_resource(g)))) {
        belief_update(
            g, fx, node,
            n->shutting_down ? EVIDENCE_STOPPED
            : rebooted       ? EVIDENCE_REBOOTED
                             : EVIDENCE_NOT_SEEN);
    }
}

static void read_answer(
    struct group *g, int node, const struct group_status *status, const char *detail)
{
    struct group_node *n = &g->node[node];
    uint32_t boot = status->boot[0] == '\0'
                        ? 0
                        : (uint32_t)(text_hash(TEXT_HASH, status->boot) % UINT32_MAX) + 1;
    bool was_up = n->met && n->whole && belief_find(g, node, GROUP_RESOURCE_UNKNOWN) < 0;

    if (n->boot != 0 && boot != 0 && boot != n->boot) {
        fencing_token_recheck(g, node);
    }
    n->boot = boot;
    n->known_boot = boot != 0 ? boot : n->known_boot;
    n->shutting_down = status->stopped_at_shutdown;
    n->has_share = status->has_share;
    n->met = true;
    if (status->recovery_ms > 0 && g->recovery_ms == 0) {
        g->recovery_ms = g->now_ms + status->recovery_ms;
    }
    SET_TEXT(n->listener, status->listener);
    for (int i = 0; i < g->rules.n_resources; i++) {
        read_resource(g, node, i, status->resource[i]);
        detail = belief_is_crash_loop(g, node, i) ? n->resource[i].status.detail : detail;
    }
    summarize(g, node, runs_anything(g, n), detail);
    if (n->whole || was_up) {
        n->failing_ms = n->whole ? 0 : g->now_ms;
    }
}

/* An answer that comes long after its deadline was read before this machine was suspended. */
void belief_read_status(
    struct group *g, struct group_effects *fx, int node, const struct group_status *status,
    int64_t requested_ms, const char *detail)
{
    struct group_node *n = &g->node[node];

    if (requested_ms < n->evidence_ms) {
        return;
    }
    if (status == NULL) {
        summarize(g, node, GROUP_UNSURE, detail);
        node_judge(g, node);
        return;
    }
    n->evidence_ms = requested_ms;
    read_answer(g, node, status, detail);
    if (n->running == GROUP_YES || n->listener[0] != '\0') {
        belief_update(
            g, fx, node,
            operation_is_on(g, node) && step_starts_resource(g) ? EVIDENCE_START : EVIDENCE_SEEN);
    } else if (n->stranger) {
        summarize(g, node, GROUP_UNSURE, fencing_token_stranger);
    } else if (g->now_ms - requested_ms > g->rules.status_deadline_ms + GROUP_LATE_MS) {
        summarize(g, node, GROUP_UNSURE, "the answer came too late");
    }
    belief_review(g, fx, node);
    for (int i = 0; node == g->owner && node_is_up(g, node) && i < g->n_nodes; i++) {
        belief_update(g, fx, i, EVIDENCE_NOT_MOVED);
    }
    node_answered(g, node, requested_ms);
    node_judge(g, node);
}

/* A peer that publishes nothing has no lease, and has stopped before that ran out. */
void belief_mirror(struct group *g, int node, const struct group_member *member)
{
    struct group_node *n = &g->node[node];

    for (int i = 0; i < g->rules.n_resources; i++) {
        set_state(g, &n->resource[i], member->resource[i]);
    }
    summarize(g, node, member->running, member->status_why);
    SET_TEXT(n->listener, member->has_listener ? member->status_why : "");
    n->met = n->met || (n->alive && n->running != GROUP_UNSURE);
    n->belief = member->may_run ? GROUP_MAY_RUN : GROUP_CLEAR;
    n->belief_scope = member->may_run ? 0 : member->belief_scope;
    check_scope(n, &g->rules);
}
