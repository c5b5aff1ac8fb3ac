/* Builds the list of actions to try for one group: every simulated fault for each node, resource,
 * link and effect that the policy can notice, kills of the daemon, and operator commands. */
#include "internal.h"
#include "sim/world/ability.h"

#include <stdlib.h>
#include <string.h>

/* The fault kinds and magnitudes to try, in order. SIM_FENCE_LIES is omitted: Baton has to trust a
 * fence that reports success. */
static const struct fault_spec specs[] = {
    {SIM_CRASH, 0},          {SIM_HANG, 0},
    {SIM_CRASH_SERVICE, 0},  {SIM_HANG_DISK, 0},
    {SIM_REFUSE_LOGIN, 0},   {SIM_REPLACE, 0},
    {SIM_HANG_SERVICE, 0},   {SIM_SLOW_SERVICE, 0},
    {SIM_JAM_SERVICE, 0},    {SIM_BREAK_SERVICE, 0},
    {SIM_MISS_ADDRESS, 0},   {SIM_BRING_DOWN, 0},
    {SIM_BRING_UP, 0},       {SIM_CUT, 0},
    {SIM_REFUSE_STOP, 0},    {SIM_REFUSE_START, 0},
    {SIM_ACTION_FAILS, 0},   {SIM_ACTION_LIES, 0},
    {SIM_ACTION_DENIES, 0},  {SIM_ACTION_SLOW, 6},
    {SIM_ACTION_SLOW, 20},   {SIM_ACTION_LATE, 45},
    {SIM_ACTION_TWICE, 8},   {SIM_FENCE_FAILS, 0},
    {SIM_LOSSY, 0.3},        {SIM_SLOW, 0.8},
    {SIM_LOSE_SHARE, 0},     {SIM_READ_ONLY_SHARE, 0},
    {SIM_JUMP_CLOCK, -3600}, {SIM_DRIFT_CLOCK, 50000},
    {SIM_VETO, 0},           {SIM_FILL_DISK, 0},
    {SIM_POSTPONE, 1.5},     {SIM_POSTPONE, 12},
    {SIM_HIDE_PORTS, 0},     {SIM_OCCUPY_PORTS, 0},
    {SIM_BLOCK_LOGIN, 0},
};
#define N_FAULT_SPECS (sizeof specs / sizeof specs[0])

/* Faults of systemd units. The 90 s stop and the 400 s queue wait exceed the default timeouts. */
static const struct fault_spec lifecycle_specs[] = {
    {SIM_SHUT_DOWN, 0},        {SIM_DELAY_WRITES, 0},     {SIM_CRASH_LOOP, 0},
    {SIM_FAIL_UNIT, 0},        {SIM_RUN_OUTSIDE_UNIT, 0}, {SIM_SLOW_START, 45},
    {SIM_SLOW_STOP, 20},       {SIM_SLOW_STOP, 90},       {SIM_QUEUE_START, 45},
    {SIM_QUEUE_START, 400},    {SIM_SURVIVE_STOP, 0},     {SIM_SURVIVE_KILL, 0},
    {SIM_RESTART_SERVICE, 10}, {SIM_UPGRADE_SERVICE, 40}, {SIM_TERMINATE_SERVICE, 0},
    {SIM_LOSE_DAEMON, 0},
};

/* Faults that only stories draw. */
static const struct fault_spec story_specs[] = {
    {SIM_UNPLUG, 0},
    {SIM_RESCUE, 0},
    {SIM_FILL_NODE_DISK, 0},
    {SIM_LOCK_PACKAGES, 0},
    {SIM_LOSE_BACKEND, 0},
    {SIM_HANG_STATUS, 0},
    {SIM_UNINSTALL_SERVICE, 0},
    {SIM_FILL_SHARE, 0},
    {SIM_STEAL_ADDRESS, 0},
    {SIM_EXHAUST_PORTS, 0},
    {SIM_LOSE_EVENTS, 0},
    {SIM_REFUSE_MAIL, 0},
    {SIM_GREYLIST, 0},
    {SIM_OPEN_SESSIONS, 0},
    {SIM_OVERLOAD, 0},
    {SIM_SLOW_DISK, 15},
    {SIM_SLOW_SHARE, 15},
    {SIM_NEED_SERVICE, 0},
    {SIM_CONNECT_ONCE, 0},
    {SIM_REQUIRE_UNIT, 0},
};

