#include "report/history/replay.h"

#include "base/text.h"
#include "base/text_json.h"
#include "engine/group/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define UNSEEN_MS      5000 /* a shorter time without a report is within the detection time */
#define SAME_MOMENT_MS 100
#define ACTIONS_MAX    240 /* bytes; after these, only the newest action is kept */
#define OMISSION       "; …"

struct replay {
    const char *group;
    json_t *incidents, *availability;
    int64_t n_earlier; /* incidents before those of the array */
    int64_t now_ms;
    char owner[GROUP_NAME_MAX];
    struct span span; /* the newest one; zeroed until a controller has seen the service */
    int64_t down_began_ms, down_ended_ms; /* of the newest span of an outage */
    /* The open incidents. */
    json_t *service, *pause, *move;
    json_t *risks, *maintenances;   /* by node */
    enum group_move_kind move_kind; /* of the last move that concerned the service */
    json_t *last_failure, *last_service;
    int64_t settled_ms;                 /* see struct replay_state */
    json_t *explained;                  /* the last incident that has had an outage */
    int64_t first_outage_ms, outage_ms; /* when its first and its last one were noticed */
    bool is_down, is_degraded, is_blocked, is_drilling, is_stopped;
    bool is_interrupted;         /* see struct replay_state */
    bool is_observing;           /* the drill restarts the service, and has made no move yet */
    bool has_repaired;           /* that restart has needed a repair */
    char fenced[GROUP_NAME_MAX]; /* the node that the drill has fenced */
};

static bool is(const char *text, const char *wanted)
{
    return strcmp(text, wanted) == 0;
}

static bool is_failure(const json_t *incident)
{
    return is(json_text_at(incident, "kind"), "failure");
}

static bool has_spans(const struct replay *r)
{
    return r->span.began_ms != 0;
}

/* ---- Incidents ---- */

static int64_t count_incidents(const struct replay *r)
{
    return r->n_earlier + (int64_t)json_array_size(r->incidents);
}

/* Returns true if a failure at `ms` would continue the last one. The clock may have been set back
 * since that. */
static bool can_relapse(const struct replay *r, int64_t ms)
{
    return r->last_failure != NULL &&
           llabs(ms - json_int_at(r->last_failure, "ended_ms")) < REPLAY_RELAPSE_MS;
}

static void set_time(struct replay *r, int64_t ms)
{
    r->now_ms = ms;
    if (r->service == NULL && !can_relapse(r, ms)) {
        r->last_failure = NULL;
    }
}

static json_t *open_incident(struct replay *r, const char *kind, const char *cause)
{
    json_t *incident = json_pack(
        "{s:I,s:o,s:s,s:I,s:n,s:o,s:s,s:i}", "id", (json_int_t)count_incidents(r) + 1, "group",
        text_to_json(r->group), "kind", kind, "began_ms", (json_int_t)r->now_ms, "ended_ms",
        "cause", text_to_json(cause), "action", "", "outage_ms", 0);

    json_array_append_new(r->incidents, incident);
    return incident;
}

static void end_incident(const struct replay *r, json_t *incident)
{
    json_object_set_new(incident, "ended_ms", json_integer(r->now_ms));
}

static void end_node_incident(const struct replay *r, json_t *by_node, const char *node)
{
    end_incident(r, json_object_get(by_node, node));
    json_object_del(by_node, node);
}

/* Ends the incidents of all nodes that are not in the list `nodes`, like ",a,b,". */
static void end_removed_nodes(const struct replay *r, json_t *by_node, const char *nodes)
{
    char item[GROUP_NAME_MAX + 2];
    const char *node;
    json_t *incident;
    void *next;

    json_object_foreach_safe(by_node, next, node, incident)
    {
        snprintf(item, sizeof item, ",%s,", node);
        if (strstr(nodes, item) == NULL) {
            end_node_incident(r, by_node, node);
        }
    }
}

/* Appends an action, unless it repeats the last one. Frees `action`. */
static void add_action(json_t *incident, char *action)
{
    const char *old = json_text_at(incident, "action"), *omission = strstr(old, OMISSION);
    size_t len = strlen(old), kept = omission != NULL ? (size_t)(omission - old) : len;
    bool repeats = len >= strlen(action) && is(old + len - strlen(action), action);
    char *all = text_format_alloc(
        "%.*s%s%s%s", (int)kept, old, kept > ACTIONS_MAX ? OMISSION : "", len > 0 ? "; " : "",
        action);

    if (!repeats) {
        json_object_set_new(incident, "action", text_to_json(all));
    }
    free(all);
    free(action);
}

