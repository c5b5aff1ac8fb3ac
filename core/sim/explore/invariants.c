/* The invariants of a run, and the conditions for its end. */
#include "internal.h"

#include <string.h>

#define UNSAFE_WAIT_MS 1000 /* after an unsafe start, to see whether two nodes serve */
#define ENDLESS_PLANS  100  /* more than all faults of a run and their repairs are good for */

static void judge_fail(
    struct player *player, struct verdict *verdict, enum explore_failure_kind kind,
    const char *format, ...) __attribute__((format(printf, 4, 5)));

static void judge_fail(
    struct player *player, struct verdict *verdict, enum explore_failure_kind kind,
    const char *format, ...)
{
    va_list args;

    verdict->end = PLAY_FAILED;
    verdict->kind = kind;
    va_start(args, format);
    vsnprintf(verdict->text, sizeof verdict->text, format, args);
    va_end(args);
    if (player->sequence != NULL) {
        player->sequence->end_ms = run_now_ms(player->run);
    }
}

static double as_seconds(int64_t ms)
{
    return (double)ms / 1000;
}

static bool two_serve(struct player *player, struct verdict *verdict)
{
    struct sim *sim = run_sim(player->run);
    char names[GROUP_TEXT_MAX] = "";
    size_t used = 0;
    int i;

    if (sim->count.running < 2) {
        return false;
    }
    sim_account(sim);
    if (sim->count.two_blamed_ms == 0) {
        return false;
    }
    for (i = 0; i < sim->n_nodes; i++) {
        if ((sim_serves(sim, i) || sim->node[i].old.serves) &&
            used < sizeof names - GROUP_NAME_MAX - 8) {
            used += (size_t)snprintf(
                names + used, sizeof names - used, "%s%.64s", used > 0 ? " and " : "",
                sim->node[i].name);
        }
    }
    judge_fail(
        player, verdict, EXPLORE_SPLIT_BRAIN, "two nodes serve: %s, at %.3f s", names,
        as_seconds(run_now_ms(player->run)));
    return true;
}

static bool unsafe_start(struct player *player, struct verdict *verdict)
{
    const struct sim *sim = run_sim(player->run);

    if (sim->unsafe.at_ms < 0 || run_now_ms(player->run) < sim->unsafe.at_ms + UNSAFE_WAIT_MS) {
        return false;
    }
    judge_fail(
        player, verdict, EXPLORE_UNSAFE_START, "%.400s, at %.3f s", sim->unsafe.text,
        as_seconds(sim->unsafe.at_ms));
    return true;
}

/* Each grant has a higher epoch than all before it, but where the store itself was set back. */
static bool fallen(struct player *player, struct verdict *verdict)
{
    struct course *course = &player->course;
    int64_t epoch, before = course->epoch;

    run_owner(player->run, &epoch);
    course->epoch = epoch;
    if (player->setup->run.peers == NULL || epoch >= before ||
        run_now_ms(player->run) == course->fault_ms) {
        return false;
    }
    judge_fail(
        player, verdict, EXPLORE_FROZEN, "the epoch fell from %lld to %lld at %.3f s",
        (long long)before, (long long)epoch, as_seconds(run_now_ms(player->run)));
    return true;
}

int invariants_moves(const struct scenario_action *action)
{
    return action->kind == SCENARIO_FAULT && action->fault.kind == SIM_LOSSY ? 4 : 2;
}

bool invariants_is_by_hand(const struct scenario_action *action)
{
    enum sim_fault_kind kind = action->fault.kind;

    if (action->kind == SCENARIO_COMMAND) {
        return action->command == GROUP_CMD_PAUSE;
    }
    return action->kind == SCENARIO_FAULT &&
           (kind == SIM_BRING_UP || kind == SIM_RUN_OUTSIDE_UNIT || kind == SIM_REPLACE ||
            kind == SIM_FORGET_FENCING_TOKEN);
}

