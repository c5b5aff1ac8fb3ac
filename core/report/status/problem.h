/* The one list of what is wrong with a group. The headline, `baton check`, the page, the metrics
 * and the messages all read it. The schema Problem in http/openapi.json describes an entry. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

/* The texts of the problem "change-pending", for the change and for the group's name. */
#define PROBLEM_PENDING_CAUSE  "An edit is pending until the next move or restart: %s."
#define PROBLEM_PENDING_ADVICE "To apply it now, with a short outage: baton restart %s"

/* Returns a new reference to all problems of `group`, a result of status_json_group, worst first:
 * [{"code","subject","item","severity","cause","advice",…}]. The first three identify a problem.
 * The list is derived from the other keys, unless the status has it already. */
json_t *problem_list(const json_t *group);

/* Returns a new string that says what Baton will do about an outage in which it is idle; or null.
 */
json_t *problem_describe_next(const json_t *group);

/* Returns the problem "not-guarded" with the group as its subject. Without a controller, the group
 * has no metrics and messages of its own, and batond reports it as one of its problems there. */
json_t *problem_new_unguarded(const char *name, const char *awaits);

/* Inserts `problem` into `problems`, after those that are at least as severe. Steals it. */
void problem_insert(json_t *problems, json_t *problem);

/* Returns true for a periodic check whose failure would not keep a standby from taking over. */
bool problem_is_advisory(const json_t *check);

/* Returns true for one of those: it concerns only optional resources. */
bool problem_is_about_optional(const json_t *check);

/* Returns true for a readiness check of the service's data that has run without a result. */
bool problem_is_blind_to_data(const json_t *check);

/* Returns true for a periodic check that has run, and has passed. */
bool problem_has_passed(const json_t *check);

/* Whether a node could take over, from worst to best. */
enum problem_fitness {
    PROBLEM_UNFIT,     /* it is no standby, or is unhealthy or unrepaired */
    PROBLEM_UNJUDGED,  /* its health or status is unknown */
    PROBLEM_DOUBTFUL,  /* it is healthy, but a readiness check fails, or none passes */
    PROBLEM_UNCHECKED, /* it is healthy, and not all readiness checks have run */
    PROBLEM_READY,
};

/* The one answer to whether a standby is ready. `node` is an item of the group's "nodes". */
enum problem_fitness problem_rate_standby(const json_t *group, const json_t *node);

/* Returns a new array with the names of the standbys that are PROBLEM_READY. */
json_t *problem_list_ready(const json_t *group);
