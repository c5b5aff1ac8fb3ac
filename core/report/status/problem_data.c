/* The problems of data that does not move with the service. */
#include "engine/controller/readiness.h"
#include "report/status/problem_internal.h"

bool problem_is_blind_to_data(const json_t *check)
{
    return member_equals(check, "outcome", "unknown") && has_text(check, "since") &&
           readiness_is_about_data(get_string(check, "name"));
}

/* Returns the first standby that a finding about data bars, or NULL. */
static const json_t *find_barred_node(const json_t *group)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (member_is_true(node, "lacks_data")) {
            return node;
        }
    }
    return NULL;
}

bool problem_describe_local_data(const json_t *group, struct problem *problem)
{
    const json_t *barred = find_barred_node(group);
    const char *name = get_string(group, "name");

    if (barred == NULL) {
        return false;
    }
    APPEND(
        problem->cause, "Baton does not move the service to %s: %s.", get_string(barred, "name"),
        get_string(json_object_get(group, "data"), "finding"));
    APPEND(
        problem->advice,
        "To see what to do: baton preflight %s. In an emergency, to move it WITHOUT that data: "
        "baton failover %s "
        "--to %s --force --reason TEXT",
        name, name, get_string(barred, "name"));
    return true;
}

bool problem_has_local_data(const json_t *group, const json_t *check)
{
    const char *finding = get_string(json_object_get(group, "data"), "finding");

    return find_barred_node(group) != NULL && member_equals(check, "detail", finding);
}

void problem_find_local_data(const json_t *group, json_t *problems)
{
    struct problem problem = {.code = "local-data"};

    if (problem_describe_local_data(group, &problem)) {
        problem_add(problems, &problem);
    }
}

void problem_find_questions(const json_t *group, json_t *problems)
{
    const json_t *check;
    size_t i;

    EACH_CHECK(group, i, check)
    {
        if (member_is_true(check, "question")) {
            struct problem problem = {
                .code = "data-question",
                .subject = get_string(check, "node"),
                .item = get_string(check, "name")};

            APPEND(
                problem.cause, "A question, which prevents no failover: %s.",
                get_string(check, "detail"));
            APPEND(problem.advice, "If that matters: %s", get_string(check, "advice"));
            problem_add(problems, &problem);
        }
    }
}

void problem_find_unobserved(const json_t *group, json_t *problems)
{
    struct problem problem = {.code = "unobserved", .severity = PROBLEM_ADVICE};

    if (json_is_false(json_object_get(json_object_get(group, "data"), "observed")) &&
        !member_is_true(group, "shadow")) {
        APPEND(
            problem.cause, "Baton has not observed where the service keeps its data. It fails "
                           "over, but makes no automatic failback or planned move.");
        APPEND(
            problem.advice, "To observe it across one restart: baton drill %s --observe --wait",
            get_string(group, "name"));
        problem_add(problems, &problem);
    }
}
