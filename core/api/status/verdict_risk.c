/* Headlines for a service that runs well, but whose next failover is at risk. */
#include "api/status/verdict_internal.h"

#include "base/date.h"

#define UNSEEN_MS 60000  /* so long a look may fail before somebody is told */
#define RECENT_MS 900000 /* as in the Prometheus rule BatonStartFailed */

/* A node that answers its probes, and all the same can't be confirmed stopped when something moves.
 */
static bool judge_looks(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (is(node, "status", "unknown") && number_of(node, "status_for_ms") > UNSEEN_MS) {
            verdict->level = VERDICT_WARNING;
            SAY(verdict->text, "A failover would wait for you: Baton can't see what runs on %s.",
                text_of(node, "name"));
            SAY(verdict->advice, "To see why: baton preflight %s", text_of(group, "name"));
            return true;
        }
    }
    return false;
}

/* The probes are those of lua/fences/fence_self.lua. */
static bool judge_watcher(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        const json_t *watcher = first_with(node, "probes", "name", "watcher");
        const json_t *lease = first_with(node, "probes", "name", "watcher_lease");

        if (lease != NULL && is(watcher, "status", "fail")) {
            SAY(verdict->text, "Self-fencing is not armed on %s: %s.", text_of(node, "name"),
                text_of(watcher, "detail"));
        } else if (is(lease, "status", "fail")) {
            SAY(verdict->text, "On %s, %s.", text_of(node, "name"), text_of(lease, "detail"));
        } else {
            continue;
        }
        verdict->level = VERDICT_WARNING;
        SAY(verdict->advice, "To see what to do: baton preflight %s", text_of(group, "name"));
        return true;
    }
    return false;
}

static bool judge_readiness(const json_t *group, struct verdict *verdict)
{
    const json_t *check;
    char age[64];
    size_t i;

    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
    {
        if (is(check, "outcome", "fail") && !is(check, "name", "certificates")) {
            verdict->level = VERDICT_WARNING;
            verdict->topic = VERDICT_READINESS;
            SAY(verdict->text, "A failover may fail. The check \"%s\" failed%s%s %s ago: %s.",
                text_of(check, "title"), text_of(check, "node")[0] != '\0' ? " on " : "",
                text_of(check, "node"),
                date_span(number_of(check, "age_ms") / 1000 * 1000, age, sizeof age),
                text_of(check, "detail"));
            SAY(verdict->advice, "To see what to do: baton preflight %s", text_of(group, "name"));
            return true;
        }
    }
    return false;
}

/* A failover skips a standby whose fitness is unknown. */
static bool judge_fitness(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (is(node, "state", "Standby") && is(node, "healthy", "unsure")) {
            verdict->level = VERDICT_WARNING;
            SAY(verdict->text, "Baton can't tell whether %s could take over: %s.",
                text_of(node, "name"), text_of(node, "health_why"));
            SAY(verdict->advice, "To see why: baton preflight %s", text_of(group, "name"));
            return true;
        }
    }
    return false;
}

/* The probes of a standby pass although the service could not be started there. */
static bool judge_failed_starts(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        const json_t *failure = json_object_get(node, "start_failure");

        if (json_is_object(failure) && number_of(failure, "age_ms") < RECENT_MS) {
            verdict->level = VERDICT_WARNING;
            SAY(verdict->text, "A failover may fail.");
            verdict_add_start_failure(node, verdict);
            SAY(verdict->advice, "Repair %s. To test it: baton drill %s", text_of(node, "name"),
                text_of(group, "name"));
            return true;
        }
    }
    return false;
}

bool verdict_judge_risks(const json_t *group, struct verdict *verdict)
{
    return judge_looks(group, verdict) || judge_watcher(group, verdict) ||
           judge_readiness(group, verdict) || judge_fitness(group, verdict) ||
           judge_failed_starts(group, verdict);
}

/* It is added to other warnings, because the usual cause, a dead primary, is one itself. */
void verdict_add_controller(const json_t *group, struct verdict *verdict)
{
    const json_t *owner = first_with(group, "nodes", "name", text_of(group, "active_node"));

    if (!is_set(owner, "is_controller") || json_array_size(json_object_get(group, "nodes")) < 2 ||
        verdict->busy || verdict->level == VERDICT_CRITICAL || is_set(group, "shadow")) {
        return;
    }
    SAY(verdict->text, "%s is the controller's own machine: if it dies, nothing fails over.",
        text_of(owner, "name"));
    if (verdict->level == VERDICT_OK) {
        verdict->level = VERDICT_WARNING;
        SAY(verdict->advice, "To move the service away: baton failover %s", text_of(group, "name"));
    }
}

/* It is added to any other finding: a pause may last for weeks and must not hide it, and a
 * certificate that has ended may be the cause of an outage. */
void verdict_add_certificates(const json_t *group, struct verdict *verdict)
{
    const json_t *check =
        first_with(json_object_get(group, "readiness"), "checks", "name", "certificates");

    if (!is(check, "outcome", "fail")) {
        return;
    }
    if (verdict->level == VERDICT_OK) {
        verdict->level = VERDICT_WARNING;
        verdict->topic = VERDICT_READINESS;
    }
    SAY(verdict->text, "Also, %s.", text_of(check, "detail"));
    if (verdict->advice[0] == '\0' && text_of(check, "advice")[0] != '\0') {
        SAY(verdict->advice, "To do: %s", text_of(check, "advice"));
    }
}
