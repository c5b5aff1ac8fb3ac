/* Follows the warnings about each server. */
#include "report/message/internal.h"
#include "report/message/message.h"

#include <stdio.h>

#define DELAY_MS 30000  /* a quick reboot of a standby sends no message */
#define AWAIT_MS 45000  /* for the next message of a failure that Baton does not work on */
#define SHOWN_MS 600000 /* for the person to whom an observation has shown its findings */
#define APART_MS 180000 /* an optional resource that is down so long has a cause of its own */
#define ROUND_MS 90000  /* for the other checks, of which more may fail for the same cause */

static const json_t *find_problem(const json_t *status, const char *code, const char *server)
{
    return topic_find_problem(json_object_get(status, "problems"), code, server);
}

static const json_t *find_loss(const json_t *status, const char *server)
{
    const json_t *last = find_problem(status, "no-standby", server);

    return last != NULL ? last : find_problem(status, "standby-lost", server);
}

/* An unrepaired standby is still checked, and a failover may try it. So that mark hides nothing. */
static const json_t *find_impairment(const json_t *status, const char *server)
{
    const json_t *loss = find_loss(status, server);

    return member_equals(loss, "item", "unrepaired") ? NULL : loss;
}

/* Returns true for a state that somebody has asked for, that has no message about planned work, and
 * that is easily forgotten. */
static bool is_reminder_code(const char *code)
{
    return strcmp(code, "change-pending") == 0 || strcmp(code, "on-controller") == 0;
}

static bool needs_reminder(const json_t *problem)
{
    return is_reminder_code(get_string(problem, "code"));
}

bool risk_is_reminder(const struct topic *risk)
{
    return is_reminder_code(risk->code);
}

static bool is_risk(const json_t *problem)
{
    bool is_excused = member_is_true(problem, "planned") && !needs_reminder(problem);

    return member_equals(problem, "severity", "warning") && !is_excused &&
           !member_equals(problem, "code", "checking") && !failure_includes(problem);
}

struct warning *risk_get_warning(struct topic *risk, const char *key, int64_t wall_ms)
{
    struct warning *warning = risk->warnings;

    while (warning != NULL && strcmp(warning->key, key) != 0) {
        warning = warning->next;
    }
    if (warning == NULL) {
        warning = memory_calloc(1, sizeof *warning);
        text_copy(warning->key, sizeof warning->key, key);
        warning->began_ms = wall_ms;
        warning->groups = json_object();
        LL_APPEND(risk->warnings, warning);
    }
    return warning;
}

void risk_drop_warning(struct topic *risk, struct warning *warning)
{
    LL_DELETE(risk->warnings, warning);
    json_decref(warning->groups);
    memory_free(warning);
}

static void track_warning(struct warning *warning, const char *group, int64_t wall_ms)
{
    if (!member_is_true(warning->groups, group) &&
        get_age_ms(warning->began_ms, wall_ms) > TOPIC_JOIN_MS) {
        warning->began_ms = wall_ms;
        warning->is_reported = warning->is_due = false;
    }
    json_object_set_new(warning->groups, group, json_true());
}

/* Returns true if a group of the failure stays in trouble, so that no message may follow soon. */
static bool is_stalled(const struct topic *failure)
{
    const struct entry *entry;

    EACH(entry, failure->entries)
    {
        if (entry->is_stalled) {
            return failure->is_announced;
        }
    }
    return false;
}

/* Returns true if the warning probably has the cause of a failure, whose next message lists it. */
static bool awaits_failure(
    const struct topics *open, const char *group, const char *server, const struct warning *warning)
{
    const struct topic *failure = topic_find(open, TOPIC_FAILURE, group, NULL);

    if (failure == NULL) {
        failure = topic_find(open, TOPIC_FAILURE, NULL, server);
    }
    if (failure == NULL) {
        return topic_find(open, TOPIC_SUSPECTED, group, NULL) != NULL;
    }
    if (is_stalled(failure) && get_age_ms(warning->began_ms, warning->seen_ms) >= AWAIT_MS) {
        return false;
    }
    bool is_ending = get_age_ms(failure->active_ms, warning->seen_ms) > 0;

    if (is_ending || (server[0] != '\0' && strcmp(failure->server, server) == 0)) {
        return true;
    }
    return get_age_ms(failure->began_ms, warning->began_ms) < DELAY_MS;
}

