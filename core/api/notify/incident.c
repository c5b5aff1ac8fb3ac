#include "api/notify/incident.h"

#include "api/client.h"
#include "api/notify/message.h"
#include "api/status/headline.h"
#include "base/date.h"

#include <stdlib.h>
#include <string.h>

#define JOIN_MS     60000  /* a later failure of another group is another incident */
#define STUCK_MS    120000 /* after this time, Baton will hardly end a failure by itself */
#define DEGRADED_MS 10000  /* of an active node that Baton does not repair */
#define ACTIONS_MAX 12

enum kind {
    FAILURE,
    RISK,
    PLANNED,
    NO_INCIDENT
};

static const struct {
    const char *name;
    int64_t delay_ms; /* before the first message, so that other groups can join */
    int64_t quiet_ms; /* without trouble, before the last message */
} kinds[] = {
    [FAILURE] = {"failure", 3000, 15000},
    [RISK] = {"risk", 30000, 15000},
    [PLANNED] = {"planned", 0, 5000},
};

static enum kind get_kind(const json_t *incident)
{
    const char *name = json_text_at(incident, "kind");

    return strcmp(name, kinds[RISK].name) == 0      ? RISK
           : strcmp(name, kinds[PLANNED].name) == 0 ? PLANNED
                                                    : FAILURE;
}

static void set_number(json_t *object, const char *key, int64_t value)
{
    json_object_set_new(object, key, json_integer((json_int_t)value));
}

/* Returns the time since `key`. A clock that was set back must not hold up a message. */
static int64_t get_age_ms(const json_t *object, const char *key, int64_t wall_ms)
{
    return llabs(wall_ms - json_int_at(object, key));
}

static json_t *get_entry(const json_t *incident, const char *group)
{
    return json_object_get(json_object_get(incident, "groups"), group);
}

/* Returns the newest incident of this kind for the group and server; NULL matches any. */
static json_t *find_incident(
    const json_t *incidents, enum kind kind, const char *group, const char *server)
{
    for (size_t i = json_array_size(incidents); i-- > 0;) {
        json_t *incident = json_array_get(incidents, i);

        if (get_kind(incident) == kind && (group == NULL || get_entry(incident, group) != NULL) &&
            (server == NULL || strcmp(json_text_at(incident, "server"), server) == 0)) {
            return incident;
        }
    }
    return NULL;
}

bool incident_has_group(const json_t *incidents, const char *group)
{
    return find_incident(incidents, FAILURE, group, NULL) != NULL ||
           find_incident(incidents, PLANNED, group, NULL) != NULL;
}

/* Adds the group to the incident about the server, which is opened if need be, and returns that. */
static json_t *join_incident(
    json_t *incidents, enum kind kind, const char *server, const char *group, const char *cause,
    int64_t wall_ms)
{
    json_t *incident = find_incident(incidents, kind, NULL, server);

    if (incident == NULL ||
        (kind == FAILURE && get_age_ms(incident, "began_ms", wall_ms) > JOIN_MS)) {
        incident = json_pack(
            "{s:s,s:s,s:I,s:{}}", "kind", kinds[kind].name, "server", server, "began_ms",
            (json_int_t)wall_ms, "groups");
        json_array_append_new(incidents, incident);
    }
    if (get_entry(incident, group) == NULL) {
        json_object_set_new(
            json_object_get(incident, "groups"), group,
            json_pack("{s:o,s:[]}", "cause", text_to_json(cause), "actions"));
    }
    set_number(incident, "active_ms", wall_ms);
    return incident;
}

static json_t *open_failure(
    json_t *incidents, const struct group *g, int node, const char *cause, int64_t wall_ms)
{
    /* The failure's messages also tell of the planned work that has led to it. */
    json_object_del(
        json_object_get(find_incident(incidents, PLANNED, g->name, NULL), "groups"), g->name);
    return join_incident(
        incidents, FAILURE, node >= 0 ? g->node[node].name : "", g->name, cause, wall_ms);
}

