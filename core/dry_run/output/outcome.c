/* Says how a run has ended: who serves and after what outage, or why nobody does. */
#include "api/client.h"
#include "base/text.h"
#include "output.h"

#include <string.h>

struct outcome {
    const struct controller *controller; /* the daemon that knows most; NULL: none runs */
    struct world *world;                 /* that daemon's */
    const char *serves;                  /* NULL: the client is not served */
    int n_outages;
    int64_t outage_ms;
    int64_t played_ms;     /* of a dry run, since its present */
    const char *successor; /* the first node that has taken over, or NULL */
    bool has_acted, needs_person, is_unnoticed;
    char brief[2 * GROUP_TEXT_MAX];
    struct text_buffer text;
};

static const struct controller *find_controller(const struct run *run)
{
    const struct sim *sim = run_get_sim(run);

    return sim_is_daemon_hung(sim, sim->controller_place) ? NULL : run_get_controller(run);
}

/* Counts what has happened since the story began. An outage from before then counts from then. */
static void read_timeline(const struct run *run, struct outcome *outcome)
{
    int64_t present_ms = run_get_setup(run)->scenario->present_ms, since_ms = present_ms;
    const struct run_entry *entry;
    int count = run_get_entries(run, &entry);

    for (; count > 0; count--, entry++) {
        bool is_outage = entry->kind == RUN_OUTAGE && entry->name[0] == '\0';

        if (entry->at_ms < present_ms) {
            continue;
        }
        outcome->has_acted |= entry->kind == RUN_COMMAND;
        if (outcome->successor == NULL && entry->kind == RUN_STATE && entry->to == FSM_ACTIVE &&
            (entry->from == FSM_FAILING_OVER || entry->from == FSM_FAILING_BACK)) {
            outcome->successor = run_get_sim(run)->node[entry->node].name;
        }
        if (is_outage && entry->begins) {
            since_ms = entry->at_ms;
        } else if (is_outage) {
            outcome->n_outages++;
            outcome->outage_ms += entry->at_ms - since_ms;
        }
    }
    outcome->played_ms = present_ms > 0 ? run_now_ms(run) - present_ms : 0;
    outcome->outage_ms += outcome->serves == NULL ? run_now_ms(run) - since_ms : 0;
}

static bool explain_failed_start(const struct controller *controller, struct text_buffer *out)
{
    const struct group *g = controller_group(controller);

    for (int i = 0; i < g->n_nodes; i++) {
        const struct group_start_failure *failure = controller_last_failed_start(controller, i);

        if (failure != NULL) {
            text_append(
                out, "%s%s fails on %s", out->len > 0 ? ", and " : "", failure->step,
                g->node[i].name);
        }
    }
    return out->len > 0;
}

static bool is_overruled(const struct group *g, int node)
{
    return g->node[node].health.ok == GROUP_YES && condition_find(g, node, CONDITION_FAILED) >= 0;
}

static const char *explain_unfenced(const struct group *g)
{
    if (g->rules.n_fences == 0) {
        return "the group has no fence";
    }
    return g->fence_fails > 0 ? "its fence fails" : "Baton may not fence it";
}

/* Writes the clause that follows "still DOWN, because". */
static void explain_outage(const struct outcome *outcome, struct text_buffer *out)
{
    const struct controller *controller = outcome->controller;
    const struct group *g = controller != NULL ? controller_group(controller) : NULL;
    struct controller_service service;
    struct hold hold;
    char held[CONTROLLER_HOLD_TEXT_MAX] = "";

    if (g == NULL) {
        text_append(out, "batond is not running");
        return;
    }
    if (g->wanted != GROUP_WANT_RUNNING) {
        text_append(out, "the group is %s", g->wanted == GROUP_WANT_STOPPED ? "stopped" : "paused");
        return;
    }
    controller_assess_service(controller, &service);
    if (controller_find_hold(controller, &hold) &&
        (hold.kind & (HOLD_FAILBACK | HOLD_PLANNED)) == 0) {
        controller_format_hold(
            controller, &hold, world_now_ms(outcome->world) - outcome->played_ms, held);
    }
    if (g->blocked == GROUP_BLOCKED_UNCONFIRMED) {
        text_append(
            out, "%s is not confirmed stopped, and %s", group_node_name(g, g->blocked_node),
            explain_unfenced(g));
    } else if (g->blocked != GROUP_BLOCKED_NONE) {
        text_append(out, "the group is blocked: %s", g->blocked_why);
    } else if (held[0] != '\0' && hold.name == HOLD_GUARD) {
        text_append(out, "the policy allows no failover (hold guard): %s", hold.why);
    } else if (held[0] != '\0' && holds_get_row(hold.name)->class == HOLD_JUDGEMENT) {
        text_append(out, "%s", held);
    } else if (explain_failed_start(controller, out)) {
        text_append(out, "; Baton keeps trying");
    } else if (group_is_busy(g)) {
        text_append(out, "the %s has not ended yet", group_move_kind_name(g->move.kind));
    } else if (service.level == SERVICE_UP) {
        text_append(out, "no probe notices the fault (your own commands are assumed to pass)");
    } else if (g->owner >= 0 && is_overruled(g, g->owner)) {
        text_append(out, "the policy calls %s healthy: %s", g->node[g->owner].name, service.why);
    } else if (held[0] != '\0') {
        text_append(out, "%s", held);
    } else {
        text_append(out, "no node can take over: %s", service.why);
    }
}

