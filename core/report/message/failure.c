/* Follows failures. The history says whether one or planned work has happened, and the list of
 * problems whether it lasts. */
#include "base/names.h"
#include "report/history/wording.h"
#include "report/message/internal.h"

#define SUSPECT_MS  7000   /* shorter trouble that ends without Baton sends no message */
#define EXCUSED_MS  50000  /* the same during somebody's work; the message is out within a minute */
#define GATHER_MS   3000   /* before the first message, so that other groups can join */
#define RESULT_MS   10000  /* the first message waits this long for the result of a start */
#define HANDOVER_MS 25000  /* and this long for a member of the pool that reaches the servers */
#define STUCK_MS    120000 /* after this time, Baton will hardly end a failure by itself */

/* Returns true if the entry has had an incident of the history, and `history` is not that. */
static bool has_other_history(const struct entry *entry, const json_t *history)
{
    return entry->now.history_id != 0 && entry->now.history_id != get_integer(history, "id");
}

/* The repair after a failed move is a new incident of the history, but has that move's cause. */
static bool has_led_to(const struct entry *work, const json_t *history)
{
    bool is_failed_move = strcmp(work->verdict, "failed") == 0 && strcmp(work->work, "drill") != 0;

    return is_failed_move || !has_other_history(work, history);
}

struct topic *failure_open(
    struct topics *open, const char *group, const struct recent *recent, const char *server,
    const char *cause, int64_t wall_ms)
{
    struct topic *planned = topic_find(open, TOPIC_PLANNED, group, NULL);
    struct topic *suspected = topic_find(open, TOPIC_SUSPECTED, group, NULL);

    if (suspected != NULL && suspected->server[0] != '\0') {
        server = suspected->server;
    }

    struct topic *failure = topic_join(open, TOPIC_FAILURE, server, group, cause, wall_ms);
    struct entry *entry = topic_get_entry(suspected != NULL ? suspected : failure, group);

    if (suspected != NULL) {
        topic_drop_entry(failure, group);
        LL_DELETE(suspected->entries, entry);
        LL_APPEND(failure->entries, entry);
    }

    struct entry *work = topic_get_entry(planned, group);

    if (work != nullptr && !has_led_to(work, recent_find_incident(recent, wall_ms))) {
        work->is_over = true;
    } else if (work != nullptr) {
        json_array_extend(entry->actions, work->actions);
        text_copy(entry->work, sizeof entry->work, work->work);
        topic_drop_entry(planned, group);
    }
    failure->began_ms = entry->began_ms < failure->began_ms ? entry->began_ms : failure->began_ms;
    return failure;
}

struct entry *failure_suspect(
    struct topics *open, const char *group, const char *server, const char *cause, int64_t wall_ms)
{
    struct topic *topic = topic_find(open, TOPIC_SUSPECTED, group, NULL);

    if (topic == NULL) {
        topic = topic_join(open, TOPIC_SUSPECTED, server, group, cause, wall_ms);
        topic_get_entry(topic, group)->excused_ms = wall_ms;
    }
    topic->active_ms = wall_ms;
    return topic_get_entry(topic, group);
}

/* Returns true if the node's last status has more of the service than an address. */
static bool may_write_data(const struct group *g, const struct group_node *node)
{
    for (int i = 0; i < g->rules.n_resources && !group_node_is_clear(node); i++) {
        enum group_resource_state state = node->status.resource[i].status.state;
        bool is_present = state != GROUP_RESOURCE_STOPPED && state != GROUP_RESOURCE_UNKNOWN;

        if (is_present && g->rules.resource[i].exclusive && !g->rules.resource[i].address) {
            return true;
        }
    }
    return false;
}

static bool is_postgres(const char *name)
{
    return strcasestr(name, "postgres") != NULL || strcasestr(name, "pgsql") != NULL;
}

static bool has_postgres(const struct group *g)
{
    bool is_found = is_postgres(g->name);

    for (int i = 0; i < g->rules.n_resources; i++) {
        is_found |= is_postgres(g->rules.resource[i].name);
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        is_found |= is_postgres(g->rules.probe[i].name);
    }
    return is_found;
}

