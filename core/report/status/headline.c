#include "report/status/headline.h"

#include "base/date.h"
#include "base/text.h"
#include "engine/controller/controller.h"
#include "report/status/problem_internal.h"

#include <time.h>

const char *headline_level_name(enum headline_level level)
{
    static const char *const names[] = {"ok", "warning", "critical", "unknown"};

    return names[level];
}

int headline_rank(enum headline_level level)
{
    static const int ranks[] = {
        [HEADLINE_UNKNOWN] = 1, [HEADLINE_WARNING] = 2, [HEADLINE_CRITICAL] = 3};

    return ranks[level];
}

enum headline_level headline_rate(const json_t *problems)
{
    const json_t *worst = json_array_get(problems, 0);

    if (member_equals(worst, "code", "checking") || member_equals(worst, "code", "no-status")) {
        return HEADLINE_UNKNOWN;
    }
    if (member_equals(worst, "severity", "critical")) {
        return HEADLINE_CRITICAL;
    }
    return member_equals(worst, "severity", "warning") ? HEADLINE_WARNING : HEADLINE_OK;
}

/* Returns true if the same resource runs on two nodes. An address on one node and a service on
 * another do not count as two instances. */
static bool is_split_brain(const json_t *group)
{
    int running[GROUP_RESOURCES_MAX] = {0};
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        const json_t *resources = json_object_get(node, "resources");

        for (size_t r = 0; r < json_array_size(resources) && r < GROUP_RESOURCES_MAX; r++) {
            if (member_equals(json_array_get(resources, r), "state", "running") &&
                ++running[r] > 1) {
                return true;
            }
        }
    }
    return false;
}

static void describe_service(const json_t *group, struct headline *headline)
{
    const json_t *nodes = json_object_get(group, "nodes");
    int64_t down_ms = get_integer(group, "down_for_ms");
    char names[256], span[64];
    int running = problem_join_names(nodes, "status", "running", names);
    bool is_proven = member_equals(group, "serves", "no");

    if (running > 1 && is_split_brain(group) && !is_proven) {
        APPEND(headline->state, "runs TWICE, on %s", names);
    } else if (member_equals(group, "serves", "yes")) {
        APPEND(headline->state, "runs on %s", get_string(group, "served_by"));
    } else {
        APPEND(headline->state, "%s DOWN", is_proven ? "is" : "may be");
        if (get_integer(group, "failed_port") != 0) {
            APPEND(headline->state, "on port %d", (int)get_integer(group, "failed_port"));
        }
        if (down_ms >= 1000) {
            APPEND(
                headline->state, is_proven ? "for %s" : "(%s so far)",
                controller_format_outage(
                    down_ms / 1000 * 1000,
                    member_is_true(group, "down_at_most") ? OUTAGE_AT_MOST : OUTAGE_PLAIN, span,
                    sizeof span));
        }
    }
}

static void add_standbys(const json_t *group, struct headline *headline)
{
    struct problem standbys = {0};

    problem_describe_standbys(group, &standbys);
    APPEND(headline->text, "%s", standbys.cause);
}

static void add_failback(const json_t *group, struct headline *headline)
{
    const json_t *failback = json_object_get(group, "failback");
    const json_t *target = find_item(group, "nodes", "name", get_string(failback, "node"));
    bool is_calm = headline->level <= HEADLINE_WARNING && !headline->busy;
    char at[32], span[DATE_SIZE];
    struct tm time = {0};

    if (is_calm && has_text(group, "move_waits")) {
        APPEND(headline->text, "%s.", get_string(group, "move_waits"));
    }
    if (is_calm && !member_equals(target, "status", "unknown") &&
        strptime(get_string(failback, "at"), "%Y-%m-%dT%H:%M:%S", &time) != NULL) {
        strftime(at, sizeof at, "%H:%M:%S %Z", localtime_r(&(time_t){timegm(&time)}, &time));
        APPEND(
            headline->text, "An automatic failback to %s is due in %s, at %s.",
            get_string(failback, "node"),
            date_format_duration(
                (get_integer(failback, "in_ms") + 999) / 1000 * 1000, span, sizeof span),
            at);
    }
}