/* Formats the time until `at_ms` of the daemon's clock. The reader of a dry run is at its present,
 * not at the end of the run. */
static const char *format_wait(const struct outcome *outcome, int64_t at_ms, char time[48])
{
    return date_format_duration(
        at_ms - world_now_ms(outcome->world) + outcome->played_ms, time, 48);
}

/* Writes that clause and returns true if the group only waits for a time. */
static bool explain_wait(const struct outcome *outcome, struct text_buffer *out)
{
    const struct controller *controller = outcome->controller;
    const struct group *g = controller_group(controller);
    struct group_verdict guard;
    char time[48];

    if (g->wanted != GROUP_WANT_RUNNING || g->blocked != GROUP_BLOCKED_NONE) {
        return false;
    }
    for (int i = 0; i < g->n_nodes && out->len == 0; i++) {
        if (g->node[i].maintenance.wall.until_ms != 0) {
            text_append(
                out, "%s is in maintenance for another %s", g->node[i].name,
                format_wait(
                    outcome, g->now_ms + g->node[i].maintenance.wall.until_ms - g->wall_ms, time));
        }
    }
    if (out->len == 0 && run_find_waiting_guard(controller, FSM_FAILING_OVER, &guard) &&
        g->node[guard.node].health.ok == GROUP_YES) {
        text_append(
            out, "the policy waits another %s (%s)", format_wait(outcome, guard.again_ms, time),
            g->rules.transition[guard.transition].name);
    }
    return out->len > 0;
}

static bool seems_well(const struct controller *controller)
{
    const struct group *g = controller_group(controller);
    struct controller_service service;

    controller_assess_service(controller, &service);
    return service.level == SERVICE_UP && g->node[service.node].health.ok != GROUP_NO;
}

static bool has_timed_hold(const struct controller *controller)
{
    struct hold hold;

    return controller_find_hold(controller, &hold) && hold.until_ms != GROUP_NEVER_MS &&
           holds_get_row(hold.name)->class == HOLD_JUDGEMENT;
}

static void describe_down(struct outcome *outcome)
{
    const struct controller *controller = outcome->controller;
    char why[3 * GROUP_TEXT_MAX];
    struct text_buffer out = {why, sizeof why, 0};
    size_t len;

    if (controller == NULL || !explain_wait(outcome, &out)) {
        explain_outage(outcome, &out);
        outcome->needs_person = controller == NULL ||
                                !(controller_is_busy(controller) || has_timed_hold(controller)) ||
                                controller_group(controller)->blocked != GROUP_BLOCKED_NONE;
    }
    outcome->is_unnoticed = controller != NULL && seems_well(controller);
    len = strlen(why) - (why[strlen(why) - 1] == '.');
    snprintf(outcome->brief, sizeof outcome->brief, "%.*s", (int)len, why);
    text_append(
        &outcome->text, "The service is still DOWN, because %.*s.%s", (int)len, why,
        outcome->needs_person ? " It needs a person." : "");
}

static bool has_ready_standby(const struct outcome *outcome)
{
    json_auto_t *status = status_json_group(outcome->controller, outcome->world);

    return json_array_size(json_object_get(status, "ready")) > 0;
}

/* Names a guess of Baton's own that keeps a move or a repair back at the end of the run. */
static void describe_hold(struct outcome *outcome)
{
    struct hold hold;
    char text[CONTROLLER_HOLD_TEXT_MAX];

    if (outcome->controller != nullptr && controller_find_hold(outcome->controller, &hold) &&
        holds_get_row(hold.name)->class == HOLD_JUDGEMENT) {
        controller_format_hold(
            outcome->controller, &hold, world_now_ms(outcome->world) - outcome->played_ms, text);
        text_append(&outcome->text, " T%s.", text + 1);
    }
}