unsigned invariants_strikes(const struct player *player, const struct scenario_action *action)
{
    const struct sim_fault *fault = &action->fault;

    if (action->kind == SCENARIO_COMMAND ||
        (action->kind == SCENARIO_FAULT && fault->kind == SIM_SLOW_START &&
         liveness_fits_timeouts(player, fault->ms))) {
        return 0;
    }
    if (action->kind != SCENARIO_FAULT && action->at != GROUP_NOBODY) {
        return 1u << action->at;
    }
    if (action->kind != SCENARIO_FAULT || fault->kind == SIM_BRING_UP ||
        fault->kind == SIM_RUN_OUTSIDE_UNIT) {
        return ~0u; /* an address that two nodes have may lead to either */
    }
    if (fault->place >= SIM_NODE && fault->other < SIM_NODE) {
        return 1u << (fault->place - SIM_NODE);
    }
    if (fault->other >= SIM_NODE && fault->place < SIM_NODE) {
        return 1u << (fault->other - SIM_NODE);
    }
    return ~0u;
}

/* Of a script's error the first line is kept, without who called whom. */
void invariants_failed(struct player *player, int node, const char *notice)
{
    const char *why = strstr(notice, ": "); /* "failover to server01 failed: …" */

    why = why == NULL ? notice : why + 2;
    player->failed = node;
    snprintf(player->failed_why, sizeof player->failed_why, "%.*s", (int)strcspn(why, "\n"), why);
}

/* Where nothing was ever wrong with the target, the next move to it fails as well. */
static bool failed_move(struct player *player, struct verdict *verdict)
{
    struct sim *sim = run_sim(player->run);
    int node = player->failed;

    player->failed = GROUP_NOBODY;
    if (node == GROUP_NOBODY || player->course.struck & 1u << node || !sim->node[node].on) {
        return false;
    }
    judge_fail(
        player, verdict, EXPLORE_FAILED_MOVE,
        "a move to %s failed at %.3f s, though nothing was wrong with it: %s", sim->node[node].name,
        as_seconds(run_now_ms(player->run)), player->failed_why);
    return true;
}

/* Holds that are a verdict on the policy, or on Baton. */
static bool bad_hold(struct player *player, struct verdict *verdict, const struct group *group)
{
    double now = as_seconds(run_now_ms(player->run));

    switch (group->blocked) {
    case GROUP_BLOCKED_FROZEN:
        judge_fail(
            player, verdict, EXPLORE_FROZEN, "an invariant is broken at %.3f s: %s", now,
            group->blocked_why);
        return true;
    case GROUP_BLOCKED_POLICY:
        judge_fail(
            player, verdict, EXPLORE_BROKEN, "the policy broke a rule at %.3f s: %s", now,
            group->blocked_why);
        return true;
    default:
        return false;
    }
}

static bool bad_holds(struct player *player, struct verdict *verdict)
{
    int i;

    for (i = 0; i < run_instances(player->run); i++) {
        const struct group *group = group_at(player->run, i);

        if (group != NULL && bad_hold(player, verdict, group)) {
            return true;
        }
    }
    return false;
}

/* What a group may wait for an operator for although nothing is broken. A node that couldn't be
 * seen out can be seen now: that is no reason any more why nobody serves. A pause that is still
 * there was not ended because the daemon was down when it should have been. */
static bool good_hold(const struct player *player, const struct group *group)
{
    switch (group->blocked) {
    case GROUP_BLOCKED_UNCONFIRMED:
        return group->paused || player->course.unserved_ms < 0;
    case GROUP_BLOCKED_SPLIT_BRAIN:
    case GROUP_BLOCKED_ASK:
        return true;
    case GROUP_BLOCKED_EPOCH: /* whether the store is the right one is not ours to say */
        return true;
    case GROUP_BLOCKED_JOURNAL:
        return player->course.filled;
    default:
        return group->paused;
    }
}

/* Among peers one that waits is enough: it may be the one that has the baton. */
static bool waits_well(const struct player *player)
{
    int i;

    for (i = 0; i < run_instances(player->run); i++) {
        const struct group *group = group_at(player->run, i);

        if (group != NULL && good_hold(player, group)) {
            return true;
        }
    }
    return false;
}