/* A warning's subject would call that gap an outage. A long one ceases to count as "moving". */
static bool is_interrupted_by_plan(const json_t *status)
{
    bool is_planned = find_problem(status, "moving", nullptr) != nullptr ||
                      has_text(find_problem(status, "drill", nullptr), "effect");

    return is_planned && !member_equals(status, "serves", "yes");
}

static enum warning_rank rank_problem(const json_t *status, const json_t *problem)
{
    const char *code = get_string(problem, "code");

    if (member_is_true(problem, "refuses_clients") || strcmp(code, "mail-blocked") == 0 ||
        problem == find_impairment(status, get_string(problem, "subject"))) {
        return WARNING_URGENT;
    }
    return subject_is_about_failover(code) ? WARNING_FAILOVER : WARNING_MINOR;
}

/* `baton new` asks about the findings of its observation, and may then accept them. */
static bool is_being_settled(const struct controller_drill *drill, const struct warning *warning)
{
    /* A finding about an optional resource does not fail the observation. */
    bool is_finding =
        !drill->kept.done || strstr(warning->item, READINESS_OPTIONAL) == warning->item;

    return drill->only_observes && is_finding &&
           warning->began_ms <= drill->kept.last_ms + TOPIC_STALE_MS &&
           get_age_ms(drill->kept.last_ms, warning->seen_ms) < SHOWN_MS;
}

/* Returns true while a drill or a round of checks may find more that has the warning's cause. */
static bool awaits_findings(
    const struct controller *controller, const json_t *problem, const struct warning *warning)
{
    if (warning->rank == WARNING_URGENT && !member_equals(problem, "code", "check-failed")) {
        return false;
    }

    const struct controller_drill *drill = controller_drill_state(controller);

    if (drill->phase != CONTROLLER_DRILL_NONE || is_being_settled(drill, warning)) {
        return true;
    }
    return controller_is_rechecking(controller) &&
           get_age_ms(warning->began_ms, warning->seen_ms) < ROUND_MS;
}

/* Servers get an upgrade one after the other, and unattended-upgrades picks a minute of an hour. */
static int64_t choose_delay_ms(const json_t *problem)
{
    bool may_be_upgrade = member_equals(problem, "item", "same-software") ||
                          member_equals(problem, "item", READINESS_OPTIONAL "same-software");

    return may_be_upgrade || needs_reminder(problem) ? MESSAGE_REMINDER_MS : DELAY_MS;
}

static void add_problem(
    struct topics *open, const struct controller *controller, const json_t *status,
    const json_t *problem, int64_t wall_ms)
{
    const char *group = get_string(status, "name"), *cause = get_string(problem, "cause");
    const char *server = get_string(problem, "subject"), *item = get_string(problem, "item");
    const json_t *loss = find_impairment(status, server);
    char key[GROUP_TEXT_MAX];

    if (strcmp(item, "unrepaired") == 0) {
        snprintf(key, sizeof key, "unrepaired");
    } else if (loss == NULL || member_equals(problem, "code", "mail-blocked")) {
        snprintf(key, sizeof key, "%s %s", get_string(problem, "code"), item);
    } else if (problem == loss) { /* The loss of a standby worsens when it stops answering. */
        bool answers = member_is_true(find_item(status, "nodes", "name", server), "answers");

        snprintf(key, sizeof key, "%s", answers ? "unfit" : "silent");
    } else {
        return; /* The loss of a server is the cause of its other problems. */
    }
    if (member_equals(problem, "code", "probe-warning")) {
        server = ""; /* All servers warn of the same full share. */
    } else if (needs_reminder(problem)) {
        server = get_string(problem, "code"); /* It must not hold up another warning's end. */
    }

    struct topic *risk = topic_join(open, TOPIC_RISK, server, group, cause, wall_ms);
    bool is_first = risk->warnings == NULL && !risk->is_announced;
    struct warning *warning = risk_get_warning(risk, key, wall_ms);

    if (is_first) {
        text_copy(risk->code, sizeof risk->code, get_string(problem, "code"));
    } else if (!member_equals(problem, "code", risk->code)) {
        risk->code[0] = '\0';
    }
    track_warning(warning, group, wall_ms);
    warnings_note_seen(open, risk, warning, wall_ms);
    if (warning->is_reported) {
        /* Its users wait for it, so its end needs a message even if a failure's has listed it. */
        if (member_equals(problem, "code", "optional-resource") &&
            get_age_ms(warning->began_ms, wall_ms) >= APART_MS) {
            warning->is_announced = risk->is_announced = true;
        }
        return;
    }
    warning->rank = rank_problem(status, problem);
    text_copy(warning->item, sizeof warning->item, item);
    text_copy(warning->cause, sizeof warning->cause, cause);
    if (get_age_ms(warning->began_ms, wall_ms) >= choose_delay_ms(problem) &&
        !awaits_failure(open, group, server, warning) && !is_interrupted_by_plan(status) &&
        !awaits_findings(controller, problem, warning)) {
        warning->is_due = true;
    }
    if (warning->is_due || !risk->is_announced) {
        text_copy(topic_get_entry(risk, group)->cause, TOPIC_TEXT_MAX, cause);
    }
}