static void add_outage(json_t *incident, int64_t ms)
{
    json_object_set_new(
        incident, "outage_ms", json_integer(json_int_at(incident, "outage_ms") + ms));
}

/* Opens a failure. Planned work that is in progress becomes one. A drill that has passed is over,
 * even if not all probes have answered since its last move. */
static void open_failure(struct replay *r, const char *cause)
{
    if (is(json_text_at(r->service, "verdict"), "passed")) {
        end_incident(r, r->service);
        r->service = nullptr;
    }
    if (r->service != NULL) {
        json_object_set_new(r->service, "kind", json_string("failure"));
    } else if (can_relapse(r, r->now_ms)) {
        r->service = r->last_failure;
        json_object_set_new(r->service, "ended_ms", json_null());
    } else {
        r->service = open_incident(r, "failure", cause);
        if (!has_spans(r)) {
            json_object_set_new(r->service, "outage_ms", json_null());
        }
    }
    r->last_failure = r->service;
}

static void open_planned(struct replay *r, const char *cause)
{
    if (r->service == NULL) {
        r->service = open_incident(r, "planned", cause);
        r->last_failure = NULL;
    }
}

/* Work that has failed shows that a failover is at risk, unless it has become a failure. */
static void fail_work(json_t *incident)
{
    if (!is_failure(incident)) {
        json_object_set_new(incident, "kind", json_string("risk"));
    }
    json_object_set_new(incident, "verdict", json_string("failed"));
}

static bool is_planned_move_running(const struct replay *r)
{
    return r->move != NULL && r->move == r->service && !is_failure(r->service);
}

static bool is_interrupted_on_purpose(const struct replay *r)
{
    return is_planned_move_running(r) || (r->is_observing && !is_failure(r->service));
}

static void end_service_if_settled(struct replay *r)
{
    bool is_troubled = r->is_down || r->is_degraded || r->is_blocked;
    bool is_busy = r->is_drilling || r->move == r->service;
    json_t *incident = r->service, *maintenance;
    const char *node;

    if (incident == NULL || is_troubled || is_busy) {
        return;
    }
    r->last_service = incident;
    r->settled_ms = r->now_ms;
    r->service = NULL;
    r->is_interrupted = false;
    if (json_object_get(incident, "verdict") != nullptr) {
        r->last_failure = nullptr; /* The next failure is no part of this work. */
    }
    json_object_foreach(r->maintenances, node, maintenance)
    {
        if (maintenance == incident) {
            return;
        }
    }
    end_incident(r, incident);
}

/* ---- Outages ---- */

static void add_estimate(struct replay *r, int64_t began_ms, int64_t ended_ms)
{
    if (ended_ms == REPLAY_UNKNOWN_END) {
        json_object_set_new(r->service, "outage_ms", json_null());
        return;
    }
    add_outage(r->service, ended_ms - began_ms);
    if (r->span.state == SPAN_UP) {
        span_recount(r->availability, began_ms, ended_ms, SPAN_UP, SPAN_DOWN);
    }
}

/* A repair may begin before the outage that it answers is noticed. */
static bool is_repaired_outage(const struct replay *r, const struct span *span)
{
    bool is_older =
        span->is_at_least || span->began_ms + SAME_MOMENT_MS < json_int_at(r->service, "began_ms");

    return is_planned_move_running(r) && r->move_kind == GROUP_MOVE_REMEDIATION && is_older &&
           !r->is_observing;
}

/* Returns the part of the outage that no earlier one covers. A span in which the service was up
 * takes nothing from it: the two overlap if the clock was set back. */
static int64_t count_new_outage(struct replay *r, const struct span *span)
{
    bool overlaps = span->began_ms >= r->down_began_ms && span->began_ms < r->down_ended_ms;
    int64_t began_ms = overlaps ? r->down_ended_ms : span->began_ms;

    r->down_began_ms = span->began_ms;
    r->down_ended_ms = MAX(span->ended_ms, began_ms);
    return r->down_ended_ms - began_ms;
}