static bool is_planned_move(const struct group_move *move)
{
    return move->kind == GROUP_MOVE_MANUAL || move->kind == GROUP_MOVE_FAILBACK ||
           (move->kind == GROUP_MOVE_RESTORE && move->by_operator);
}

/* Returns true during a pause, a planned move, a start, or somebody's restart or upgrade. */
static bool is_deliberate(const struct group *g)
{
    bool is_unfailed = g->owner >= 0 && g->node[g->owner].health.ok != GROUP_NO;

    if (is_unfailed && g->move.kind == GROUP_MOVE_NONE &&
        condition_find_awaited(g, g->owner) >= 0) {
        return true;
    }
    return g->wanted != GROUP_WANT_RUNNING || is_planned_move(&g->move) ||
           g->move.kind == GROUP_MOVE_START;
}

/* Returns the kind of incident that a notice begins. */
static enum kind classify_notice(const struct group *g, const struct group_record *record)
{
    switch (record->notice) {
    case GROUP_NOTICE_DOWN:
        return is_deliberate(g) ? NO_INCIDENT : FAILURE;
    case GROUP_NOTICE_FAILOVER:
    case GROUP_NOTICE_FAILBACK:
        return is_planned_move(&g->move)             ? PLANNED
               : g->move.kind == GROUP_MOVE_FAILOVER ? FAILURE
                                                     : NO_INCIDENT;
    case GROUP_NOTICE_REMEDIATION:
        return is_planned_move(&g->move) ? PLANNED
               : g->move.kind == GROUP_MOVE_REMEDIATION && record->node == g->owner &&
                       g->node[g->owner].health.ok == GROUP_NO
                   ? FAILURE
                   : NO_INCIDENT;
    case GROUP_NOTICE_FAILED:
    case GROUP_NOTICE_BLOCKED:
    case GROUP_NOTICE_UNEXPECTED:
        return FAILURE;
    case GROUP_NOTICE_PAUSED:
    case GROUP_NOTICE_MAINTENANCE:
    case GROUP_NOTICE_MAINTENANCE_REMINDER:
    case GROUP_NOTICE_DRILL_FAILED:
        return PLANNED;
    default:
        return NO_INCIDENT;
    }
}

/* The policy repeats a vetoed move. Such a try is planned work only once it has passed the vetoes.
 */
static enum kind classify_record(const struct group *g, const struct group_record *record)
{
    bool is_retry = is_planned_move(&g->move) && !g->move.by_operator && g->planned.failed > 0;
    bool begins_move =
        record->notice == GROUP_NOTICE_FAILOVER || record->notice == GROUP_NOTICE_FAILBACK;

    if (record->kind == GROUP_REC_STEP_END) {
        return is_retry ? PLANNED : NO_INCIDENT;
    }
    if (record->kind != GROUP_REC_NOTICE) {
        return NO_INCIDENT;
    }
    return is_retry && begins_move ? NO_INCIDENT : classify_notice(g, record);
}

/* Returns true for the result of something that Baton or an operator has done. */
static bool is_action(const struct group_record *record)
{
    const unsigned results =
        1u << GROUP_NOTICE_COMPLETED | 1u << GROUP_NOTICE_CANCELLED | 1u << GROUP_NOTICE_FAILED |
        1u << GROUP_NOTICE_UNEXPECTED | 1u << GROUP_NOTICE_PAUSED | 1u << GROUP_NOTICE_MAINTENANCE |
        1u << GROUP_NOTICE_DRILLED | 1u << GROUP_NOTICE_DRILL_FAILED | 1u << GROUP_NOTICE_NOTED;

    if (record->kind == GROUP_REC_STEP_END) {
        return record->step_kind == GROUP_STEP_FENCE ||
               (record->step_kind == GROUP_STEP_POWER && record->outcome == GROUP_OK);
    }
    return (results >> record->notice & 1) != 0 ||
           (record->notice == GROUP_NOTICE_REMEDIATION && record->value[0] == 0);
}