/* Appends the problems that may be related to the worst one. A full share, an expired certificate
 * or a wrong clock may be its cause, and a service on the controller's machine its result. Any
 * headline means less if nothing watches a service. */
static void add_circumstances(const json_t *problems, struct headline *headline)
{
    static const char *const codes[] = {"drill",       "on-controller", "probe-warning",
                                        "certificate", "clock",         "no-service"};
    const json_t *problem;
    size_t i;

    for (size_t k = 0; k < sizeof codes / sizeof codes[0]; k++) {
        json_array_foreach(problems, i, problem)
        {
            if (!member_equals(problem, "code", codes[k])) {
                continue;
            }
            if (i > 0 || headline->level == HEADLINE_OK) {
                APPEND(headline->text, "%s", get_string(problem, "cause"));
            }
            break;
        }
    }
}

void headline_compute(const json_t *group, struct headline *headline)
{
    json_t *problems = problem_list(group);
    const json_t *worst = json_array_get(problems, 0);

    *headline =
        (struct headline){.level = headline_rate(problems), .busy = member_is_true(worst, "busy")};
    if (has_text(worst, "effect")) {
        APPEND(headline->state, "%s", get_string(worst, "effect"));
    } else {
        describe_service(group, headline);
    }
    if (headline->level != HEADLINE_OK) {
        bool ends_by_itself = headline->busy && headline->level == HEADLINE_WARNING;

        /* These say nothing of the standbys. */
        if (member_equals(worst, "code", "dependent-units") ||
            member_equals(worst, "code", "data-question")) {
            add_standbys(group, headline);
        }
        APPEND(headline->text, "%s", get_string(worst, "cause"));
        APPEND(headline->advice, "%s", ends_by_itself ? "" : get_string(worst, "advice"));
    } else if (member_is_true(group, "shadow")) {
        APPEND(headline->text, "This batond runs in shadow mode, and moves nothing.");
    } else {
        add_standbys(group, headline);
    }
    add_failback(group, headline);
    add_circumstances(problems, headline);
    json_decref(problems);
}

char *headline_format(const json_t *group, bool with_advice)
{
    const char *name = get_string(group, "name");
    struct headline headline;

    headline_compute(group, &headline);
    if (with_advice && headline.advice[0] != '\0') {
        return text_format_alloc(
            "%s %s. %s %s", name, headline.state, headline.text, headline.advice);
    }
    return text_format_alloc("%s %s. %s", name, headline.state, headline.text);
}

void headline_complete_status(json_t *group)
{
    struct headline headline;

    json_object_del(group, "problems");
    json_object_set_new(group, "problems", problem_list(group));
    json_object_set_new(group, "ready", problem_list_ready(group));
    json_object_set_new(group, "next", problem_describe_next(group));
    headline_compute(group, &headline);
    json_object_set_new(
        group, "headline",
        json_pack(
            "{s:s,s:b,s:s,s:s,s:s}", "level", headline_level_name(headline.level), "busy",
            headline.busy, "state", headline.state, "text", headline.text, "advice",
            headline.advice));
}

json_t *headline_list_omitted(const json_t *group)
{
    json_t *problems = problem_list(group), *omitted = json_array(), *problem;
    const char *worst_cause = get_string(json_array_get(problems, 0), "cause");
    size_t i;

    json_array_foreach(problems, i, problem)
    {
        bool is_included = strstr(worst_cause, get_string(problem, "cause")) != NULL;

        if (!is_included && !member_equals(problem, "severity", "advice")) {
            json_array_append(omitted, problem);
        }
    }
    json_decref(problems);
    return omitted;
}