static void begin_outage(struct replay *r, const struct span *span)
{
    if (span->noticed_ms != r->outage_ms && is_repaired_outage(r, span)) {
        open_failure(r, span->why);
        json_object_set_new(r->service, "cause", text_to_json(span->why));
    } else if (span->noticed_ms != r->outage_ms && !is_interrupted_on_purpose(r)) {
        open_failure(r, span->why);
    }
    if (r->explained != r->service) {
        r->explained = r->service;
        r->first_outage_ms = span->noticed_ms;
    }
    r->outage_ms = span->noticed_ms;
    /* The records before the first outage name only its symptoms. */
    if (span->has_cause && is_failure(r->service) && span->noticed_ms == r->first_outage_ms) {
        json_object_set_new(r->service, "cause", text_to_json(span->why));
    }
    if (span->is_at_most) {
        json_object_set_new(r->service, "outage_at_most", json_true());
    }
    if (span->began_ms < json_int_at(r->service, "began_ms")) {
        json_object_set_new(r->service, "began_ms", json_integer(span->began_ms));
    }
    if (span->state == SPAN_DOWN) {
        add_outage(r->service, count_new_outage(r, span));
    } else if (json_int_at(r->service, "outage_ms") == 0) {
        json_object_set_new(r->service, "outage_ms", json_null());
    }
    r->is_down = true;
}

/* The service stays stopped while no controller runs, so the spans don't measure this. */
static void count_stop(const struct replay *r, int64_t until_ms)
{
    if (r->is_stopped) {
        json_object_set_new(
            r->pause, "stopped_ms",
            json_integer(MAX(until_ms - json_int_at(r->pause, "began_ms"), 0)));
    }
}

/* Returns true if an outage borders on a time in which no controller saw the service. */
static bool is_outage_cut_short(const struct span *last, const struct span *next)
{
    return next->began_ms - last->ended_ms > UNSEEN_MS &&
           (last->state == SPAN_DOWN || next->state == SPAN_DOWN);
}

void replay_add_span(struct replay *r, const struct span *span)
{
    int64_t counted_ms = r->span.ended_ms; /* spans overlap after the clock was set back */
    bool is_cut_short = has_spans(r) && is_outage_cut_short(&r->span, span);

    if (span->noticed_ms != r->span.noticed_ms) {
        set_time(r, span->noticed_ms);
    }
    if (r->is_interrupted && span->began_ms > counted_ms &&
        json_int_at(r->service, "outage_ms") == 0) {
        /* The controller ended after it had stopped the service. */
        json_object_set_new(r->service, "outage_ms", json_null());
    }
    r->is_interrupted = false;
    r->span = *span;
    r->span.began_ms = MAX(span->began_ms, counted_ms);
    r->span.ended_ms = MAX(span->ended_ms, r->span.began_ms);
    span_recount(r->availability, r->span.began_ms, r->span.ended_ms, SPAN_UNKNOWN, span->state);
    if (span->state == SPAN_DOWN || span->state == SPAN_UNREACHABLE) {
        begin_outage(r, span);
    } else if (span->state != SPAN_UNKNOWN) {
        r->is_down = false;
    }
    if (is_cut_short || span->is_at_least) {
        json_object_set_new(r->service, "outage_at_least", json_true());
    }
    count_stop(r, span->ended_ms);
    end_removed_nodes(r, r->risks, span->nodes);
    end_removed_nodes(r, r->maintenances, span->nodes);
    end_service_if_settled(r);
}

/* ---- Records ---- */

/* Marks the incident if it leaves no node that could take over. */
static void check_standbys(const struct replay *r, json_t *incident)
{
    int n_nodes = -1;
    size_t n_absent = json_object_size(r->maintenances);
    const char *node;
    json_t *risk;

    for (const char *at = r->span.nodes; *at != '\0'; at++) {
        n_nodes += *at == ',';
    }
    json_object_foreach(r->risks, node, risk)
    {
        n_absent += json_object_get(r->maintenances, node) == NULL && !is(node, r->owner);
    }
    if (n_nodes > 1 && (int)n_absent >= n_nodes - 1) {
        json_object_set_new(incident, "no_standby", json_true());
    }
}

static json_t *open_risk(struct replay *r, const char *node, const char *cause)
{
    json_t *risk = json_object_get(r->risks, node);

    if (risk == NULL) {
        risk = open_incident(r, "risk", cause);
        json_object_set_new(risk, "node", text_to_json(node));
        json_object_set_nocheck(r->risks, node, risk);
        check_standbys(r, risk);
    }
    return risk;
}

