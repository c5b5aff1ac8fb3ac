/* Assigns a group's records to its failure or planned work. They add the steps to a message, and
 * say that Baton has acted. */
#include "base/date.h"
#include "report/message/internal.h"

#define ACTIONS_MAX 12

/* Returns true if the record shows that Baton has begun to move or repair the service. The policy
 * repeats a move that a hook has vetoed, so a repeated one counts only after its first step. */
static bool begins_work(const struct group *g, const struct group_record *record)
{
    bool is_planned = g->move.kind == GROUP_MOVE_MANUAL || g->move.kind == GROUP_MOVE_FAILBACK;
    bool is_retry = is_planned && !g->move.by_operator && g->planned.failed > 0;
    bool is_restoring = g->move.kind == GROUP_MOVE_RESTORE && !g->move.by_operator;

    if (g->move.kind == GROUP_MOVE_START || topic_find_side_repair(g) != NULL) {
        return false;
    }
    if (record->kind == GROUP_REC_STEP_END) {
        return is_retry || is_restoring || g->move.kind == GROUP_MOVE_FAILOVER;
    }
    return !is_retry &&
           (record->notice == GROUP_NOTICE_FAILOVER || record->notice == GROUP_NOTICE_FAILBACK ||
            record->notice == GROUP_NOTICE_REMEDIATION);
}

/* Returns the name of the planned work that the record reports, or NULL. */
static const char *name_work(const struct controller *controller, const struct group_record *record)
{
    const struct group *g = controller_group(controller);
    bool only_observes = controller_drill_state(controller)->only_observes;

    if (begins_work(g, record)) {
        if (controller_drill_state(controller)->phase != CONTROLLER_DRILL_NONE) {
            return only_observes ? NULL : "drill";
        }
        if (g->move.kind == GROUP_MOVE_MANUAL) {
            return g->move.by_operator ? "failover" : "move";
        }
        if (g->move.kind == GROUP_MOVE_FAILBACK) {
            return "failback";
        }
        return g->move.kind == GROUP_MOVE_RESTORE && g->move.by_operator ? "restart" : NULL;
    }
    switch (record->kind == GROUP_REC_NOTICE ? record->notice : GROUP_NOTICE_TRANSITION) {
    case GROUP_NOTICE_PAUSED:
        return g->wanted == GROUP_WANT_STOPPED ? "stop" : "pause";
    case GROUP_NOTICE_MAINTENANCE:
        return "maintenance";
    case GROUP_NOTICE_MAINTENANCE_REMINDER:
        return "reminder";
    case GROUP_NOTICE_DRILLED: /* `baton new` ends with an observation, and shows its result. */
    case GROUP_NOTICE_DRILL_FAILED:
        return only_observes ? NULL : "drill";
    default:
        return NULL;
    }
}

/* Returns true for the result of something that Baton or an operator has done. */
static bool is_action(const struct group_record *record)
{
    const unsigned results =
        1u << GROUP_NOTICE_COMPLETED | 1u << GROUP_NOTICE_CANCELLED | 1u << GROUP_NOTICE_FAILED |
        1u << GROUP_NOTICE_UNEXPECTED | 1u << GROUP_NOTICE_PAUSED | 1u << GROUP_NOTICE_MAINTENANCE |
        1u << GROUP_NOTICE_DRILLED | 1u << GROUP_NOTICE_DRILL_FAILED | 1u << GROUP_NOTICE_NOTED;

    if (record->kind == GROUP_REC_STEP_END) {
        bool has_failed_start =
            record->outcome == GROUP_FAIL && strncmp(record->name, "start ", 6) == 0;
        bool has_switched = record->step_kind == GROUP_STEP_POWER && record->outcome == GROUP_OK;

        return record->step_kind == GROUP_STEP_FENCE || has_switched || has_failed_start;
    }
    if (record->notice == GROUP_NOTICE_REMEDIATION) {
        return record->value[0] == 0;
    }
    return (results >> record->notice & 1) != 0;
}