#define POWER   ".power"   /* marks the effect names of power fencing, as in "server01.power.off" */
#define TRAFFIC ".traffic" /* the same for a fence that shuts a port */

/* ---- Adding actions ------------------------------------------------------------------------ */

static int find_action(const struct fault_list *fault_list, const struct scenario_action *action)
{
    for (int i = 0; i < fault_list->n; i++) {
        if (fault_list_is_same_action(&fault_list->item[i].action, action)) {
            return i;
        }
    }
    return -1;
}

static void add_action(
    struct fault_list *fault_list, const struct scenario_action *action, bool is_undo)
{
    if (fault_list->n < FAULT_LIST_MAX && find_action(fault_list, action) < 0) {
        struct fault_item *item = &fault_list->item[fault_list->n++];

        memset(item, 0, sizeof *item);
        item->action = *action;
        item->is_undo = is_undo;
        item->undo = -1;
    }
}

struct scenario_action *fault_list_init_action(
    struct scenario_action *action, enum scenario_action_kind kind)
{
    memset(action, 0, sizeof *action);
    action->kind = kind;
    action->at = action->node = GROUP_NOBODY;
    action->ends_ms = -1;
    action->fault.place = action->fault.other = SIM_NOWHERE;
    return action;
}

static void init_fault_action(struct scenario_action *action, const struct fault_spec *spec)
{
    const struct sim_fault_definition *row = sim_fault_definition(spec->kind);

    fault_list_init_action(action, SCENARIO_FAULT);
    action->fault.kind = spec->kind;
    if (row->in_ms) {
        action->fault.ms = (int64_t)(spec->size * 1000);
    } else {
        action->fault.value = spec->size;
    }
}

/* Adds a fault of the host `place` (or SIM_NOWHERE) and the resource or command `what` (or ""). */
static void add_fault(
    struct fault_list *fault_list, const struct fault_spec *spec, int place, const char *what)
{
    struct scenario_action action;

    init_fault_action(&action, spec);
    action.fault.place = place;
    snprintf(action.fault.what, sizeof action.fault.what, "%s", what);
    add_action(fault_list, &action, false);
}