static void add_action(json_t *entry, const char *text, int64_t wall_ms)
{
    json_t *actions = json_object_get(entry, "actions");
    char time[DATE_SIZE];

    if (json_array_size(actions) >= ACTIONS_MAX) {
        json_array_remove(actions, ACTIONS_MAX / 2);
        json_array_set_new(actions, ACTIONS_MAX / 2, json_string("(more are in the history)"));
    }
    if (strcmp(text, json_text_at(entry, "cause")) != 0) {
        json_array_append_new(
            actions, json_sprintf("%s %s", date_format(wall_ms, false, time), text));
    }
}

void incident_add_record(
    json_t *incidents, const struct controller *controller, const struct group_record *record,
    int64_t wall_ms)
{
    const struct group *g = controller_group(controller);
    bool is_notice = record->kind == GROUP_REC_NOTICE;
    enum kind kind = classify_record(g, record);
    bool is_move =
        record->notice == GROUP_NOTICE_FAILOVER || record->notice == GROUP_NOTICE_REMEDIATION;
    const char *cause = is_move || !is_notice ? g->move.why : record->text;
    char text[CONTROLLER_RECORD_TEXT_MAX];
    json_t *incident, *entry;

    if (!is_notice && record->kind != GROUP_REC_STEP_END) {
        return;
    }
    if (is_notice && record->notice == GROUP_NOTICE_FAILBACK) {
        cause = g->move.by_operator ? g->move.why : "failback";
    }
    incident = find_incident(incidents, FAILURE, g->name, NULL);
    if (incident == NULL) {
        incident = kind == FAILURE
                       ? open_failure(
                             incidents, g,
                             is_move || g->blocked == GROUP_BLOCKED_ASK ? g->home : record->node,
                             cause, wall_ms)
                   : kind == PLANNED
                       ? join_incident(incidents, PLANNED, "", g->name, cause, wall_ms)
                       : find_incident(incidents, PLANNED, g->name, NULL);
    }
    entry = get_entry(incident, g->name);
    if (entry != NULL && is_action(record)) {
        set_number(incident, "active_ms", wall_ms);
        add_action(entry, controller_format_record(g, record, text), wall_ms);
    } else if (entry != NULL && is_notice && record->notice == GROUP_NOTICE_UP) {
        set_number(entry, "outage_ms", json_int_at(entry, "outage_ms") + record->value[0]);
        json_object_set_new(
            entry, "unmeasured",
            json_boolean(json_bool_at(entry, "unmeasured") || record->value[0] == 0));
    }
    if (entry != NULL && kind == FAILURE && (is_move || record->notice == GROUP_NOTICE_DOWN)) {
        json_object_set_new(entry, "was_down", json_true());
    }
}

static void update_failure(
    json_t *incidents, const struct controller *controller, const json_t *status, int64_t wall_ms)
{
    const struct group *g = controller_group(controller);
    const struct group_node *owner = g->owner >= 0 ? &g->node[g->owner] : NULL;
    json_t *incident = find_incident(incidents, FAILURE, g->name, NULL);
    bool is_down = controller_is_down(controller) && json_object_get(status, "down_for_ms") != NULL;
    bool is_blocked = g->blocked != GROUP_BLOCKED_NONE;
    bool is_active = owner != NULL && owner->fsm.state == FSM_ACTIVE;
    bool is_degraded = owner != NULL && owner->health.ok == GROUP_NO &&
                       g->now_ms - owner->health.since_ms >= DEGRADED_MS;

    if (incident == NULL && (is_down || is_degraded) && !is_deliberate(g)) {
        incident = open_failure(
            incidents, g, g->home, is_down ? json_text_at(status, "serves_why") : owner->health.why,
            wall_ms);
        json_object_set_new(get_entry(incident, g->name), "was_down", json_boolean(is_down));
    }
    if (incident == NULL || g->wanted == GROUP_WANT_STOPPED ||
        (is_active && !is_down && !is_blocked && !group_is_busy(g))) {
        return;
    }
    set_number(incident, "active_ms", wall_ms);
    if ((is_blocked || (g->wanted == GROUP_WANT_RUNNING &&
                        get_age_ms(incident, "began_ms", wall_ms) >= STUCK_MS)) &&
        !group_is_busy(g) && json_int_at(incident, "urgency") < 1 + is_down) {
        set_number(incident, "urgency", 1 + is_down);
    }
}

