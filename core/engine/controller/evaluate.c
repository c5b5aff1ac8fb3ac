/* Evaluates the policy after every event: the health of each node, remediations and moves. The
 * group may refuse what the policy proposes. The reasons are kept for `baton why`.
 *
 * In peer mode only this node's health is evaluated; the other peers publish their own. */
#include "base/memory.h"
#include "internal.h"

#include <stdio.h>
#include <string.h>

#define BROKEN_MS      1000  /* minimum interval between logged policy errors */
#define BROKEN_SAME_MS 60000 /* minimum interval for logging the same policy error again */

void evaluate_init(struct controller *c)
{
    int count = c->group->n_nodes * policy_definition(c->policy)->n_transitions;

    c->n_why = 0;
    memory_free(c->why);
    c->why = memory_calloc((size_t)count + 1, sizeof c->why[0]);
}

void evaluate_report_error(struct controller *c, int node, const char *why)
{
    struct group_event event = controller_make_event(c, GROUP_EV_POLICY_BROKEN);
    bool same = strncmp(c->broken_why, why, sizeof c->broken_why - 1) == 0;

    if (c->broken_ms == 0 || event.now_ms - c->broken_ms >= (same ? BROKEN_SAME_MS : BROKEN_MS)) {
        controller_log(c, WORLD_ALERT, node, "policy", "%s", why);
        snprintf(c->broken_why, sizeof c->broken_why, "%s", why);
        c->broken_ms = event.now_ms;
    }
    event.u.policy_broken.why = why;
    controller_handle_event(c, &event, NULL);
}

static void schedule_reevaluation(struct controller *c, const struct policy_verdict *verdict)
{
    c->again_ms = verdict->again_ms < c->again_ms ? verdict->again_ms : c->again_ms;
}

static bool evaluate_health(struct controller *c)
{
    struct baton_error error;
    int node;

    for (node = c->first_node; node < c->end_node; node++) {
        const struct group_node *n = &c->group->node[node];
        struct policy_verdict verdict;

        if (policy_evaluate_health(c->policy, node, &verdict, &error) != BATON_OK) {
            evaluate_report_error(c, node, error.text);
            return false;
        }
        schedule_reevaluation(c, &verdict);
        if (verdict.answer != n->verdict || strcmp(verdict.why, n->verdict_why) != 0) {
            struct group_event event = controller_make_event(c, GROUP_EV_VERDICT);

            event.u.verdict.node = node;
            event.u.verdict.healthy = verdict.answer;
            event.u.verdict.why = verdict.why;
            controller_handle_event(c, &event, NULL);
        }
    }
    return true;
}

/* Returns true if a remediation has begun or the policy has failed, which ends the evaluation. */
static bool evaluate_remediations(struct controller *c)
{
    struct baton_error error;
    int node, remediation;

    for (node = c->first_node; node < c->end_node; node++) {
        for (remediation = 0; remediation < c->group->rules.n_remediations; remediation++) {
            struct policy_verdict verdict;
            struct group_event event;

            if (group_check_remediation(c->group, node, remediation, NULL) != BATON_OK) {
                continue;
            }
            if (policy_evaluate_remediation(c->policy, remediation, node, &verdict, &error) !=
                BATON_OK) {
                evaluate_report_error(c, node, error.text);
                return true;
            }
            schedule_reevaluation(c, &verdict);
            if (verdict.answer != GROUP_YES) {
                continue;
            }
            event = controller_make_event(c, GROUP_EV_REMEDIATION);
            event.u.remediation.node = node;
            event.u.remediation.remediation = remediation;
            event.u.remediation.why = verdict.why;
            if (controller_handle_event(c, &event, NULL) == BATON_OK) {
                return true;
            }
        }
    }
    return false;
}

static bool propose_move(
    struct controller *c, int node, enum fsm_event on, const struct policy_verdict *verdict,
    struct controller_verdict *why)
{
    struct group_event event = controller_make_event(c, GROUP_EV_PROPOSE);
    struct baton_error error = {BATON_OK, ""};

    event.u.propose.node = node;
    event.u.propose.on = on;
    event.u.propose.why = verdict->why;
    if (controller_handle_event(c, &event, &error) == BATON_OK) {
        return true;
    }
    snprintf(why->legal, sizeof why->legal, "%.*s", (int)sizeof why->legal - 1, error.text);
    return false;
}

/* Evaluates the guards for each node except the owner, and proposes the moves that they allow. */
static void evaluate_guards(struct controller *c)
{
    const struct policy_table *table = policy_definition(c->policy);
    struct baton_error error;
    int node, t;

    c->n_why = 0;
    for (node = 0; node < c->group->n_nodes; node++) {
        for (t = 0; t < table->n_transitions; t++) {
            struct controller_verdict *why = &c->why[c->n_why];
            struct policy_verdict verdict;

            if (node == c->group->owner) {
                continue;
            }
            if (policy_evaluate_guard(c->policy, t, node, &verdict, &error) != BATON_OK) {
                evaluate_report_error(c, node, error.text);
                return;
            }
            schedule_reevaluation(c, &verdict);
            c->n_why++;
            why->node = node;
            why->from = table->transition[t].from;
            why->to = table->transition[t].to;
            why->answer = verdict.answer;
            why->again_ms = verdict.again_ms;
            why->legal[0] = '\0';
            memcpy(why->why, verdict.why, sizeof why->why);
            if (verdict.answer == GROUP_YES &&
                propose_move(c, node, table->transition[t].on, &verdict, why)) {
                return;
            }
        }
    }
}

void evaluate_policy(struct controller *c)
{
    c->again_ms = GROUP_NEVER_MS;
    if (c->group->blocked == GROUP_BLOCKED_POLICY || c->group->blocked == GROUP_BLOCKED_FROZEN) {
        return;
    }
    policy_share_budget(c->policy, true);
    if (evaluate_health(c) && !evaluate_remediations(c)) {
        evaluate_guards(c);
    }
    policy_share_budget(c->policy, false);
}
