#include "report/message/internal.h"
#include "report/status/headline.h"
#include "report/status/status_json.h"

#define PLANNED_QUIET_MS 5000 /* without further work, before the message */

struct entry *topic_get_entry(const struct topic *topic, const char *group)
{
    struct entry *entry = topic != NULL ? topic->entries : NULL;

    while (entry != NULL && strcmp(entry->group, group) != 0) {
        entry = entry->next;
    }
    return entry;
}

struct entry *topic_add_entry(struct topic *topic, const char *group)
{
    struct entry *entry = memory_calloc(1, sizeof *entry);

    text_copy(entry->group, sizeof entry->group, group);
    entry->actions = json_array();
    entry->now.state = TOPIC_UNKNOWN;
    LL_APPEND(topic->entries, entry);
    return entry;
}

void topic_drop_entry(struct topic *topic, const char *group)
{
    struct entry *entry = topic_get_entry(topic, group);

    if (entry != NULL) {
        LL_DELETE(topic->entries, entry);
        json_decref(entry->actions);
        json_decref(entry->now.problems);
        memory_free(entry->now.headline);
        memory_free(entry);
    }
}

struct topic *topic_add(struct topics *open, enum topic_kind kind)
{
    struct topic *topic = memory_calloc(1, sizeof *topic);

    topic->kind = kind;
    topic->ended = json_array();
    LL_APPEND(open->first, topic);
    open->count++;
    return topic;
}

static void drop_topic(struct topics *open, struct topic *topic)
{
    while (topic->entries != NULL) {
        topic_drop_entry(topic, topic->entries->group);
    }
    while (topic->warnings != NULL) {
        risk_drop_warning(topic, topic->warnings);
    }
    LL_DELETE(open->first, topic);
    open->count--;
    json_decref(topic->ended);
    memory_free(topic);
}

void topic_clear(struct topics *open)
{
    while (open->first != NULL) {
        drop_topic(open, open->first);
    }
    json_decref(open->departures);
    open->departures = nullptr;
}

struct topic *topic_find(
    const struct topics *open, enum topic_kind kind, const char *group, const char *server)
{
    struct topic *topic, *newest = NULL;

    EACH(topic, open->first)
    {
        const struct entry *entry = group != nullptr ? topic_get_entry(topic, group) : nullptr;
        bool has_group = group == nullptr || (entry != nullptr && !entry->is_over);
        bool has_server = server == NULL || strcmp(topic->server, server) == 0;

        if (has_group && has_server && topic->kind == kind) {
            newest = topic;
        }
    }
    return newest;
}

bool topic_has_group(const struct topics *open, const char *group)
{
    const struct topic *topic;

    EACH(topic, open->first)
    {
        if (topic->kind != TOPIC_RISK && topic_get_entry(topic, group) != nullptr) {
            return true;
        }
    }
    return false;
}

bool topic_needs_update(const struct topics *open, const char *group, int64_t wall_ms)
{
    const struct entry *risk = topic_get_entry(topic_find(open, TOPIC_RISK, group, NULL), group);
    bool is_stale = risk != NULL && get_age_ms(risk->now.wall_ms, wall_ms) >= TOPIC_STALE_MS;

    return is_stale || topic_has_group(open, group);
}

struct topic *topic_join(
    struct topics *open, enum topic_kind kind, const char *server, const char *group,
    const char *cause, int64_t wall_ms)
{
    struct topic *topic = topic_find(open, kind, NULL, server);
    bool is_too_old = topic != NULL && kind == TOPIC_FAILURE &&
                      get_age_ms(topic->opened_ms, wall_ms) > TOPIC_JOIN_MS;
    const struct entry *earlier = topic_get_entry(topic, group);

    if (topic == NULL || is_too_old || (earlier != nullptr && earlier->is_over)) {
        topic = topic_add(open, kind);
        text_copy(topic->server, sizeof topic->server, server);
        topic->began_ms = topic->opened_ms = wall_ms;
    }
    if (topic_get_entry(topic, group) == NULL) {
        struct entry *entry = topic_add_entry(topic, group);

        text_copy(entry->cause, sizeof entry->cause, cause);
        entry->began_ms = wall_ms;
    }
    topic->active_ms = wall_ms;
    return topic;
}

const json_t *topic_find_problem(const json_t *problems, const char *code, const char *subject)
{
    const json_t *problem;
    size_t i;

    json_array_foreach(problems, i, problem)
    {
        bool has_subject = subject == NULL || member_equals(problem, "subject", subject);

        if (has_subject && member_equals(problem, "code", code)) {
            return problem;
        }
    }
    return NULL;
}

const char *topic_find_side_repair(const struct group *g)
{
    if (g->move.kind != GROUP_MOVE_REMEDIATION) {
        return NULL;
    }

    const struct group_node *node = &g->node[g->move.target];

    return g->move.target != g->owner || node->health.ok == GROUP_YES ? node->name : NULL;
}

static const char *describe_state(const json_t *status)
{
    if (status == NULL) {
        return TOPIC_REMOVED;
    }
    if (member_is_true(status, "stopped")) {
        return "stopped";
    }
    if (member_equals(status, "serves", "yes")) {
        return "up";
    }
    return member_equals(status, "serves", "no") ? "DOWN" : "may be DOWN";
}