static json_t *list_risks(const json_t *status)
{
    json_t *risks = json_object(), *problem;
    size_t i;

    json_array_foreach(json_object_get(status, "problems"), i, problem)
    {
        const char *server = json_text_at(problem, "subject");
        bool is_warning = strcmp(json_text_at(problem, "severity"), "warning") == 0;

        if (is_warning && !json_bool_at(problem, "planned") &&
            json_object_get(risks, server) == NULL) {
            json_object_set_new(
                risks, server,
                json_sprintf(
                    "%s %s", json_text_at(problem, "cause"), json_text_at(problem, "advice")));
        }
    }
    return risks;
}

static void update_risks(json_t *incidents, const json_t *status, int64_t wall_ms)
{
    json_t *risks = list_risks(status), *text;
    json_t *failure = find_incident(incidents, FAILURE, json_text_at(status, "name"), NULL);
    const char *server = json_text_at(failure, "server");

    json_object_set_new(
        failure, "unrepaired",
        json_boolean(server[0] != '\0' && json_object_get(risks, server) != NULL));
    json_object_foreach(risks, server, text)
    {
        json_t *incident = join_incident(
            incidents, RISK, server, json_text_at(status, "name"), json_string_value(text),
            wall_ms);

        if (!json_bool_at(incident, "announced")) {
            json_object_set(get_entry(incident, json_text_at(status, "name")), "cause", text);
            if (find_incident(incidents, FAILURE, NULL, server) != NULL ||
                find_incident(incidents, FAILURE, json_text_at(status, "name"), NULL) != NULL) {
                json_object_set_new(incident, "silent", json_true());
            }
        }
    }
    json_decref(risks);
}

/* After a start or a reload, a failed readiness check has not run again yet. */
static bool has_pending_checks(const struct controller *controller)
{
    const struct readiness *checks = controller_readiness(controller);

    return checks != NULL && readiness_summary(checks).asked < readiness_count(checks);
}

void incident_update(json_t *incidents, const struct controller *controller, struct world *world)
{
    const struct group *g = controller_group(controller);
    int64_t wall_ms = world->ops->wall_ms(world);
    json_t *status = control_json_status(controller, world), *incident;
    bool is_busy = controller_is_busy(controller),
         is_judged = !is_busy && g->wanted == GROUP_WANT_RUNNING && g->phase == GROUP_RUNNING;
    char *headline;
    size_t i;

    update_failure(incidents, controller, status, wall_ms);
    if (is_judged) {
        update_risks(incidents, status, wall_ms);
    }
    headline = headline_format(status, true);
    json_array_foreach(incidents, i, incident)
    {
        json_t *entry = get_entry(incident, g->name);
        bool is_reported = json_bool_at(incident, "announced") || json_bool_at(incident, "silent");

        if (entry == NULL) {
            continue;
        }
        json_object_set_new(entry, "headline", text_to_json(headline));
        if (get_kind(incident) == RISK
                ? is_reported && (!is_judged || has_pending_checks(controller))
                : is_busy) {
            set_number(incident, "active_ms", wall_ms);
        }
    }
    free(headline);
    json_decref(status);
}

json_t *incident_export(const json_t *incidents, const char *group)
{
    json_t *exported = json_array(), *incident;
    size_t i;

    json_array_foreach(incidents, i, incident)
    {
        bool is_reported = json_bool_at(incident, "announced") || json_bool_at(incident, "silent");
        json_t *entry = get_entry(incident, group), *copy;

        if (entry == NULL || (get_kind(incident) == RISK && !is_reported)) {
            continue;
        }
        entry = json_deep_copy(entry);
        json_object_del(entry, "headline");
        copy = json_copy(incident);
        json_object_del(copy, "active_ms");
        json_object_set_new(copy, "groups", json_pack("{s:o}", group, entry));
        json_array_append_new(exported, copy);
    }
    return exported;
}