static void apply_unhealthy(struct replay *r, const struct replay_record *record)
{
    char cause[GROUP_NAME_MAX + GROUP_TEXT_MAX + 40];

    if (json_object_get(r->maintenances, record->node) != NULL || is(record->node, r->fenced)) {
        return;
    }
    if (!is(record->node, r->owner)) {
        bool is_silent = record->value[0] == 1;

        snprintf(
            cause, sizeof cause, "the standby %s %s%s", record->node,
            is_silent ? "stopped answering" : "became unhealthy: ", is_silent ? "" : record->text);
        open_risk(r, record->node, cause);
    } else if (r->is_observing) {
        r->is_degraded = true;
    } else if (!r->is_stopped && !is_planned_move_running(r)) {
        snprintf(cause, sizeof cause, "%s became unhealthy: %s", record->node, record->text);
        open_failure(r, cause);
        r->is_degraded = true;
    }
}

static void apply_transition(struct replay *r, const struct replay_record *record)
{
    if (is(record->name, fsm_event_name(FSM_ADOPTED))) {
        /* A restarted controller has no move and no block, and does not record their end. */
        text_copy(r->owner, sizeof r->owner, record->node);
        r->move = NULL;
        r->is_blocked = false;
    }
    if (is(record->name, fsm_event_name(FSM_UNHEALTHY))) {
        apply_unhealthy(r, record);
    } else if (is(record->to, fsm_state_name(FSM_ACTIVE))) {
        r->is_degraded = false;
        r->is_interrupted = false;
        end_node_incident(r, r->risks, record->node);
    } else if (is(record->to, fsm_state_name(FSM_STANDBY))) {
        end_node_incident(r, r->risks, record->node);
    }
}

static void begin_move(struct replay *r, const struct replay_record *record)
{
    enum group_move_kind kind = record->move_kind;
    bool by_operator = record->value[0] == 1;
    bool is_planned =
        kind == GROUP_MOVE_MANUAL || kind == GROUP_MOVE_FAILBACK || kind == GROUP_MOVE_START;

    if (kind == GROUP_MOVE_REMEDIATION && !is(record->node, r->owner)) {
        r->move = json_object_get(r->risks, record->node);
        return;
    }
    if (r->is_stopped && kind == GROUP_MOVE_EVICT) {
        r->move = r->pause;
        return;
    }
    r->move_kind = kind;
    /* The drill's verdict will say whether it has needed this repair or has failed. */
    if (r->is_observing && (kind == GROUP_MOVE_REMEDIATION || kind == GROUP_MOVE_RESTORE)) {
        r->has_repaired = true;
        r->move = r->service;
        return;
    }
    if (r->is_observing && r->is_degraded) {
        open_failure(r, record->text);
    }
    r->is_observing = r->has_repaired = false;
    /* A remediation joins the failure that has caused it, if there is one. */
    if (is_planned || by_operator || kind == GROUP_MOVE_REMEDIATION) {
        open_planned(r, record->text);
    } else {
        open_failure(r, record->text);
    }
    r->move = r->service;
}

static void end_move(struct replay *r, const struct replay_record *record)
{
    static const struct {
        const char *done, *tried;
    } words[] = {
        [GROUP_MOVE_NONE] = {"acted on", "act on"},
        [GROUP_MOVE_FAILOVER] = {"failed over to", "fail over to"},
        [GROUP_MOVE_FAILBACK] = {"moved back to", "move back to"},
        [GROUP_MOVE_MANUAL] = {"moved to", "move to"},
        [GROUP_MOVE_RESTORE] = {"restarted on", "restart on"},
        [GROUP_MOVE_REMEDIATION] = {"repaired", "repair"},
        [GROUP_MOVE_EVICT] = {"stopped on", "stop on"},
        [GROUP_MOVE_START] = {"started on", "start on"},
    };
    enum group_move_kind kind = record->move_kind;

    if (is(record->outcome, group_outcome_name(GROUP_OK))) {
        add_action(r->move, text_format_alloc("%s %s", words[kind].done, record->node));
        r->is_interrupted = false;
    } else if (is(record->outcome, group_outcome_name(GROUP_FAIL))) {
        add_action(r->move, text_format_alloc("could not %s %s", words[kind].tried, record->node));
        if (group_move_changes_owner(kind) && is(record->node, r->owner) && !r->is_stopped) {
            open_failure(r, record->text);
            r->is_degraded = true;
        } else if (is_planned_move_running(r) && !r->is_observing) {
            fail_work(r->move);
        }
    } else { /* shadow mode */
        add_action(r->move, strdup(record->text));
        r->is_interrupted = false;
    }
    r->move = NULL;
}