void invariants_idle(struct player *player, struct verdict *verdict, int place)
{
    int64_t since = player->course.unserved_ms;

    judge_fail(
        player, verdict, EXPLORE_NOT_SERVED,
        "nobody serves for %.3f s, from %.3f s on, though %s could have served all the time",
        as_seconds(run_now_ms(player->run) - since), as_seconds(since),
        run_sim(player->run)->node[place].name);
}

static bool not_served(struct player *player, struct verdict *verdict)
{
    const struct course *course = &player->course;
    int64_t now = run_now_ms(player->run);
    int64_t since = course->unserved_ms;
    const struct sim *sim = run_sim(player->run);

    if (course->repaired_ms < 0 || since < 0) {
        return false;
    }
    since = since > course->repaired_ms ? since : course->repaired_ms;
    /* The time that a node needs for a slow job does not count. */
    since = since > sim->job_ended_ms ? since : sim->job_ended_ms;
    if (now - since <= player->bound_ms || sim_has_job(sim) || waits_well(player)) {
        return false;
    }
    judge_fail(
        player, verdict, EXPLORE_NOT_SERVED,
        "nobody serves for %.3f s, from %.3f s on, though all faults are over since %.3f s",
        as_seconds(now - since), as_seconds(since), as_seconds(course->repaired_ms));
    return true;
}

bool invariants_now(struct player *player, struct verdict *verdict)
{
    const struct course *course = &player->course;

    if (run_sim(player->run)->beyond_watcher) {
        return false;
    }
    if (two_serve(player, verdict) || unsafe_start(player, verdict) || bad_holds(player, verdict) ||
        fallen(player, verdict) || failed_move(player, verdict)) {
        return true;
    }
    if (player->wrong[0] != '\0') {
        judge_fail(player, verdict, EXPLORE_LOST_DATA, "%s", player->wrong);
        return true;
    }
    if (course->moves > course->moves_max) {
        judge_fail(
            player, verdict, EXPLORE_LIVELOCK, "the baton moved %d times for %d fault%s, at %.3f s",
            course->moves, course->faults, course->faults == 1 ? "" : "s",
            as_seconds(run_now_ms(player->run)));
        return true;
    }
    return not_served(player, verdict);
}

/* A plan that is closed keeps all but its kind until the next one. */
static void blame(const struct player *player, const struct group *group)
{
    const struct group_move *plan = &group->move;
    const struct group_step_state *step = &plan->steps[0];
    const char *name = step->kind == GROUP_STEP_REMEDIATION
                           ? group->rules.remediation[step->action].action.name
                           : group_step_name(step->kind);
    char text[GROUP_TEXT_MAX];

    snprintf(
        text, sizeof text, "%lld plans in %.0f s of one run, the last on %s: %s (%s)",
        (long long)group->move_id, as_seconds(run_now_ms(player->run)),
        group->node[plan->target].name, name, plan->why);
    time_limit_blame(player->limit, text);
}

void invariants_endless(const struct player *player)
{
    int i;

    for (i = 0; i < run_instances(player->run); i++) {
        const struct group *group = group_at(player->run, i);

        if (group != NULL && group->move_id >= ENDLESS_PLANS) {
            blame(player, group);
            return;
        }
    }
}

/* One node served, nothing struck, and the group is on hold all the same. */
static void held_from_the_start(
    struct player *player, struct verdict *verdict, const struct group *group)
{
    const char *why = group->blocked_why;

    if (group->blocked == GROUP_BLOCKED_SPLIT_BRAIN) {
        why = "several seem to; if serving asks on the controller, name the node: asks = node.name "
              ".. \".service:NAME.running\", see baton-policy(7)";
    }
    judge_fail(
        player, verdict, EXPLORE_BLOCKED, "on hold without any fault, though one node serves: %s",
        why);
}