void failure_note_writers(struct topic *topic, const struct group *g)
{
    struct entry *entry = topic_get_entry(topic, g->name);
    char names[GROUP_TEXT_MAX] = "";
    bool has_share = false;
    int count = 0;

    for (const struct group_node *node = g->node; node < g->node + g->n_nodes; node++) {
        int index = (int)(node - g->node);
        bool is_alive = group_is_node_reachable(g, index) || group_is_witnessed(g, index);

        if (is_alive && may_write_data(g, node)) {
            names_append(names, sizeof names, node->name);
            has_share |= node->status.has_share;
            count++;
        }
    }
    if (count > 1 && entry->writers[0] == '\0') {
        topic->is_worse = true;
        memcpy(entry->writers, names, sizeof names);
        entry->has_share = has_share;
        entry->has_postgres = has_postgres(g);
    }
}

/* Returns the incident of the history that the entry is about, or NULL. Planned work that follows a
 * failure is not part of it. */
static const json_t *find_history(
    const struct topic *topic, const struct entry *entry, const struct recent *recent)
{
    const json_t *history = recent_find_incident(recent, entry->began_ms);
    bool is_next = entry->down_ms != 0 && get_integer(history, "id") != entry->now.history_id;

    if (topic->kind == TOPIC_PLANNED) {
        return is_failure_incident(history) ? NULL : history;
    }
    return is_next && !entry->is_planned && !is_failure_incident(history) ? NULL : history;
}

static void copy_history(struct entry *entry, const json_t *history)
{
    struct sighting *now = &entry->now;
    enum outage_bound bound = wording_get_bound(history);

    if (now->history_id != get_integer(history, "id")) {
        now->history_id = get_integer(history, "id");
        now->earlier_ms = entry->outage_ms;
    }
    entry->outage_ms = now->earlier_ms + get_integer(history, "outage_ms");
    entry->is_at_most |= bound == OUTAGE_AT_MOST;
    entry->is_at_least |= bound == OUTAGE_AT_LEAST;
    entry->is_unknown = json_is_null(json_object_get(history, "outage_ms"));
    entry->is_planned = !is_failure_incident(history);
    if (has_text(history, "verdict") && strcmp(entry->verdict, "failed") != 0) {
        text_copy(entry->verdict, sizeof entry->verdict, get_string(history, "verdict"));
    }
}

void failure_note_successor(
    struct topics *open, const struct controller *controller, const struct recent *recent)
{
    const char *group = controller_group(controller)->name;
    struct entry *entry = topic_get_entry(topic_find(open, TOPIC_FAILURE, group, nullptr), group);
    const json_t *history = recent_find_incident(recent, INT64_MAX);

    if (entry == nullptr || history == nullptr || !has_other_history(entry, history)) {
        return;
    }
    if (is_failure_incident(history)) {
        entry->is_over = entry->is_planned || entry->verdict[0] != '\0';
    } else {
        entry->is_over = controller_drill_state(controller)->phase != CONTROLLER_DRILL_NONE;
    }
}

void failure_read_history(
    struct topic *topic, const struct controller *controller, const struct recent *recent)
{
    const struct controller_outage *outage = controller_last_outage(controller);
    const struct group *g = controller_group(controller);
    struct entry *entry = topic_get_entry(topic, g->name);
    const json_t *history = find_history(topic, entry, recent);

    if (topic->kind == TOPIC_RISK || entry->is_over || history == NULL) {
        return;
    }
    copy_history(entry, history);
    if (entry->down_ms == 0 || get_integer(history, "began_ms") <= entry->down_ms) {
        entry->down_ms = get_integer(history, "began_ms");
        if (topic->kind != TOPIC_PLANNED) {
            text_copy(entry->cause, sizeof entry->cause, get_string(history, "cause"));
        }
    }
    if (topic->kind != TOPIC_PLANNED && strcmp(outage->cause, entry->cause) == 0 &&
        !topic->is_announced && topic->entries->next == NULL) {
        text_copy(topic->server, sizeof topic->server, get_server(g, outage->node));
    }
}

