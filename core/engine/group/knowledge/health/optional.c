/* Keeps the failures of optional resources, and says when one is due for a start. The service works
 * without them, so no other file of the knowledge layer counts them against a node. */
#include "engine/group/knowledge/internal.h"
#include "engine/group/memory.h"

static constexpr int64_t FIRST_PAUSE_MS = 10'000;
static constexpr int64_t LONGEST_PAUSE_MS = 15 * 60'000;
static constexpr int64_t FORGET_MS =
    2 * LONGEST_PAUSE_MS; /* of work, after which tries no longer count */

static int64_t get_pause_ms(const struct group_optional *o)
{
    return group_backoff_ms(FIRST_PAUSE_MS, 2, o->tries, LONGEST_PAUSE_MS);
}

static bool is_service_working(const struct group *g)
{
    return g->owner != GROUP_NOBODY && g->wanted == GROUP_WANT_RUNNING && !group_is_busy(g) &&
           serving_works(g, g->owner);
}

/* Returns true if the resource answers with errors or waits for a backend, while an earlier
 * optional resource is down. */
static bool awaits_earlier(const struct group *g, int resource)
{
    const struct group_node *n = &g->node[g->owner];
    int probe = condition_find_failed_probe(g, g->owner, resource);
    bool has_errors = probe >= 0 && g->rules.reply[n->health.probe[probe].reply].is_error;

    for (int i = group_count_essential(&g->rules); i < resource; i++) {
        if (n->status.resource[i].condition.value != CONDITION_WORKING) {
            return has_errors || condition_awaits_backend(g, g->owner, resource);
        }
    }
    return false;
}

/* Returns true if a probe has failed although the server and the service answer, and the earlier
 * resources have had time to serve it. */
static bool fails_by_itself(const struct group *g, int resource)
{
    const struct group_node *n = &g->node[g->owner];
    int64_t since_ms = n->status.since_ms;

    for (int i = 0; i < resource; i++) {
        int64_t verified_ms = n->status.resource[i].history.verified_ms;

        if (!g->rules.resource[i].optional && condition_has_failing_probe(g, g->owner, i)) {
            return false;
        }
        since_ms = verified_ms > since_ms ? verified_ms : since_ms;
    }
    return n->contact.silent == GROUP_NO &&
           condition_has_failed_since(g, g->owner, resource, since_ms + GROUP_RECONNECT_MS) &&
           !awaits_earlier(g, resource);
}

static bool has_failed(const struct group *g, int resource)
{
    const struct condition_result *result = &g->node[g->owner].status.resource[resource].condition;
    bool runs =
        result->reported == CONDITION_ROW_PROBE || result->reported == CONDITION_ROW_STARTED;

    return result->value == CONDITION_FAILED && result->row->id != CONDITION_ROW_NO_REPORT &&
           (!runs || fails_by_itself(g, resource));
}

static bool is_unstartable(const struct group_resource *r)
{
    return r->status.unready && r->status.state == GROUP_RESOURCE_STOPPED;
}

static bool is_due(const struct group *g, int resource)
{
    const struct group_resource *r = &g->node[g->owner].status.resource[resource];
    bool is_unstarted = r->condition.value == CONDITION_SUSPECT && !r->optional.has_run;
    bool follows = r->condition.value == CONDITION_WORKING && r->optional.follows;

    return (is_unstarted || follows || has_failed(g, resource)) && !is_unstartable(r) &&
           g->now_ms >= r->optional.next_ms;
}

int optional_find_due(const struct group *g)
{
    if (g->shadow || g->awaits_rules || g->operation.row != nullptr || !is_service_working(g)) {
        return -1;
    }
    for (int i = group_count_essential(&g->rules); i < g->rules.n_resources; i++) {
        if (is_due(g, i)) {
            return i;
        }
    }
    return -1;
}

/* Returns true if the running start waits for the probes of a resource that runs, and may need an
 * earlier one whose next try is due. */
static bool is_start_overtaken(const struct group *g)
{
    const struct group_operation *op = &g->operation;
    const struct group_resource *list = g->node[op->node].status.resource;

    if (op->node != g->owner || !progress_is_starting(g, op->node, op->optional) ||
        list[op->optional].status.state != GROUP_RESOURCE_RUNNING) {
        return false;
    }
    for (int i = group_count_essential(&g->rules); i < op->optional; i++) {
        if (list[i].optional.why[0] != '\0' && is_due(g, i)) {
            return true;
        }
    }
    return false;
}

void optional_count_try(struct group *g, int resource)
{
    struct group_optional *o = &g->node[g->owner].status.resource[resource].optional;

    o->tries++;
    o->follows = false;
    optional_begin_pause(g, resource);
}

