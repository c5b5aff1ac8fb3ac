/* The optional resources that have failed, or that a standby could not start. */
#include "report/status/problem_internal.h"

static void add_failure(const json_t *node, const json_t *resource, json_t *problems)
{
    const json_t *optional = json_object_get(resource, "optional");
    struct problem problem = {.code = "optional-resource", .item = get_string(resource, "name")};
    bool works = member_equals(resource, "condition", "working");

    APPEND(
        problem.cause, "The optional resource %s %s on %s: %s.", problem.item,
        works ? "works again, but has failed" : "is down", get_string(node, "name"),
        get_string(optional, "failure"));
    if (member_is_true(optional, "unstartable")) {
        APPEND(problem.advice, "Remove the cause, and Baton starts it.");
    } else {
        APPEND(problem.advice, "See its log. Baton restarts it, with pauses of up to 15 minutes.");
    }
    problem_add(problems, &problem);
}

static void add_obstacle(const json_t *node, const json_t *resource, json_t *problems)
{
    struct problem problem = {
        .code = "optional-resource",
        .subject = get_string(node, "name"),
        .item = get_string(resource, "name")};

    APPEND(
        problem.cause, "After a failover to %s, the optional resource %s would stay down: %s.",
        problem.subject, problem.item, get_string(resource, "detail"));
    APPEND(problem.advice, "Remove the cause. It holds no move.");
    problem_add(problems, &problem);
}

void problem_find_optional(const json_t *group, json_t *problems)
{
    const json_t *node, *resource;
    size_t i, j;

    EACH_NODE(group, i, node)
    {
        bool is_standby = !member_is_true(node, "owns_group") && !has_text(node, "maintenance");

        json_array_foreach(json_object_get(node, "resources"), j, resource)
        {
            const json_t *optional = json_object_get(resource, "optional");

            if (has_text(optional, "failure")) {
                add_failure(node, resource, problems);
            } else if (is_standby && member_is_true(optional, "unstartable")) {
                add_obstacle(node, resource, problems);
            }
        }
    }
}