/* ---- Problems ---- */

bool failure_includes(const json_t *problem)
{
    return member_equals(problem, "severity", "critical") ||
           member_equals(problem, "code", "unproven");
}

static const json_t *find_problem(const json_t *status, const char *code)
{
    return topic_find_problem(json_object_get(status, "problems"), code, NULL);
}

static bool is_worked_on(const struct group *g)
{
    return group_is_busy(g) && topic_find_side_repair(g) == NULL;
}

static bool is_long_outage(const json_t *status)
{
    return get_integer(status, "down_for_ms") >= EXCUSED_MS && !member_is_true(status, "stopped");
}

/* An operator's start or restart has used up the excuse before it counts as trouble. */
static bool is_long_start(const struct group *g)
{
    bool starts = g->move.kind == GROUP_MOVE_START || g->move.kind == GROUP_MOVE_RESTORE;

    return starts && g->now_ms - g->move.began_ms >= EXCUSED_MS;
}

/* Returns the worst problem of the service, or NULL. */
static const json_t *find_trouble(const json_t *status)
{
    const json_t *problem;
    size_t i;

    json_array_foreach(json_object_get(status, "problems"), i, problem)
    {
        if (failure_includes(problem)) {
            return problem;
        }
    }
    return is_long_outage(status) ? json_array_get(json_object_get(status, "problems"), 0) : NULL;
}

/* Returns true during a pause, planned work, or somebody's restart or upgrade. */
static bool is_deliberate(const struct group *g, const struct recent *recent)
{
    const json_t *history = recent_find_incident(recent, INT64_MAX);
    bool is_unfailed = g->owner >= 0 && g->node[g->owner].health.ok != GROUP_NO;

    if (is_unfailed && g->move.kind == GROUP_MOVE_NONE &&
        condition_find_awaited(g, g->owner) >= 0) {
        return true;
    }
    return g->wanted != GROUP_WANT_RUNNING || (history != NULL && !is_failure_incident(history));
}

/* Opens and returns a failure if the trouble has lasted, or needs a person. Else returns NULL. */
static struct topic *confirm_failure(
    struct topics *open, const struct group *g, const struct recent *recent, const json_t *status,
    int64_t wall_ms)
{
    const json_t *trouble = find_trouble(status);
    bool is_down = find_problem(status, "down") != NULL;
    const char *server = is_down ? get_server(g, g->home) : get_string(trouble, "subject");
    const char *cause = get_string(trouble, "cause");
    struct entry *entry = failure_suspect(open, g->name, server, cause, wall_ms);
    bool needs_person = find_problem(status, "blocked") != NULL;

    if (is_deliberate(g, recent) || !member_equals(trouble, "severity", "critical")) {
        entry->excused_ms = wall_ms;
    }
    if (needs_person || is_long_outage(status) || is_long_start(g) ||
        get_age_ms(entry->began_ms, wall_ms) >= EXCUSED_MS ||
        get_age_ms(entry->excused_ms, wall_ms) >= SUSPECT_MS) {
        return failure_open(open, g->name, recent, server, cause, wall_ms);
    }
    return NULL;
}

/* A failure worsens when it needs a person, and with a long outage that no message has named. */
static void track_worsening(
    struct topic *topic, const struct group *g, const struct recent *recent, const json_t *status,
    int64_t wall_ms)
{
    struct entry *entry = topic_get_entry(topic, g->name);
    bool is_stuck = g->phase != GROUP_SETTLING && !is_deliberate(g, recent) &&
                    get_age_ms(topic->began_ms, wall_ms) >= STUCK_MS;
    bool needs_person = find_problem(status, "blocked") != NULL || is_stuck;

    entry->is_down = json_object_get(status, "down_for_ms") != NULL;
    topic->is_worse |= is_long_outage(status) && !entry->sent_down;
    if (needs_person && !is_worked_on(g) && topic->urgency < 2) {
        topic->urgency = entry->is_down ? 2 : 1;
    }
}