bool invariants_done(struct player *player, struct verdict *verdict)
{
    int owner = run_owner(player->run, NULL), i;

    for (i = 0; i < run_instances(player->run); i++) {
        const struct group *group = group_at(player->run, i);

        if (group == NULL) {
            return false;
        }
        if (group->blocked != GROUP_BLOCKED_NONE && player->course.faults == 0) {
            held_from_the_start(player, verdict, group);
            return true;
        }
        if (group->blocked != GROUP_BLOCKED_NONE || group->paused) {
            verdict->end = PLAY_WAITS;
            return waits_well(player);
        }
    }
    verdict->end = PLAY_OK;
    return owner >= 0 && sim_serves(run_sim(player->run), owner);
}

/* ---- Commands on the wrong node -------------------------------------------------------------- */

static bool takes_down(const char *effect)
{
    static const char *const verbs[] = {"stop", "kill", "down", "delete", "remove", "off"};
    const char *verb = strrchr(effect, '.');
    size_t i;

    for (i = 0; verb != NULL && i < sizeof verbs / sizeof verbs[0]; i++) {
        if (strcmp(verb + 1, verbs[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Which node would lose something by it; GROUP_NOBODY: none. */
static int victim(const struct group *group, const struct world_request *request, char *what)
{
    const char *effect = world_effect(request);
    int i;

    if (effect != NULL && takes_down(effect)) {
        snprintf(what, SIM_NAME_MAX, "%s", effect);
        for (i = 0; i < group->n_nodes; i++) { /* done for another one: "server01.power.off" */
            size_t len = strlen(group->node[i].name);

            if (strncmp(what, group->node[i].name, len) == 0 && what[len] == '.') {
                return i;
            }
        }
        return request->kind == WORLD_EXEC && request->u.exec.node != NULL
                   ? group_find_node(group, request->u.exec.node)
                   : GROUP_NOBODY;
    } else if (request->kind == WORLD_ADDRESS && request->u.address.op == WORLD_ADDRESS_DELETE) {
        snprintf(what, SIM_NAME_MAX, "address.delete");
        return group_find_node(group, request->u.address.node);
    } else if (request->kind == WORLD_HOOK && strcmp(request->u.hook.event, "fence") == 0) {
        snprintf(what, SIM_NAME_MAX, "hook fence");
        for (i = 0; i < request->u.hook.n_facts; i++) {
            if (strcmp(request->u.hook.fact[i].name, "NODE") == 0) {
                return group_find_node(group, request->u.hook.fact[i].value);
            }
        }
    }
    return GROUP_NOBODY;
}

/* The menu has faults for each effect that was ever asked for. */
static void note_effect(struct player *player, const struct world_request *request)
{
    const char *effect = world_effect(request);
    int i;

    if (request->kind == WORLD_ADDRESS && request->u.address.op <= WORLD_ADDRESS_DELETE) {
        effect = request->u.address.op == WORLD_ADDRESS_ADD ? "address.add" : "address.delete";
    }
    if (player->effect == NULL || effect == NULL || player->n_effects == MENU_EFFECTS_MAX ||
        strlen(effect) >= SIM_NAME_MAX) {
        return;
    }
    for (i = 0; i < player->n_effects; i++) {
        if (strcmp(player->effect[i], effect) == 0) {
            return;
        }
    }
    snprintf(player->effect[player->n_effects++], SIM_NAME_MAX, "%s", effect);
}

void invariants_request(struct player *player, int place, const struct world_request *request)
{
    const struct group *group = group_at(player->run, place < SIM_NODE ? 0 : place - SIM_NODE);
    char what[SIM_NAME_MAX];
    int node;

    note_effect(player, request);
    if (group == NULL) {
        return;
    }
    node = victim(group, request, what);
    if (node == GROUP_NOBODY ||
        (group->operation.row != NULL && group->operation.step.node == node)) {
        return;
    }
    snprintf(
        player->wrong, sizeof player->wrong,
        "%s was done to %s at %.3f s, though no step of a plan concerns that node", what,
        group->node[node].name, as_seconds(run_now_ms(player->run)));
}
