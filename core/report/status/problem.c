/* Builds the list of a group's problems. */
#include "report/status/problem_internal.h"

#include "base/text.h"

void problem_append(char *text, size_t size, const char *format, ...)
{
    size_t used = strlen(text);

    if (used > 0 && used + 1 < size) {
        text[used++] = ' ';
    }
    TEXT_FORMAT_ARGUMENTS(text + used, size - used, format);
    text_repair_utf8(text);
}

static int rank_severity(const json_t *problem)
{
    if (member_equals(problem, "severity", "critical")) {
        return 2;
    }
    return member_equals(problem, "severity", "warning") ? 1 : 0;
}

void problem_insert(json_t *problems, json_t *problem)
{
    size_t at = json_array_size(problems);

    while (at > 0 && rank_severity(json_array_get(problems, at - 1)) < rank_severity(problem)) {
        at--;
    }
    json_array_insert_new(problems, at, problem);
}

void problem_add(json_t *problems, const struct problem *problem)
{
    static const char *const severities[] = {"warning", "critical", "advice"};
    const char *subject = problem->subject != NULL ? problem->subject : "";
    const char *item = problem->item != NULL ? problem->item : "";
    const char *advice = problem->advice;

    if (advice[0] == '\0') {
        advice = "To follow what Baton does: baton status --watch";
    }
    problem_insert(
        problems,
        json_pack(
            "{s:s,s:s,s:s,s:s,s:s,s:s,s:s,s:b,s:b,s:b}", "code", problem->code, "subject", subject,
            "item", item, "severity", severities[problem->severity], "cause", problem->cause,
            "advice", advice, "effect", problem->effect, "planned", problem->planned, "busy",
            problem->busy, "refuses_clients", problem->refuses_clients));
}

/* In a pool, the group has no controller, or that controller can't be asked. */
static void add_no_status(const json_t *group, json_t *problems)
{
    struct problem problem = {.code = "no-status", .effect = "is in an UNKNOWN state"};

    APPEND(problem.cause, "The service may still run, but %s.", get_string(group, "unknown_why"));
    APPEND(problem.advice, "If this lasts, see on each controller: journalctl -u batond");
    problem_add(problems, &problem);
}

static void add_not_guarded(const json_t *group, json_t *problems)
{
    struct problem problem = {.code = "not-guarded", .effect = "is NOT GUARDED yet"};
    const char *awaits = get_string(group, "awaits");

    APPEND(problem.cause, "Its data is not on the share, so Baton leaves the service as it is.");
    if (strcmp(awaits, "copy") == 0) {
        APPEND(
            problem.advice,
            "Move the data, remove awaits=\"copy\" from the <group>, and run: baton reload");
    } else {
        APPEND(problem.advice, "Next: baton %s %s", awaits, get_string(group, "name"));
    }
    problem_add(problems, &problem);
}

json_t *problem_list(const json_t *group)
{
    json_t *problems = json_object_get(group, "problems");

    if (problems != NULL) {
        return json_incref(problems);
    }
    problems = json_array();
    if (json_object_get(group, "awaits") != NULL) {
        add_not_guarded(group, problems);
    } else if (json_object_get(group, "unknown_why") != NULL) {
        add_no_status(group, problems);
    } else {
        problem_find_stop(group, problems);
        problem_find_outage(group, problems);
        problem_find_pause(group, problems);
        problem_find_load(group, problems);
        problem_find_local_data(group, problems);
        problem_find_active_findings(group, problems);
        problem_find_lost_standbys(group, problems);
        problem_find_maintenance(group, problems);
        problem_find_mail(group, problems);
        problem_find_optional(group, problems);
        problem_find_risks(group, problems);
        problem_find_questions(group, problems);
    }
    return problems;
}

json_t *problem_new_unguarded(const char *name, const char *awaits)
{
    json_t *group = json_pack("{s:s,s:s}", "name", name, "awaits", awaits);
    json_t *problems = problem_list(group), *problem = json_incref(json_array_get(problems, 0));

    json_object_set_new(problem, "subject", json_string(name));
    json_decref(problems);
    json_decref(group);
    return problem;
}