/* Returns how long the first message is delayed, so that it can report the outcome too. */
static int64_t get_hold_ms(const struct group *g, bool is_blind)
{
    if (is_blind) {
        return HANDOVER_MS;
    }
    return is_worked_on(g) ? RESULT_MS : 0;
}

/* Returns true if Baton is idle, and a person has caused the failure or has been asked to act. */
static bool awaits_person(
    const struct topic *topic, const struct group *g, const struct recent *recent)
{
    return (is_deliberate(g, recent) || topic->urgency > 0) && !is_worked_on(g) &&
           !group_is_pause_pending(g);
}

void failure_update(
    struct topics *open, const struct group *g, const struct recent *recent, const json_t *status,
    bool is_blind, int64_t wall_ms)
{
    struct topic *topic = topic_find(open, TOPIC_FAILURE, g->name, NULL);
    bool has_trouble = find_trouble(status) != NULL;
    bool is_served = member_equals(status, "serves", "yes");
    bool is_over = is_served || g->wanted == GROUP_WANT_STOPPED;
    struct topic *suspected = topic_find(open, TOPIC_SUSPECTED, g->name, NULL);

    /* The checks after a pause don't end the trouble. */
    if (!has_trouble && suspected != NULL && g->phase == GROUP_SETTLING) {
        suspected->active_ms = wall_ms;
    } else if (!has_trouble) {
        topic_drop_entry(suspected, g->name);
    } else if (topic == NULL) {
        topic = confirm_failure(open, g, recent, status, wall_ms);
    }
    if (topic == NULL) {
        return;
    }

    struct entry *entry = topic_get_entry(topic, g->name);

    if (g->blocked == GROUP_BLOCKED_SPLIT_BRAIN) {
        failure_note_writers(topic, g);
    }
    if (is_served) {
        entry->is_down = false;
    }
    if (has_trouble) {
        track_worsening(topic, g, recent, status, wall_ms);
    }
    if (has_trouble || !is_over || is_worked_on(g)) {
        topic->active_ms = wall_ms;
    }

    bool is_stalled = has_trouble && awaits_person(topic, g, recent);

    /* The last message may have advised to wait for the repair that the pause has ended. */
    topic->is_worse |= is_stalled && !entry->is_stalled && entry->is_down &&
                       g->wanted == GROUP_WANT_PAUSED && topic->sent_urgency == 0;
    entry->is_stalled = is_stalled;
    entry->is_blind = is_blind;
    if (get_age_ms(topic->began_ms, wall_ms) < get_hold_ms(g, is_blind)) {
        topic->opened_ms = wall_ms;
    }
}

/* Returns true if the last message has asked a person to look at the outage, and Baton has nothing
 * more exact to ask for. */
static bool has_asked_already(const struct topic *topic)
{
    const struct entry *entry;

    EACH(entry, topic->entries)
    {
        bool needs_command = topic_find_problem(entry->now.problems, "blocked", nullptr) != nullptr;

        if (needs_command || (entry->is_down && !entry->sent_idle)) {
            return false;
        }
    }
    return topic->urgency == 2 && !topic->is_worse;
}

const char *failure_take_phase(struct topic *topic, int64_t wall_ms)
{
    const char *phase = "begin";
    struct entry *entry;

    if (!topic->is_announced) {
        if (get_age_ms(topic->opened_ms, wall_ms) < GATHER_MS) {
            return NULL;
        }
    } else if (topic->urgency > topic->sent_urgency && !has_asked_already(topic)) {
        phase = "action";
    } else if (!topic->is_worse) {
        return NULL;
    }
    topic->sent_urgency = topic->urgency;
    topic->is_worse = false;
    EACH(entry, topic->entries)
    {
        entry->sent_down = entry->is_down;
        entry->sent_idle = entry->is_down && !entry->now.is_busy;
    }
    return phase;
}