static bool is_step(const struct replay_record *record, enum group_step_kind kind)
{
    size_t len = strcspn(record->name, " :");

    return len == strlen(group_step_name(kind)) &&
           strncmp(record->name, group_step_name(kind), len) == 0;
}

static void apply_step(struct replay *r, const struct replay_record *record)
{
    bool fences = is_step(record, GROUP_STEP_FENCE);
    bool interrupts = fences || is_step(record, GROUP_STEP_STOP);

    if (record->kind == GROUP_REC_STEP_BEGIN && interrupts && is(record->node, r->owner)) {
        r->is_interrupted = r->service != NULL;
    } else if (fences && is(record->outcome, group_outcome_name(GROUP_OK))) {
        add_action(r->service, text_format_alloc("fenced %s", record->node));
        if (r->is_drilling && is_planned_move_running(r)) {
            text_copy(r->fenced, sizeof r->fenced, record->node);
        }
    }
}

static void apply_grant(struct replay *r, const struct replay_record *record)
{
    if (record->move_kind == GROUP_MOVE_NONE && r->move == NULL && !is(record->node, r->owner)) {
        open_planned(r, "the service was found running");
        add_action(r->service, text_format_alloc("adopted on %s", record->node));
    }
    text_copy(r->owner, sizeof r->owner, record->node);
}

static void end_pause(struct replay *r)
{
    count_stop(r, r->now_ms);
    end_incident(r, r->pause);
    r->pause = NULL;
    r->is_stopped = false;
}

static void begin_pause(struct replay *r, const struct replay_record *record)
{
    end_pause(r);
    r->pause = open_incident(r, "planned", record->text);
    r->is_stopped = record->value[0] == 1;
    if (r->is_stopped) {
        r->is_interrupted = false;
        r->is_degraded = false;
        count_stop(r, r->span.state == SPAN_STOPPED ? r->span.ended_ms : r->now_ms);
    } else {
        add_action(r->pause, strdup("only watched"));
    }
}

/* A maintenance and the move that it has requested are one incident. */
static void begin_maintenance(struct replay *r, const struct replay_record *record)
{
    json_t *last = json_array_get(r->incidents, json_array_size(r->incidents) - 1);
    bool has_moved = is_planned_move_running(r) && is(json_text_at(last, "cause"), record->text);

    if (json_object_get(r->maintenances, record->node) == NULL) {
        json_t *incident = has_moved ? last : open_incident(r, "planned", record->text);

        json_object_set_nocheck(r->maintenances, record->node, incident);
    }
    if (is(record->name, GROUP_NOTE_MAINTENANCE)) {
        add_action(
            json_object_get(r->maintenances, record->node),
            text_format_alloc("kept the service off %s", record->node));
        end_node_incident(r, r->risks, record->node);
        check_standbys(r, json_object_get(r->maintenances, record->node));
    }
}

static void end_drill(struct replay *r)
{
    r->is_drilling = r->is_observing = r->has_repaired = false;
    r->fenced[0] = '\0';
}

static void apply_note(struct replay *r, const struct replay_record *record)
{
    if (is(record->name, GROUP_NOTE_MAINTENANCE) || is(record->name, GROUP_NOTE_LEAVING)) {
        begin_maintenance(r, record);
    } else if (is(record->name, GROUP_NOTE_MAINTAINED)) {
        end_node_incident(r, r->maintenances, record->node);
    } else if (is(record->name, GROUP_NOTE_UNBLOCKED)) {
        r->is_blocked = false;
    } else if (is(record->name, GROUP_NOTE_REMOVED)) {
        end_pause(r);
        end_removed_nodes(r, r->risks, "");
        end_removed_nodes(r, r->maintenances, "");
        end_drill(r);
        r->is_down = r->is_degraded = r->is_blocked = false;
        r->move = NULL;
        r->owner[0] = '\0';
    }
}

static void fail_drill(struct replay *r, const char *finding)
{
    if (!r->is_drilling) { /* It could not begin, and has nothing to do with an open incident. */
        r->last_service = open_incident(r, "risk", finding);
        r->settled_ms = r->now_ms;
        fail_work(r->last_service);
        end_incident(r, r->last_service);
        return;
    }
    if (r->is_degraded || r->is_down || r->has_repaired) {
        open_failure(r, finding);
    }
    add_action(r->service, strdup(finding));
    fail_work(r->service);
    end_drill(r);
}

