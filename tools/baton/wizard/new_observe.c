/* The last step of `baton new`: batond observes where the service keeps its data. */
#include "new.h"

#include "engine/controller/readiness.h"
#include "report/status/problem.h"

#include <string.h>

#define CHECK_OPEN_FILES "local-data" /* see lua/readiness/open_files.lua */

static const json_t *get_checks(const json_t *group)
{
    return json_object_get(json_object_get(group, "readiness"), "checks");
}

bool new_needs_observation(const struct wizard *wizard, const json_t *group)
{
    /* "observed" is also null until the check of that name has run. */
    bool can_observe = json_find_item(get_checks(group), "name", READINESS_OBSERVED) != NULL;

    return !wizard->args->no_observe && can_observe &&
           !json_bool_at(json_object_get(group, "data"), "observed");
}

void new_print_observation_plan(const struct wizard *wizard, const struct new_server *active)
{
    if (wizard->on_windows) {
        return;
    }
    if (wizard->args->no_observe) {
        fprintf(
            wizard->out,
            "  - not observe which files the service uses, and not fail back until a drill has\n");
    } else if (active->runs) {
        fprintf(
            wizard->out,
            "  - RESTART %s once on %s, to observe which files it uses (or: --no-observe)\n",
            new_name_units(wizard), active->name);
    } else {
        fprintf(wizard->out, "  - observe which files the service uses\n");
    }
}

bool new_observe(struct wizard *wizard, const struct args *args)
{
    struct args of_group = *args;
    json_t *request;

    of_group.arg = (char *[]){wizard->group};
    of_group.n_args = 1;
    request = move_build_request(&of_group, "drill");
    json_object_set_new(request, "observe", json_true());
    json_object_set_new(request, "wait", json_true());
    fprintf(wizard->out, "Observing which files %s uses, across a restart.\n", wizard->group);
    return new_request(wizard, args, request, "batond reports");
}

/* A standby's check does not count: the data is on the active node. */
static bool has_blind_check(const json_t *group)
{
    const json_t *check;
    size_t i;

    json_array_foreach(get_checks(group), i, check)
    {
        const char *node = json_text_at(check, "node");
        bool is_of_standby =
            node[0] != '\0' && strcmp(node, json_text_at(group, "active_node")) != 0;

        if (problem_is_blind_to_data(check) && !is_of_standby) {
            return true;
        }
    }
    return false;
}

bool new_check_data(struct wizard *wizard, const json_t *group)
{
    const char *name = json_text_at(group, "name");
    const char *finding = json_text_at(json_object_get(group, "data"), "finding");
    const json_t *open_files = json_find_item(get_checks(group), "name", CHECK_OPEN_FILES);
    bool is_observed = json_bool_at(json_object_get(group, "data"), "observed");

    if (finding[0] != '\0') {
        return new_fail(
            wizard, BATON_REFUSED,
            "%s can't fail over: %s. Baton only restarts the service in place.\n"
            "Move the data, or accept the finding; baton preflight %s says how. Then run: baton "
            "drill %s --observe --wait",
            name, finding, name, name);
    }
    /* Without an observation, an open file is all that a set-up sees of a database. */
    if (json_bool_at(open_files, "question") && !is_observed) {
        return new_fail(
            wizard, BATON_REFUSED, "%s can't fail over safely yet: %s.\nTo do: %s", name,
            json_text_at(open_files, "detail"), json_text_at(open_files, "advice"));
    }
    if (new_needs_observation(wizard, group) ||
        (has_blind_check(group) && !wizard->args->no_observe)) {
        return new_fail(
            wizard, BATON_REFUSED,
            "Baton has no complete observation of %s, so a failover may leave data behind.\n"
            "Correct what baton preflight %s names. Then run: baton drill %s --observe --wait",
            name, name, name);
    }
    return true;
}