void optional_begin_pause(struct group *g, int resource)
{
    struct group_optional *o = &g->node[g->operation.node].status.resource[resource].optional;

    o->next_ms = g->now_ms + get_pause_ms(o);
}

void optional_note_failure(struct group *g, struct group_effects *fx, int resource, const char *why)
{
    struct group_optional *o = &g->node[g->owner].status.resource[resource].optional;

    if (o->why[0] == '\0') {
        effects_add_note(g, fx, g->owner, GROUP_NOTE_OPTIONAL, why);
        effects_add_notice(
            fx, GROUP_NOTICE_NOTED, g->owner, "the optional resource %s has failed: %s",
            g->rules.resource[resource].name, why);
    }
    SET_TEXT(o->why, why);
    o->works_ms = 0;
}

static bool is_restarting_service(const struct group *g)
{
    const struct group_step_state *step = &g->operation.step;

    return progress_is_on_node(g, g->owner) && step->kind == GROUP_STEP_START &&
           !g->rules.resource[step->action].address;
}

static void track_work(struct group *g, struct group_effects *fx, int resource)
{
    struct group_optional *o = &g->node[g->owner].status.resource[resource].optional;
    char text[GROUP_TEXT_MAX];

    o->has_run = true;
    o->follows |= is_restarting_service(g) && !g->rules.resource[resource].is_probed;
    if (o->works_ms == 0) {
        o->works_ms = g->now_ms;
    }
    if (o->why[0] != '\0' && g->now_ms >= o->works_ms + GROUP_KEEP_MS) {
        FORMAT_TEXT(text, "the optional resource %s works again", g->rules.resource[resource].name);
        effects_add_note(g, fx, g->owner, GROUP_NOTE_OPTIONAL_END, text);
        effects_add_notice(fx, GROUP_NOTICE_NOTED, g->owner, "%s", text);
        o->why[0] = '\0';
    }
    if (o->why[0] == '\0') {
        o->next_ms = 0;
    }
    if (g->now_ms - o->works_ms >= FORGET_MS) {
        o->tries = 0;
    }
}

static void track_absence(struct group *g, struct group_effects *fx, int resource)
{
    struct group_resource *r = &g->node[g->owner].status.resource[resource];
    struct group_optional *o = &r->optional;
    bool is_stopped_with_service = progress_is_on_node(g, g->owner) && r->history.taken_down &&
                                   r->status.state == GROUP_RESOURCE_STOPPED;
    bool was_tried = o->has_run || o->next_ms != 0;
    char why[GROUP_TEXT_MAX];

    if (is_stopped_with_service || r->condition.reported == CONDITION_ROW_UPGRADE) {
        o->has_run = false;
        o->next_ms = 0;
    }
    if (g->operation.row != nullptr || !is_service_working(g)) {
        return;
    }

    bool is_news = o->why[0] == '\0' || o->works_ms != 0;

    if (is_news && (is_unstartable(r) || (was_tried && has_failed(g, resource)))) {
        condition_format_reason(g, g->owner, resource, why, sizeof why);
        optional_note_failure(g, fx, resource, why);
    }
}

void optional_update(struct group *g, struct group_effects *fx)
{
    for (int i = group_count_essential(&g->rules); i < g->rules.n_resources; i++) {
        for (int node = 0; node < g->n_nodes; node++) {
            struct group_resource *r = &g->node[node].status.resource[i];

            if (node != g->owner || r->condition.value == CONDITION_IDLE) {
                r->optional = (struct group_optional){};
            } else if (r->condition.value == CONDITION_WORKING) {
                track_work(g, fx, i);
            } else {
                track_absence(g, fx, i);
            }
        }
    }
}

bool group_is_starting_optional(const struct group *group)
{
    if (progress_has_operation(group, DECISION_START_OPTIONAL)) {
        return !is_start_overtaken(group);
    }
    return optional_find_due(group) >= 0;
}

int64_t optional_next_wakeup_ms(const struct group *g)
{
    int64_t at = GROUP_NEVER_MS;

    for (int i = group_count_essential(&g->rules);
         g->owner != GROUP_NOBODY && i < g->rules.n_resources; i++) {
        const struct group_optional *o = &g->node[g->owner].status.resource[i].optional;

        at = earliest_future_ms(g, at, o->next_ms);
        if (o->why[0] != '\0' && o->works_ms != 0) {
            at = earliest_future_ms(g, at, o->works_ms + GROUP_KEEP_MS);
        }
    }
    return at;
}