/* Adds what limits the next failover, or a failback that is still to come. */
static void describe_prospect(struct outcome *outcome)
{
    const struct group *g =
        outcome->controller != NULL ? controller_group(outcome->controller) : NULL;
    struct text_buffer brief = {outcome->brief, sizeof outcome->brief, strlen(outcome->brief)};
    struct group_verdict guard;
    char time[48];

    if (g == NULL) {
        text_append(&brief, "; no failover until batond is back");
        text_append(&outcome->text, " Nothing fails over until batond is back.");
    } else if (g->blocked != GROUP_BLOCKED_NONE) {
        outcome->needs_person = true;
        text_append(&brief, "; the group is blocked");
        text_append(&outcome->text, " The group is blocked, and needs a person.");
    } else if (g->wanted != GROUP_WANT_RUNNING) {
        text_append(&outcome->text, " The group is %s.", group_wanted_name(g->wanted));
    } else if (g->owner >= 0 && g->node[g->owner].status.running == GROUP_UNSURE) {
        text_append(&outcome->text, " Baton gets no status from it.");
    } else if (g->owner >= 0 && g->node[g->owner].health.ok == GROUP_NO) {
        text_append(&brief, ", but is unhealthy");
        text_append(&outcome->text, " It is unhealthy.");
    } else if (!has_ready_standby(outcome)) {
        text_append(&outcome->text, " No standby is ready.");
    } else if (run_find_waiting_guard(outcome->controller, FSM_FAILING_BACK, &guard)) {
        int64_t allowed_ms;

        if (controller_find_failback(outcome->controller, &allowed_ms) == guard.node) {
            guard.again_ms = allowed_ms; /* recent moves may delay it further */
        }
        text_append(
            &outcome->text, " The policy considers a failback to %s in %s (%s).",
            g->node[guard.node].name, format_wait(outcome, guard.again_ms, time),
            strchr(g->rules.transition[guard.transition].name, ',') + 2);
    }
    describe_hold(outcome);
}

static void describe_served(struct outcome *outcome)
{
    char time[48];

    if (outcome->successor != NULL) {
        snprintf(
            outcome->brief, sizeof outcome->brief, "%s takes over%s", outcome->successor,
            outcome->successor != outcome->serves ? ", and the service moves again" : "");
    } else if (outcome->has_acted && outcome->n_outages == 0) {
        snprintf(
            outcome->brief, sizeof outcome->brief, "%s keeps serving during a repair",
            outcome->serves);
    } else {
        snprintf(
            outcome->brief, sizeof outcome->brief, "%s %s", outcome->serves,
            outcome->has_acted ? "is repaired in place" : "keeps serving");
    }
    date_format_duration(outcome->outage_ms, time, sizeof time);
    text_append(&outcome->text, "%s serves, ", outcome->serves);
    if (outcome->n_outages == 0) {
        text_append(&outcome->text, "with no outage.");
    } else if (outcome->n_outages == 1) {
        text_append(&outcome->text, "after an outage of %s.", time);
    } else {
        text_append(&outcome->text, "after %d outages of %s in all.", outcome->n_outages, time);
    }
    describe_prospect(outcome);
}

/* Such a fault is no outage, but Baton would have tried a restart if it had seen the fault. */
static bool has_faulty_optional(const struct sim *sim)
{
    for (int node = 0; node < sim->n_nodes; node++) {
        for (int i = 0; i < sim->node[node].n_resources; i++) {
            const struct sim_resource *resource = &sim->node[node].resource[i];

            if (resource->dispensable && (resource->hung || resource->broken)) {
                return true;
            }
        }
    }
    return false;
}

json_t *outcome_describe(struct run *run)
{
    struct sim *sim = run_get_sim(run);
    int64_t split_ms = run_get_statistics(run).split_brain_ms;
    char text[BATON_ERROR_TEXT_MAX], time[48];
    struct outcome outcome = {
        .controller = find_controller(run),
        .world = sim_daemon_world(sim, sim->controller_place),
        .text = {text, sizeof text, 0},
    };

    for (int i = 0; i < sim->n_nodes && sim->count.client; i++) {
        if ((sim_is_node_serving(sim, i) || sim->node[i].old.serves) &&
            (outcome.serves == NULL || i == run_get_owner(run))) {
            outcome.serves = sim->node[i].name;
        }
    }
    read_timeline(run, &outcome);
    if (outcome.serves != NULL) {
        describe_served(&outcome);
        outcome.is_unnoticed = !outcome.has_acted && has_faulty_optional(sim);
    } else {
        describe_down(&outcome);
    }
    if (split_ms > 0) {
        text_append(
            &outcome.text, " TWO nodes served at once for %s.",
            date_format_duration(split_ms, time, sizeof time));
    }
    text_replace_controls(text, "");
    text_replace_controls(outcome.brief, "");
    return json_pack(
        "{s:s?,s:I,s:b,s:o*,s:o,s:o}", "serves", outcome.serves, "outage_ms",
        (json_int_t)outcome.outage_ms, "needs_person", outcome.needs_person, "unnoticed",
        outcome.is_unnoticed ? json_true() : NULL, "brief", text_to_json(outcome.brief), "text",
        text_to_json(text));
}