/* A drill may have begun while the last failure was not over. */
static void pass_drill(struct replay *r, const char *result)
{
    if (is_failure(r->service)) {
        add_action(r->service, text_format_alloc("a drill passed: %s", result));
    } else {
        json_object_set_new(r->service, "action", text_to_json(result));
        json_object_set_new(r->service, "verdict", json_string("passed"));
    }
    end_drill(r);
}

static void apply_drill(struct replay *r, const struct replay_record *record)
{
    if (is(record->name, group_drill_phase_name(GROUP_DRILL_BEGAN))) {
        char cause[GROUP_TEXT_MAX + 8];

        snprintf(cause, sizeof cause, "drill %s", record->text);
        open_planned(r, cause);
        r->is_drilling = r->is_observing = true;
    } else if (is(record->name, group_drill_phase_name(GROUP_DRILL_DONE)) && r->is_drilling) {
        pass_drill(r, record->text);
    } else if (is(record->name, group_drill_phase_name(GROUP_DRILL_FAILED))) {
        fail_drill(r, record->text);
    }
}

static void apply_block(struct replay *r, const struct replay_record *record)
{
    open_failure(r, record->text);
    add_action(r->service, text_format_alloc("was blocked (%s)", record->name));
    r->is_blocked = true;
}

void replay_add_record(struct replay *r, const struct replay_record *record)
{
    static void (*const apply[GROUP_REC_DRILL + 1])(
        struct replay *, const struct replay_record *) = {
        [GROUP_REC_TRANSITION] = apply_transition,
        [GROUP_REC_MOVE_BEGIN] = begin_move,
        [GROUP_REC_MOVE_END] = end_move,
        [GROUP_REC_STEP_BEGIN] = apply_step,
        [GROUP_REC_STEP_END] = apply_step,
        [GROUP_REC_GRANT] = apply_grant,
        [GROUP_REC_PAUSE] = begin_pause,
        [GROUP_REC_BLOCKED] = apply_block,
        [GROUP_REC_NOTE] = apply_note,
        [GROUP_REC_DRILL] = apply_drill,
    };

    set_time(r, record->wall_ms);
    if (record->outage_ended_ms != 0) {
        add_estimate(r, record->outage_began_ms, record->outage_ended_ms);
    }
    if (record->kind == GROUP_REC_RESUME) {
        end_pause(r);
    } else if (record->kind == GROUP_REC_RELEASE) {
        r->owner[0] = '\0';
    } else if (apply[record->kind] != NULL) {
        apply[record->kind](r, record);
    }
    end_service_if_settled(r);
}

struct replay_state replay_get_state(const struct replay *r)
{
    return (struct replay_state){
        .service = r->service,
        .last_service = r->last_service,
        .settled_ms = r->settled_ms,
        .span = has_spans(r) ? &r->span : NULL,
        .is_degraded = r->is_degraded,
        .is_moving = r->move != NULL && r->move == r->service,
        .is_interrupted = r->is_interrupted,
    };
}

bool replay_get_rest(const struct replay *r, int64_t next_ms, struct replay_rest *rest)
{
    bool has_incident = r->service != NULL || r->pause != NULL || r->move != NULL ||
                        json_object_size(r->risks) > 0 || json_object_size(r->maintenances) > 0;
    bool is_troubled = r->is_down || r->is_degraded || r->is_blocked || r->is_drilling;
    bool is_up = r->span.state == SPAN_UP && r->span.ended_ms > r->span.began_ms;

    if (has_incident || is_troubled || can_relapse(r, next_ms) || (has_spans(r) && !is_up)) {
        return false;
    }
    rest->n_incidents = count_incidents(r);
    text_copy(rest->owner, sizeof rest->owner, r->owner);
    return true;
}

void replay_resume(struct replay *r, const struct replay_rest *rest)
{
    r->n_earlier = rest->n_incidents;
    text_copy(r->owner, sizeof r->owner, rest->owner);
    r->last_failure = r->last_service = r->explained = NULL;
}

struct replay *replay_new(const char *group, json_t *incidents, json_t *availability)
{
    struct replay *r = calloc(1, sizeof *r);

    r->group = group;
    r->incidents = incidents;
    r->availability = availability;
    r->risks = json_object();
    r->maintenances = json_object();
    return r;
}

void replay_free(struct replay *r)
{
    json_decref(r->risks);
    json_decref(r->maintenances);
    free(r);
}