static void add_action(struct entry *entry, const char *text, int64_t wall_ms)
{
    json_t *actions = entry->actions;
    const char *last = json_string_value(json_array_get(actions, json_array_size(actions) - 1));
    char time[DATE_SIZE];

    if (last != NULL && strstr(last, text) != NULL) {
        return;
    }
    if (json_array_size(actions) >= ACTIONS_MAX) {
        json_array_remove(actions, ACTIONS_MAX / 2);
        json_array_set_new(actions, ACTIONS_MAX / 2, json_string("(more are in the history)"));
    }
    if (strcmp(text, entry->cause) != 0) {
        json_array_append_new(
            actions, json_sprintf("%s %s", date_format(wall_ms, false, time), text));
    }
}

/* A drill's cause is that of its incident, and not that of its first move or of its end. */
static struct topic *open_planned(
    struct topics *open, const struct group *g, const struct recent *recent, const char *work,
    const char *cause)
{
    const json_t *history = recent_find_incident(recent, g->wall_ms);

    if (strcmp(work, "drill") == 0 && history != NULL) {
        cause = get_string(history, "cause");
    }

    struct topic *planned = topic_join(open, TOPIC_PLANNED, "", g->name, cause, g->wall_ms);
    struct entry *entry = topic_get_entry(planned, g->name);

    if (strcmp(entry->verdict, "failed") != 0) {
        text_copy(entry->work, sizeof entry->work, work);
    }
    return planned;
}

/* Returns the failure or planned work that the record belongs to or begins, or NULL. */
static struct topic *assign_record(
    struct topics *open, const struct controller *controller, const struct recent *recent,
    const struct group_record *record)
{
    const struct group *g = controller_group(controller);
    struct topic *failure = topic_find(open, TOPIC_FAILURE, g->name, NULL);
    bool has_failed = is_failure_incident(recent_find_incident(recent, g->wall_ms));
    bool is_notice = record->kind == GROUP_REC_NOTICE, is_work = begins_work(g, record);
    const char *cause = is_work ? g->move.why : record->text, *work = name_work(controller, record);
    const char *server = get_server(g, is_work ? g->home : record->node);
    bool is_alarm =
        record->notice == GROUP_NOTICE_FAILED || record->notice == GROUP_NOTICE_UNEXPECTED;
    bool ends_drill = is_notice && record->notice == GROUP_NOTICE_DRILL_FAILED;

    if (failure != NULL) {
        return failure;
    }
    if ((has_failed && (is_work || ends_drill)) || (is_notice && is_alarm)) {
        return failure_open(open, g->name, recent, server, cause, g->wall_ms);
    }
    if (is_notice && record->notice == GROUP_NOTICE_DOWN) {
        failure_suspect(open, g->name, server, cause, g->wall_ms);
    }
    if (work != NULL) {
        return open_planned(open, g, recent, work, cause);
    }
    return topic_find(open, TOPIC_PLANNED, g->name, NULL);
}

void topic_add_record(
    struct topics *open, const struct controller *controller, const struct recent *recent,
    const struct group_record *record)
{
    const struct group *g = controller_group(controller);
    bool is_notice = record->kind == GROUP_REC_NOTICE;
    char text[CONTROLLER_RECORD_TEXT_MAX];
    struct topic *topic;
    struct entry *entry;

    if (!is_notice && record->kind != GROUP_REC_STEP_END) {
        return;
    }
    failure_note_successor(open, controller, recent);
    topic = assign_record(open, controller, recent, record);
    entry = topic_get_entry(topic, g->name);
    if (entry == NULL) {
        return;
    }
    if (is_notice && record->notice == GROUP_NOTICE_UNEXPECTED) {
        failure_note_writers(topic, g);
    }
    if (is_notice &&
        (record->notice == GROUP_NOTICE_CANCELLED || record->notice == GROUP_NOTICE_FAILED)) {
        entry->is_cancelled = record->notice == GROUP_NOTICE_CANCELLED;
    }
    /* An observation is no work of its own, but must not lend its verdict to the work before it. */
    if (is_notice && record->notice == GROUP_NOTICE_DRILL_FAILED && topic->kind == TOPIC_PLANNED) {
        text_copy(entry->work, sizeof entry->work, "drill");
    }
    if (is_action(record)) {
        topic->active_ms = g->wall_ms;
        add_action(entry, controller_format_record(g, record, text), g->wall_ms);
    }
    failure_read_history(topic, controller, recent);
}