/* `status` is NULL if the group is gone. */
static void note_status(
    struct entry *entry, const char *headline, const json_t *status, int64_t wall_ms)
{
    json_decref(entry->now.problems);
    entry->now.problems = json_incref(json_object_get(status, "problems"));
    entry->now.is_served = member_equals(status, "serves", "yes");
    entry->now.state = describe_state(status);
    entry->now.is_busy = member_is_true(json_object_get(status, "headline"), "busy") ||
                         member_is_true(status, "pause_pending");
    entry->now.wall_ms = wall_ms;
    memory_replace_string(&entry->now.headline, headline);
}

json_t *topic_update(
    struct topics *open, const struct controller *controller, const struct recent *recent,
    struct world *world, bool in_pool)
{
    const struct group *g = controller_group(controller);
    int64_t wall_ms = world->ops->wall_ms(world);
    json_t *status = status_json_group(controller, world);
    enum controller_obstacle obstacle = controller_find_obstacle(controller);
    bool is_cut_off = obstacle == CONTROLLER_CUT_OFF || obstacle == CONTROLLER_BLIND_FENCE;
    bool is_worked_on = controller_is_busy(controller) && topic_find_side_repair(g) == NULL;
    char *headline = headline_format(status, true);
    struct topic *topic;

    failure_note_successor(open, controller, recent);
    failure_update(open, g, recent, status, in_pool && is_cut_off, wall_ms);
    risk_update(open, controller, status, wall_ms);

    bool has_trouble = topic_find(open, TOPIC_FAILURE, g->name, nullptr) != nullptr ||
                       topic_find(open, TOPIC_SUSPECTED, g->name, nullptr) != nullptr;

    EACH(topic, open->first)
    {
        struct entry *entry = topic_get_entry(topic, g->name);

        if (entry == NULL) {
            continue;
        }
        /* A subject gives the present state, which must not seem to be the result of this work. */
        bool is_work = topic->kind == TOPIC_PLANNED && entry->now.history_id != 0;

        if (is_worked_on && (topic->kind == TOPIC_PLANNED || entry->is_over)) {
            topic->active_ms = wall_ms;
        } else if (has_trouble && (is_work || entry->is_over)) {
            topic->active_ms = wall_ms;
        }
        note_status(entry, headline, status, wall_ms);
        failure_read_history(topic, controller, recent);
    }
    free(headline);
    return status;
}

void topic_forget_group(struct topics *open, const char *group)
{
    for (struct topic *topic = open->first, *next; topic != NULL; topic = next) {
        next = topic->next;
        topic_drop_entry(topic, group);
        if (topic->entries == NULL) {
            drop_topic(open, topic);
        }
    }
}

void topic_remove_group(struct topics *open, const char *group)
{
    char headline[GROUP_TEXT_MAX];
    struct topic *topic;

    snprintf(
        headline, sizeof headline,
        "This batond no longer monitors %s, and will not restart it or fail it over.", group);
    EACH(topic, open->first)
    {
        if (topic_get_entry(topic, group) != NULL) {
            note_status(topic_get_entry(topic, group), headline, NULL, 0);
        }
    }
}

/* Returns the phase of the topic's message that is due, or NULL. */
static const char *take_phase(
    struct topics *open, struct topic *topic, bool has_ended, int64_t wall_ms)
{
    if (topic->kind == TOPIC_RISK && !has_ended) {
        return warnings_take_phase(open, topic, wall_ms);
    }
    if (has_ended && topic->is_announced) {
        return "end";
    }
    if (topic->kind == TOPIC_FAILURE) {
        return failure_take_phase(topic, wall_ms);
    }
    return has_ended && topic->kind == TOPIC_PLANNED ? "planned" : NULL;
}

static bool can_relapse(const struct topic *topic)
{
    const struct entry *entry = topic->entries;

    while (entry != nullptr && entry->is_over) {
        entry = entry->next;
    }
    return topic->kind != TOPIC_PLANNED && (entry != nullptr || topic->entries == nullptr);
}

json_t *topic_take_messages(struct topics *open, int64_t wall_ms)
{
    json_t *messages = json_array();

    warnings_remove_ended(open, wall_ms);
    for (struct topic *topic = open->first, *next; topic != NULL; topic = next) {
        bool is_failure = topic->kind == TOPIC_FAILURE;
        int64_t quiet_ms = can_relapse(topic) ? REPLAY_RELAPSE_MS : PLANNED_QUIET_MS;
        bool has_ended =
            get_age_ms(topic->active_ms, wall_ms) >= quiet_ms && topic->warnings == nullptr;
        bool owes_end = is_failure && !topic->is_announced;
        const char *phase = take_phase(open, topic, has_ended, wall_ms);

        if (phase != NULL && topic->entries != NULL) {
            json_array_append_new(messages, message_describe(topic, phase, wall_ms));
            json_array_clear(topic->ended);
            topic->is_announced = true;
            topic->owes_end = false;
        }
        if (phase != NULL && topic->kind != TOPIC_RISK) {
            warnings_mark_listed(open, topic, wall_ms);
        }
        next = topic->next;
        if (has_ended && !owes_end) {
            drop_topic(open, topic);
        }
    }
    return messages;
}