/* True for a floating address that gets no faults: only the first two and the last one do. */
static bool is_exempt_address(const struct sim *sim, const char *resource)
{
    for (int i = 2; i < sim->n_addresses - 1; i++) {
        if (strcmp(resource, "address") != 0 && strcmp(resource, sim->address[i].resource) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds a fault for each node, or each service or resource, as the fault's arguments require. */
static void add_node_faults(
    struct fault_list *fault_list, const struct sim *sim, const struct fault_spec *spec)
{
    enum sim_shape shape = sim_fault_definition(spec->kind)->shape;

    for (int i = 0; i < sim->n_nodes; i++) {
        if (shape == SIM_SHAPE_NODE || shape == SIM_SHAPE_NODE_TIME || shape == SIM_SHAPE_CLOCK ||
            shape == SIM_SHAPE_SHARE) {
            add_fault(fault_list, spec, SIM_NODE + i, "");
            continue;
        }
        for (int j = 0; j < sim->node[i].n_resources; j++) {
            const char *resource = sim->node[i].resource[j].name;

            if (sim_is_service_resource(resource) && shape != SIM_SHAPE_RESOURCE) {
                add_fault(fault_list, spec, SIM_NODE + i, resource[7] == ':' ? resource + 8 : "");
            } else if (shape == SIM_SHAPE_RESOURCE && !is_exempt_address(sim, resource)) {
                add_fault(fault_list, spec, SIM_NODE + i, resource);
            }
        }
    }
}

/* Lets each service of the group need the one that starts before it. */
static void add_need_faults(
    struct fault_list *fault_list, const struct sim *sim, const struct fault_spec *spec)
{
    struct scenario_action action;

    init_fault_action(&action, spec);
    for (int i = 0; i < sim->n_nodes; i++) {
        action.fault.place = SIM_NODE + i;
        action.fault.what[0] = '\0';
        for (int j = 0; j < sim->node[i].n_resources; j++) {
            const char *name = sim->node[i].resource[j].name;

            if (strncmp(name, "service:", 8) == 0 && sim_is_resource_movable(sim, name)) {
                memcpy(action.fault.needed, action.fault.what, sizeof action.fault.needed);
                snprintf(action.fault.what, sizeof action.fault.what, "%s", name + 8);
                if (action.fault.needed[0] != '\0') {
                    add_action(fault_list, &action, false);
                }
            }
        }
    }
}

static void add_link(
    struct fault_list *fault_list, const struct fault_spec *spec, int place, int other,
    bool one_way)
{
    struct scenario_action action;

    init_fault_action(&action, spec);
    action.fault.place = place;
    action.fault.other = other;
    action.fault.one_way = one_way;
    add_action(fault_list, &action, false);
}

/* Adds a fault for each network link that the controller uses, and for those to the file share. */
static void add_link_faults(
    struct fault_list *fault_list, const struct sim *sim, const struct site *site,
    const struct fault_spec *spec)
{
    bool is_cut = spec->kind == SIM_CUT;

    for (int i = 0; i < sim->n_nodes; i++) {
        add_link(fault_list, spec, SIM_CONTROLLER, SIM_NODE + i, false);
        if (is_cut) {
            add_link(fault_list, spec, SIM_CONTROLLER, SIM_NODE + i, true);
            add_link(fault_list, spec, SIM_NODE + i, SIM_CONTROLLER, true);
        }
        if (site->share != NULL && is_cut) {
            add_link(fault_list, spec, SIM_NODE + i, SIM_SHARE, false);
        }
    }
    if (sim->has_replica && is_cut) {
        add_link(fault_list, spec, SIM_NODE, SIM_NODE + 1, false);
    }
    if (site->gateway != NULL || site->n_ping_hosts > 0) {
        add_link(fault_list, spec, SIM_CONTROLLER, SIM_GATEWAY, false);
    }
}

/* Adds a fault of a policy command. A late arrival is added once per node, not for all at once. */
static void add_command_fault(
    struct fault_list *fault_list, const struct sim *sim, const struct fault_spec *spec,
    const char *effect)
{
    if (spec->kind != SIM_ACTION_LATE) {
        add_fault(fault_list, spec, SIM_NOWHERE, effect);
        return;
    }
    for (int i = 0; i < sim->n_nodes; i++) {
        add_fault(fault_list, spec, SIM_NODE + i, effect);
    }
}

static bool has_linux_address(const struct sim *sim)
{
    return sim->n_addresses > 0 && sim->node[0].system != SIM_WINDOWS;
}

static void add_faults_of_kind(
    struct fault_list *fault_list, const struct player *player, const struct fault_spec *spec)
{
    const struct sim *sim = run_get_sim(player->run);
    const struct site *site = player->setup->run.site;

    switch (sim_fault_definition(spec->kind)->shape) {
    case SIM_SHAPE_ADDRESS: /* With Windows NLB, which has no interface, ARP can't miss a move. */
        if (spec->kind != SIM_MISS_ADDRESS || site->interface != NULL || has_linux_address(sim)) {
            add_fault(fault_list, spec, SIM_NOWHERE, "");
        }
        break;
    case SIM_SHAPE_NONE:
    case SIM_SHAPE_TIME:
        add_fault(fault_list, spec, SIM_NOWHERE, "");
        break;
    case SIM_SHAPE_LINK:
    case SIM_SHAPE_LINK_VALUE:
        add_link_faults(fault_list, sim, site, spec);
        break;
    case SIM_SHAPE_ACTION:
    case SIM_SHAPE_ACTION_TIME:
        for (int i = 0; i < player->n_effects; i++) {
            bool is_fence = strstr(player->effect[i], POWER) != NULL ||
                            strstr(player->effect[i], TRAFFIC) != NULL;

            if (!is_fence || spec->kind != SIM_ACTION_LIES) {
                add_command_fault(fault_list, sim, spec, player->effect[i]);
            }
        }
        break;
    case SIM_SHAPE_SERVICES:
        add_need_faults(fault_list, sim, spec);
        break;
    case SIM_SHAPE_SHARE:
        if (site->share == NULL) {
            break;
        }
        add_fault(fault_list, spec, SIM_NOWHERE, "");
        add_node_faults(fault_list, sim, spec);
        break;
    default:
        if (sim_fault_takes_controller(spec->kind) || spec->kind == SIM_JUMP_CLOCK) {
            add_fault(fault_list, spec, SIM_CONTROLLER, "");
        }
        add_node_faults(fault_list, sim, spec);
        break;
    }
}

static void add_daemon_kills(struct fault_list *fault_list, int at)
{
    static const struct {
        int64_t restart_ms;
        bool kept;
    } kills[] = {{5000, true}, {5000, false}, {30000, true}};
    struct scenario_action action;

    for (size_t i = 0; i < sizeof kills / sizeof kills[0]; i++) {
        fault_list_init_action(&action, SCENARIO_KILL)->restart_ms = kills[i].restart_ms;
        action.keep_records = kills[i].kept;
        action.at = at;
        add_action(fault_list, &action, false);
    }
}

/* Adds configuration edits to try. */
static void add_config_edits(struct fault_list *fault_list, const struct run_setup *run)
{
    int daemons = run->pool != NULL ? 2 : 0;
    struct scenario_action action;

    for (int edit = SCENARIO_EDIT_COMMANDS; edit <= SCENARIO_EDIT_NAMES; edit++) {
        fault_list_init_action(&action, SCENARIO_RELOAD)->edit = (enum scenario_edit)edit;
        add_action(fault_list, &action, false);
        action.kind = SCENARIO_KILL;
        action.restart_ms = 5000;
        for (action.at = daemons > 0 ? 0 : GROUP_NOBODY; action.at < daemons; action.at++) {
            add_action(fault_list, &action, false);
        }
    }
}

/* Adds actions that start a second group on a node, or cut that group's link to the node. */
static void add_second_group_actions(struct fault_list *fault_list, const struct run_setup *run)
{
    struct scenario_action action;

    for (int node = 0; node < run->site->n_nodes; node++) {
        fault_list_init_action(&action, SCENARIO_JOIN)->second = true;
        action.fault.place = SIM_NODE + node;
        add_action(fault_list, &action, false);
        action.kind = SCENARIO_FAULT;
        action.fault.kind = SIM_CUT;
        action.fault.other = SIM_CONTROLLER;
        add_action(fault_list, &action, false);
    }
}

static void add_operator_command(
    struct fault_list *fault_list, enum group_command command, int node)
{
    struct scenario_action action;

    fault_list_init_action(&action, SCENARIO_COMMAND)->command = command;
    action.node = node;
    snprintf(action.reason, sizeof action.reason, "explored");
    add_action(fault_list, &action, false);
}

static void add_operator_commands(struct fault_list *fault_list, int n_nodes)
{
    for (int i = 0; i < n_nodes; i++) {
        add_operator_command(fault_list, GROUP_CMD_FAILOVER, i);
    }
    add_operator_command(fault_list, GROUP_CMD_FAILBACK, GROUP_NOBODY);
    add_operator_command(fault_list, GROUP_CMD_PAUSE, GROUP_NOBODY);
    for (int i = 0; i < n_nodes; i++) {
        add_operator_command(fault_list, GROUP_CMD_CONFIRM_STOPPED, i);
    }
}

/* Appends, after all faults, the actions that undo them. */
static void add_undo_actions(struct fault_list *fault_list)
{
    struct scenario_action action;
    int n = fault_list->n;

    for (int i = 0; i < n; i++) {
        if (fault_list_get_undo(&fault_list->item[i].action, &action)) {
            add_action(fault_list, &action, true);
            fault_list->item[i].undo = find_action(fault_list, &action);
        }
    }
}

/* ---- Discovering the policy's effects ------------------------------------------------------ */

static void simulate_action(
    struct player *player, enum sequence_start start, const struct scenario_action *action)
{
    struct sequence *sequence = calloc(1, sizeof *sequence);
    struct verdict verdict;

    if (!time_limit_is_reached(player->limit)) {
        sequence->start = start;
        sequence->repaired_ms = -1;
        if (action != NULL) {
            sequence_add(sequence, 30000, action, false);
        }
        player_run_sequence(player, sequence, &verdict);
    }
    free(sequence);
    player->sequence = NULL;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Collects the names of the policy's state-changing commands, by simulating each operator command,
 * each crash, and each manual start and stop once. */
static void collect_command_names(struct fault_list *fault_list, struct player *player)
{
    simulate_action(player, SEQUENCE_NONE, NULL);
    for (int i = 0; i < fault_list->n; i++) {
        const struct scenario_action *action = &fault_list->item[i].action;

        if (action->kind == SCENARIO_COMMAND ||
            (action->kind == SCENARIO_FAULT &&
             (action->fault.kind == SIM_CRASH || action->fault.kind == SIM_CRASH_SERVICE ||
              action->fault.kind == SIM_BRING_DOWN || action->fault.kind == SIM_BRING_UP))) {
            simulate_action(player, SEQUENCE_ONE, action);
        }
    }
    qsort(player->effect, (size_t)player->n_effects, sizeof player->effect[0], compare_names);
}

/* Adds the faults that exist only if two controllers share the group. */
static void add_pool_faults(struct fault_list *fault_list, const struct player *player)
{
    static const struct fault_spec of_store[] = {
        {SIM_LOSE_STORE, 0}, {SIM_RESTORE_STORE_LATE, 0}, {SIM_ROLL_BACK_STORE, 0}};
    static const struct fault_spec of_link[] = {
        {SIM_CUT, 0}, {SIM_LOSSY, 0.3}, {SIM_SLOW, 0.4}, {SIM_SLOW, 6}};

    for (size_t i = 0; i < sizeof of_store / sizeof of_store[0]; i++) {
        add_faults_of_kind(fault_list, player, &of_store[i]);
    }
    for (int place = SIM_CONTROLLER; place <= SIM_CONTROLLER2; place++) {
        for (size_t i = 0; i < sizeof of_link / sizeof of_link[0]; i++) {
            add_link(fault_list, &of_link[i], place, SIM_STORE, false);
        }
        add_link(fault_list, &of_link[0], SIM_STORE, place, true);
    }
    add_fault(fault_list, &(struct fault_spec){SIM_HANG, 0}, SIM_CONTROLLER2, "");
}

static void rebuild_fault_list(struct fault_list *fault_list, const struct player *player)
{
    fault_list->n = 0;
    for (size_t i = 0; i < N_FAULT_SPECS; i++) {
        add_faults_of_kind(fault_list, player, &specs[i]);
    }
    for (size_t j = 0; j < sizeof lifecycle_specs / sizeof lifecycle_specs[0]; j++) {
        add_faults_of_kind(fault_list, player, &lifecycle_specs[j]);
    }
    if (run_get_group(player->run) != NULL && run_get_group(player->run)->rules.self_fence > 0) {
        add_faults_of_kind(fault_list, player, &(struct fault_spec){SIM_HANG_WATCHER, 0});
    }
    add_config_edits(fault_list, &player->setup->run);
    add_second_group_actions(fault_list, &player->setup->run);
    if (player->setup->run.pool != NULL) {
        add_pool_faults(fault_list, player);
        add_daemon_kills(fault_list, 0);
        add_daemon_kills(fault_list, 1);
    } else {
        add_daemon_kills(fault_list, GROUP_NOBODY);
    }
    add_operator_commands(fault_list, run_get_sim(player->run)->n_nodes);
}

/* Returns true for a fault that runs a service outside systemd while no check tests its port. */
static bool is_undetectable_start(const struct sim *sim, const struct scenario_action *action)
{
    if (action->kind != SCENARIO_FAULT || action->fault.kind != SIM_RUN_OUTSIDE_UNIT) {
        return false;
    }
    for (int i = 0; i < sim->node[0].n_resources; i++) {
        const struct sim_resource *resource = &sim->node[0].resource[i];
        const char *colon = strchr(resource->name, ':');

        if (resource->port_checked &&
            strcmp(colon != NULL ? colon + 1 : "", action->fault.what) == 0) {
            return false;
        }
    }
    return true;
}

/* Removes impossible faults, such as a cut between a node and the controller that runs on it. */
static void drop_impossible_faults(struct fault_list *fault_list, struct player *player)
{
    struct baton_error error;
    struct checkpoint checkpoint = {0};
    int n = 0;

    simulate_action(player, SEQUENCE_ONE, NULL);
    player_save_checkpoint(player, &checkpoint);
    for (int i = 0; i < fault_list->n; i++) {
        player_restore_checkpoint(player, &checkpoint);
        if (is_undetectable_start(run_get_sim(player->run), &fault_list->item[i].action)) {
            continue;
        }
        if (fault_list->item[i].action.kind != SCENARIO_FAULT ||
            run_execute_action(player->run, &fault_list->item[i].action, &error) == BATON_OK) {
            memmove(&fault_list->item[n++], &fault_list->item[i], sizeof fault_list->item[0]);
        }
    }
    fault_list->n = n;
    free(checkpoint.bytes);
}

/* Adds a failure of a probe or check on each node. It has two stubs: the second lets it pass. */
static void add_stubs(struct fault_list *fault_list, int n_nodes, const char *name, int *n_stubs)
{
    struct scenario_action action;

    for (int node = 0; node < n_nodes && *n_stubs < SIM_STUBS_MAX; node++) {
        fault_list_init_action(&action, SCENARIO_STUB)->node = node;
        action.down = true;
        action.stub = *n_stubs;
        *n_stubs += 2;
        snprintf(action.name, sizeof action.name, "%s", name);
        add_action(fault_list, &action, false);
    }
}

/* No fault of the world affects a policy's own commands and functions, so they fail by decree. */
static void add_stub_actions(struct fault_list *fault_list, const struct run *run)
{
    const struct controller *controller = run_get_controller(run);
    const struct policy_table *table =
        controller != NULL ? policy_definition(controller_policy(controller)) : NULL;
    int n_nodes = run_get_sim(run)->n_nodes, n_stubs = 0;

    add_stubs(fault_list, n_nodes, FAULT_LIST_CHECK, &n_stubs);
    for (int i = 0; table != NULL && i < table->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &table->rules.probe[i];
        bool is_unmodelled = table->probe[i].scripted || table->probe[i].request.kind == WORLD_EXEC;

        if (rules->custom && !rules->own && !rules->needed && is_unmodelled) {
            add_stubs(fault_list, n_nodes, rules->name, &n_stubs);
        }
    }
}

static void add_story_actions(struct fault_list *fault_list, struct player *player)
{
    const struct site *site = player->setup->run.site;
    struct scenario_action action;
    int n_systematic = fault_list->n;

    simulate_action(player, SEQUENCE_ONE, NULL);
    for (size_t i = 0; i < sizeof story_specs / sizeof story_specs[0]; i++) {
        add_faults_of_kind(fault_list, player, &story_specs[i]);
    }
    if (run_get_sim(player->run)->n_addresses > 0) {
        add_faults_of_kind(fault_list, player, &(struct fault_spec){SIM_LOSE_CARRIER, 0});
    }
    for (int i = 0; i < site->n_nodes; i++) {
        add_operator_command(fault_list, GROUP_CMD_MAINTENANCE, i);
        if (site->gateway != NULL) {
            add_link(
                fault_list, &(struct fault_spec){SIM_CUT, 0}, SIM_NODE + i, SIM_GATEWAY, false);
        }
    }
    add_operator_command(fault_list, GROUP_CMD_STOP, GROUP_NOBODY);
    add_operator_command(fault_list, GROUP_CMD_RESTART, GROUP_NOBODY);
    add_operator_command(fault_list, GROUP_CMD_DRILL, GROUP_NOBODY);
    add_stub_actions(fault_list, player->run);
    fault_list_init_action(&action, SCENARIO_RELOAD)->edit = SCENARIO_EDIT_ADD;
    if (run_execute_action(player->run, &action, NULL) == BATON_OK) { /* A fence may forbid it. */
        add_action(fault_list, &action, false);
    }
    fault_list->n_story = fault_list->n;
    fault_list->n = n_systematic;
}

enum baton_err fault_list_generate(
    struct fault_list *fault_list, struct player *player, struct baton_error *error)
{
    char effect[EFFECTS_MAX][SIM_NAME_MAX] = {{0}};

    player->effect = effect;
    player->n_effects = 0;
    simulate_action(player, SEQUENCE_ONE, NULL); /* creates the simulated resources */
    rebuild_fault_list(fault_list, player);
    collect_command_names(fault_list, player);
    rebuild_fault_list(fault_list, player);
    player->effect = NULL;
    drop_impossible_faults(fault_list, player);
    add_undo_actions(fault_list);
    add_story_actions(fault_list, player);
    if (fault_list->n_story == FAULT_LIST_MAX) {
        return baton_fail(
            error, BATON_LIMIT, "there are more than %d faults to try for this group",
            FAULT_LIST_MAX);
    }
    return BATON_OK;
}

/* ---- Properties of an action ----------------------------------------------------------------- */

static enum group_command get_opposite(enum group_command command)
{
    switch (command) {
    case GROUP_CMD_PAUSE:
        return GROUP_CMD_RESUME;
    case GROUP_CMD_STOP:
        return GROUP_CMD_START;
    case GROUP_CMD_MAINTENANCE:
        return GROUP_CMD_MAINTAINED;
    default:
        return command;
    }
}

bool fault_list_get_undo(const struct scenario_action *action, struct scenario_action *undo)
{
    const struct sim_fault_definition *row;

    *undo = *action;
    if (action->kind == SCENARIO_COMMAND) {
        undo->command = get_opposite(action->command);
        return undo->command != action->command;
    }
    if (action->kind == SCENARIO_STUB) {
        undo->down = false;
        undo->stub++;
        return true;
    }
    if (action->kind != SCENARIO_FAULT) {
        return false; /* a killed daemon restarts by itself */
    }
    row = sim_fault_definition(action->fault.kind);
    if (action->fault.kind == SIM_JUMP_CLOCK) {
        undo->fault.ms = -action->fault.ms; /* the clock jumps back */
        return true;
    }
    if (action->fault.kind == SIM_DRIFT_CLOCK) {
        undo->fault.value = 0;
        return action->fault.value != 0;
    }
    undo->fault.kind = row->lifted_by;
    undo->fault.ms = 0;
    undo->fault.value = 0;
    undo->fault.times = 0;
    /* A manual start or stop is not undone: after a failover, that would be a new fault. */
    return !row->lifts && row->lifted_by != action->fault.kind;
}

bool fault_list_is_same_action(const struct scenario_action *a, const struct scenario_action *b)
{
    const struct sim_fault *f = &a->fault, *g = &b->fault;

    if (a->kind != b->kind || a->edit != b->edit || a->second != b->second) {
        return false;
    }
    switch (a->kind) {
    case SCENARIO_STUB:
        return a->stub == b->stub;
    case SCENARIO_JOIN:
    case SCENARIO_FAULT:
        return f->kind == g->kind && f->place == g->place && f->other == g->other &&
               f->one_way == g->one_way && f->times == g->times && f->ms == g->ms &&
               f->value == g->value && strcmp(f->what, g->what) == 0;
    case SCENARIO_KILL:
        return a->at == b->at && a->restart_ms == b->restart_ms &&
               a->keep_records == b->keep_records;
    case SCENARIO_COMMAND:
        return a->command == b->command && a->at == b->at && a->node == b->node &&
               a->force == b->force;
    default:
        return true;
    }
}

void fault_list_randomise(struct scenario_action *action, double draw)
{
    if (action->kind == SCENARIO_KILL) {
        action->restart_ms = (int64_t)(draw * draw * draw * 600) * 1000;
        return;
    }
    if (action->kind != SCENARIO_FAULT) {
        return;
    }
    switch (action->fault.kind) {
    case SIM_LOSSY:
        action->fault.value = (double)(int)(5 + draw * 90) / 100;
        break;
    case SIM_SLOW:
        action->fault.ms = 50 + (int64_t)(draw * draw * 4000);
        break;
    case SIM_ACTION_SLOW:
    case SIM_ACTION_LATE:
    case SIM_ACTION_TWICE:
        action->fault.ms = 500 + (int64_t)(draw * draw * 40000);
        break;
    case SIM_SLOW_START:
        action->fault.ms = 10000 + (int64_t)(draw * draw * 3600) * 1000;
        break;
    case SIM_RESTART_SERVICE:
    case SIM_UPGRADE_SERVICE:
        action->fault.ms = 5000 + (int64_t)(draw * draw * 200) * 1000;
        break;
    case SIM_SLOW_DISK:
        action->fault.ms = 5000 + (int64_t)(draw * draw * 60) * 1000;
        break;
    case SIM_SLOW_SHARE: /* A slower one counts as lost, which is a fault of its own. */
        action->fault.ms = 5000 + (int64_t)(draw * 14) * 1000;
        break;
    case SIM_JUMP_CLOCK:
        action->fault.ms = (int64_t)((draw - 0.5) * 7200000);
        break;
    case SIM_POSTPONE:
        action->fault.ms = 100 + (int64_t)(draw * draw * 20000);
        break;
    default:
        break;
    }
}

/* Returns true if a node's fencing token is in the journal, so a replaced machine is detected. */
static bool is_token_journalled(const struct run *run, int node)
{
    const struct group *group = run_get_group(run);

    return group != NULL && group->node[node].identity.has_token &&
           group->recorded_seq == group->seq;
}

/* Returns false for a service that Baton only probes, and so can't start. "" is the main one. */
static bool is_managed(const struct sim *sim, const char *service)
{
    char resource[2 * SIM_NAME_MAX];

    snprintf(resource, sizeof resource, "service:%s", service);
    return service[0] == '\0' || sim_is_managed(sim, resource);
}

/* The rescuer answers for "never two": no controller acts on the node, and nothing runs elsewhere.
 */
static bool may_rescue(const struct run *run, int node)
{
    const struct sim *sim = run_get_sim(run);

    for (int i = 0; i < sim->n_nodes; i++) {
        bool is_controlled = run_get_controller(run) != NULL && !ability_assess(sim, i).is_silent;

        if (is_controlled || ability_assess(sim, i).has_instance || sim->node[i].old.exists) {
            return false;
        }
    }
    return sim->node[node].system != SIM_WINDOWS && !sim_has_orphaned_command(sim);
}

bool fault_list_allows(const struct run *run, const struct scenario_action *action)
{
    const struct sim *sim = run_get_sim(run);

    if (action->edit != SCENARIO_EDIT_NONE && !edit_is_detectable(run)) {
        return false;
    }
    if (action->kind == SCENARIO_COMMAND && action->command == GROUP_CMD_CONFIRM_STOPPED) {
        /* The simulated operator never confirms that a node has stopped while it still runs. */
        return !sim->node[action->node].on && !sim->node[action->node].old.exists;
    }
    if (action->kind == SCENARIO_FAULT && action->fault.kind == SIM_RESCUE) {
        return may_rescue(run, action->fault.place - SIM_NODE);
    }
    if (action->kind == SCENARIO_FAULT && action->fault.kind == SIM_REPLACE) {
        return is_token_journalled(run, action->fault.place - SIM_NODE);
    }
    if (action->kind == SCENARIO_FAULT && strcmp(action->fault.what, SCENARIO_ADDED) == 0) {
        return is_managed(sim, SCENARIO_ADDED); /* It has no faults before it is added. */
    }
    if (action->kind == SCENARIO_FAULT && action->fault.kind == SIM_UPGRADE_SERVICE) {
        return is_managed(sim, action->fault.what); /* The upgrade leaves it stopped for good. */
    }
    return true;
}