/* This controller may have noticed the same incident already, for this group or for another. */
static void import_incident(json_t *incidents, const char *group, json_t *old, int64_t wall_ms)
{
    enum kind kind = get_kind(old);
    const char *server = json_text_at(old, "server");
    json_t *incident = find_incident(incidents, kind, group, kind == RISK ? server : NULL);
    json_t *entry = get_entry(old, group), *own = get_entry(incident, group);

    if (incident == NULL) {
        incident = find_incident(incidents, kind, NULL, server);
    }
    if (incident == NULL) {
        incident = join_incident(incidents, kind, server, group, "", wall_ms);
    }
    json_array_extend(json_object_get(entry, "actions"), json_object_get(own, "actions"));
    json_object_update_missing(entry, own);
    if (json_bool_at(entry, "was_down") && json_int_at(entry, "outage_ms") == 0) {
        json_object_set_new(entry, "unmeasured", json_true());
    }
    json_object_set(json_object_get(incident, "groups"), group, entry);
    if (!json_bool_at(incident, "announced")) {
        json_object_del(incident, "silent");
        json_object_del(old, "groups");
        json_object_update(incident, old);
    }
    set_number(incident, "active_ms", wall_ms);
}

void incident_import(json_t *incidents, const char *group, const json_t *exported, int64_t wall_ms)
{
    json_t *copy = json_deep_copy(exported), *old;
    size_t i;

    json_array_foreach(copy, i, old)
    {
        import_incident(incidents, group, old, wall_ms);
    }
    json_decref(copy);
}

void incident_forget_group(json_t *incidents, const char *group)
{
    for (size_t i = json_array_size(incidents); i-- > 0;) {
        json_t *groups = json_object_get(json_array_get(incidents, i), "groups");

        json_object_del(groups, group);
        if (json_object_size(groups) == 0) {
            json_array_remove(incidents, i);
        }
    }
}

void incident_remove_group(json_t *incidents, const char *group)
{
    json_t *incident;
    size_t i;

    json_array_foreach(incidents, i, incident)
    {
        json_object_set_new(
            get_entry(incident, group), "headline",
            json_sprintf("This batond no longer guards %s.", group));
    }
}

static void add_message(json_t *messages, json_t *incident, const char *phase, int64_t wall_ms)
{
    if (json_object_size(json_object_get(incident, "groups")) > 0 &&
        !json_bool_at(incident, "silent")) {
        json_array_append_new(messages, message_describe(incident, phase, wall_ms));
    }
    json_object_set_new(incident, "announced", json_true());
    set_number(incident, "told_urgency", json_int_at(incident, "urgency"));
}

json_t *incident_take_messages(json_t *incidents, int64_t wall_ms)
{
    json_t *messages = json_array();

    for (size_t i = 0; i < json_array_size(incidents);) {
        json_t *incident = json_array_get(incidents, i);
        enum kind kind = get_kind(incident);
        int64_t lasted_ms = get_age_ms(
            incident, "began_ms", kind == RISK ? json_int_at(incident, "active_ms") : wall_ms);

        if (kind != PLANNED && !json_bool_at(incident, "announced") &&
            lasted_ms >= kinds[kind].delay_ms) {
            add_message(messages, incident, "begin", wall_ms);
        } else if (
            json_bool_at(incident, "announced") &&
            json_int_at(incident, "urgency") > json_int_at(incident, "told_urgency")) {
            add_message(messages, incident, "action", wall_ms);
        }
        if (get_age_ms(incident, "active_ms", wall_ms) < kinds[kind].quiet_ms) {
            i++;
            continue;
        }
        if (kind == PLANNED || json_bool_at(incident, "announced")) {
            add_message(messages, incident, kind == PLANNED ? "planned" : "end", wall_ms);
        }
        json_array_remove(incidents, i);
    }
    return messages;
}