/* Returns true if the absence of a problem of the server proves that its check has passed. */
static bool is_checked(
    const struct controller *controller, const json_t *status, const char *server)
{
    const struct readiness *checks = controller_readiness(controller);
    const char *repaired = topic_find_side_repair(controller_group(controller));
    bool works_elsewhere = repaired != NULL && server[0] != '\0' && strcmp(repaired, server) != 0;
    bool is_worked_on = controller_is_busy(controller) && !works_elsewhere;
    bool is_as_wanted = member_equals(status, "serves", "yes") || member_is_true(status, "stopped");

    if (checks != NULL && readiness_summary(checks).asked < readiness_count(checks)) {
        return false;
    }
    return is_as_wanted && !is_worked_on && find_impairment(status, server) == NULL &&
           find_problem(status, "checking", NULL) == NULL &&
           find_problem(status, "maintenance", server) == NULL;
}

static bool lacks_result(const json_t *status, const char *server, const char *check)
{
    const json_t *problem;
    size_t i;

    json_array_foreach(json_object_get(status, "problems"), i, problem)
    {
        if (member_equals(problem, "code", "check-unknown") &&
            member_equals(problem, "subject", server) && member_equals(problem, "item", check)) {
            return true;
        }
    }
    return false;
}

/* A reported warning stands until its check has passed. */
static void keep_unchecked(
    struct topic *risk, const struct controller *controller, const json_t *status, int64_t wall_ms)
{
    bool has_results = is_checked(controller, status, risk->server);
    struct warning *warning;

    if (!has_results && risk->is_announced) {
        risk->active_ms = wall_ms;
    }
    EACH(warning, risk->warnings)
    {
        bool is_own = json_object_get(warning->groups, get_string(status, "name")) != NULL;
        bool stands = !has_results || lacks_result(status, risk->server, warning->item);

        /* One that has flapped is away for long, and must not begin its wait at each move. */
        bool is_away =
            warning->patience_ms > 0 && get_age_ms(warning->seen_ms, wall_ms) >= REPLAY_RELAPSE_MS;

        if (is_own && stands && warning->is_reported && !is_away) {
            warning->seen_ms = risk->active_ms = wall_ms;
        }
    }
}

/* Marks the lost standbys that are ready again. During an outage no message reports their return,
 * but a second loss of such a standby must send a new message. */
static void note_returns(struct topics *open, const json_t *status)
{
    const char *group = get_string(status, "name");
    const json_t *server;
    struct warning *warning;
    size_t i;

    json_array_foreach(json_object_get(status, "ready"), i, server)
    {
        struct topic *risk = topic_find(open, TOPIC_RISK, group, json_string_value(server));

        if (risk == NULL || find_loss(status, risk->server) != NULL) {
            continue;
        }
        EACH(warning, risk->warnings)
        {
            bool is_loss =
                strcmp(warning->key, "silent") == 0 || strcmp(warning->key, "unfit") == 0;

            if (is_loss && json_object_get(warning->groups, group) != NULL) {
                json_object_set_new(warning->groups, group, json_false());
            }
        }
    }
}

void risk_update(
    struct topics *open, const struct controller *controller, const json_t *status, int64_t wall_ms)
{
    const char *group = get_string(status, "name");
    struct topic *failure = topic_find(open, TOPIC_FAILURE, group, NULL), *topic;
    const json_t *problem;
    size_t i;

    if (failure != NULL) {
        failure->is_unrepaired = find_loss(status, failure->server) != NULL;
    }
    json_array_foreach(json_object_get(status, "problems"), i, problem)
    {
        if (is_risk(problem)) {
            add_problem(open, controller, status, problem, wall_ms);
        }
    }
    EACH(topic, open->first)
    {
        if (topic->kind == TOPIC_RISK && topic_get_entry(topic, group) != NULL) {
            keep_unchecked(topic, controller, status, wall_ms);
        }
    }
    if (!member_equals(status, "serves", "yes")) {
        note_returns(open, status);
    }
}
