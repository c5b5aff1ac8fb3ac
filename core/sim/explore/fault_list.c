/* What might go wrong, for one group: every kind of fault of the simulated world for each
 * node, thing, link and effect that the policy can notice, kills of the daemon, and the
 * operator's commands. */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

/* Each kind with the sizes that are tried; in this order. A lying fence is left out: what a
 * fence reports is what confirms a node out. */
static const struct menu_portion portions[] = {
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
};
#define N_PORTIONS (sizeof portions / sizeof portions[0])

/* The longer stop and the longer wait in the queue exceed the default timeouts. */
static const struct menu_portion lifecycle_portions[] = {
    {SIM_SHUT_DOWN, 0},        {SIM_DELAY_WRITES, 0},  {SIM_CRASH_LOOP, 0},   {SIM_FAIL_UNIT, 0},
    {SIM_RUN_OUTSIDE_UNIT, 0}, {SIM_SLOW_START, 45},   {SIM_SLOW_STOP, 20},   {SIM_SLOW_STOP, 90},
    {SIM_QUEUE_START, 45},     {SIM_QUEUE_START, 400}, {SIM_SURVIVE_STOP, 0}, {SIM_SURVIVE_KILL, 0},
};

#define POWER ".power" /* the thing that a fence switches off */

/* ---- One action after another -------------------------------------------------------------- */

static int menu_find(const struct menu *menu, const struct scenario_action *action)
{
    int i;

    for (i = 0; i < menu->n; i++) {
        if (fault_list_same(&menu->item[i].action, action)) {
            return i;
        }
    }
    return -1;
}

void fault_list_add(struct menu *menu, const struct scenario_action *action, bool lifts)
{
    if (menu->n < MENU_MAX && menu_find(menu, action) < 0) {
        struct menu_item *item = &menu->item[menu->n++];

        memset(item, 0, sizeof *item);
        item->action = *action;
        item->lifts = lifts;
        item->lift = -1;
    }
}

struct scenario_action *fault_list_blank(
    struct scenario_action *action, enum scenario_action_kind kind)
{
    memset(action, 0, sizeof *action);
    action->kind = kind;
    action->at = action->node = GROUP_NOBODY;
    action->fault.place = action->fault.other = SIM_NOWHERE;
    return action;
}

static struct scenario_action *a_fault(
    struct scenario_action *action, const struct menu_portion *portion)
{
    const struct sim_fault_row *row = sim_fault_row(portion->kind);

    fault_list_blank(action, SCENARIO_FAULT);
    action->fault.kind = portion->kind;
    if (row->in_ms) {
        action->fault.ms = (int64_t)(portion->size * 1000);
    } else {
        action->fault.value = portion->size;
    }
    return action;
}

static bool is_service(const char *thing)
{
    return strcmp(thing, "service") == 0 || strncmp(thing, "service:", 8) == 0;
}

/* Of many addresses, the first two and the last stand for all. */
static bool is_redundant(const struct sim *sim, const char *thing)
{
    for (int i = 2; i < sim->n_addresses - 1; i++) {
        if (strcmp(thing, "address") != 0 && strcmp(thing, sim->address[i].thing) == 0) {
            return true;
        }
    }
    return false;
}

/* Of each node in turn: the node itself, its services, its other things. */
static void add_of_nodes(
    struct menu *menu, const struct sim *sim, const struct menu_portion *portion)
{
    enum sim_shape shape = sim_fault_row(portion->kind)->shape;
    struct scenario_action action;
    int i, j;

    for (i = 0; i < sim->n_nodes; i++) {
        a_fault(&action, portion)->fault.place = SIM_NODE + i;
        if (shape == SIM_SHAPE_NODE || shape == SIM_SHAPE_CLOCK || shape == SIM_SHAPE_SHARE) {
            fault_list_add(menu, &action, false);
            continue;
        }
        for (j = 0; j < sim->node[i].n_things; j++) {
            const char *thing = sim->node[i].thing[j].name;

            a_fault(&action, portion)->fault.place = SIM_NODE + i;
            if (is_service(thing) && shape != SIM_SHAPE_THING) {
                snprintf(
                    action.fault.what, sizeof action.fault.what, "%s",
                    thing[7] == ':' ? thing + 8 : "");
                fault_list_add(menu, &action, false);
            } else if (shape == SIM_SHAPE_THING && !is_redundant(sim, thing)) {
                snprintf(action.fault.what, sizeof action.fault.what, "%s", thing);
                fault_list_add(menu, &action, false);
            }
        }
    }
}

void fault_list_add_link(
    struct menu *menu, const struct menu_portion *portion, int place, int other, bool one_way)
{
    struct scenario_action action;

    a_fault(&action, portion);
    action.fault.place = place;
    action.fault.other = other;
    action.fault.one_way = one_way;
    fault_list_add(menu, &action, false);
}

/* Links that the controller's requests go over, and the nodes' to the share. */
static void add_links(
    struct menu *menu, const struct sim *sim, const struct site *site,
    const struct menu_portion *portion)
{
    bool ways = portion->kind == SIM_CUT;
    int i;

    if (site->self != NULL) {
        fault_list_add_peer_links(menu, sim, site, portion);
        return;
    }
    for (i = 0; i < sim->n_nodes; i++) {
        fault_list_add_link(menu, portion, SIM_CONTROLLER, SIM_NODE + i, false);
        if (ways) {
            fault_list_add_link(menu, portion, SIM_CONTROLLER, SIM_NODE + i, true);
            fault_list_add_link(menu, portion, SIM_NODE + i, SIM_CONTROLLER, true);
        }
        if (site->share != NULL && ways) {
            fault_list_add_link(menu, portion, SIM_NODE + i, SIM_SHARE, false);
        }
    }
    if (sim->has_replica && ways) {
        fault_list_add_link(menu, portion, SIM_NODE, SIM_NODE + 1, false);
    }
    if (site->gateway != NULL || site->n_ping_hosts > 0) {
        fault_list_add_link(menu, portion, SIM_CONTROLLER, SIM_GATEWAY, false);
    }
}

/* An order is late on the way to one node, while another one can be started. */
static void add_action(struct menu *menu, const struct sim *sim, struct scenario_action *action)
{
    if (action->fault.kind != SIM_ACTION_LATE) {
        fault_list_add(menu, action, false);
        return;
    }
    for (int i = 0; i < sim->n_nodes; i++) {
        action->fault.place = SIM_NODE + i;
        fault_list_add(menu, action, false);
    }
}

static void add_portion(
    struct menu *menu, const struct player *player, const struct menu_portion *portion)
{
    const struct sim *sim = run_sim(player->run);
    const struct site *site = player->setup->run.site;
    struct scenario_action action;
    int i;

    switch (sim_fault_row(portion->kind)->shape) {
    case SIM_SHAPE_JOURNAL:
        for (i = 0; site->self != NULL && i < sim->n_nodes; i++) {
            a_fault(&action, portion)->fault.place = SIM_NODE + i;
            fault_list_add(menu, &action, false);
        }
        if (site->self == NULL) {
            fault_list_add(menu, a_fault(&action, portion), false);
        }
        break;
    case SIM_SHAPE_ADDRESS: /* Without an interface it is NLB's, whose MAC address never moves. */
        if (portion->kind != SIM_MISS_ADDRESS || site->interface != NULL) {
            fault_list_add(menu, a_fault(&action, portion), false);
        }
        break;
    case SIM_SHAPE_NONE:
    case SIM_SHAPE_TIME:
        fault_list_add(menu, a_fault(&action, portion), false);
        break;
    case SIM_SHAPE_LINK:
    case SIM_SHAPE_LINK_VALUE:
        add_links(menu, sim, site, portion);
        break;
    case SIM_SHAPE_ACTION:
    case SIM_SHAPE_ACTION_TIME:
        for (i = 0; i < player->n_effects; i++) {
            if (strstr(player->effect[i], POWER) == NULL || portion->kind != SIM_ACTION_LIES) {
                a_fault(&action, portion);
                memcpy(action.fault.what, player->effect[i], SIM_NAME_MAX);
                add_action(menu, sim, &action);
            }
        }
        break;
    case SIM_SHAPE_SHARE:
        if (site->share == NULL) {
            break;
        }
        fault_list_add(menu, a_fault(&action, portion), false);
        add_of_nodes(menu, sim, portion);
        break;
    default:
        if (site->self == NULL && (portion->kind == SIM_HANG || portion->kind == SIM_JUMP_CLOCK)) {
            a_fault(&action, portion)->fault.place = SIM_CONTROLLER;
            fault_list_add(menu, &action, false);
        }
        add_of_nodes(menu, sim, portion);
        break;
    }
}

static void add_daemon(struct menu *menu, int at)
{
    static const struct {
        int64_t restart_ms;
        bool kept;
    } kills[] = {{5000, true}, {5000, false}, {30000, true}};
    struct scenario_action action;
    size_t i;

    for (i = 0; i < sizeof kills / sizeof kills[0]; i++) {
        fault_list_blank(&action, SCENARIO_KILL)->restart_ms = kills[i].restart_ms;
        action.keep_records = kills[i].kept;
        action.at = at;
        fault_list_add(menu, &action, false);
    }
}

/* Peers that differ in the names of their resources do not take over from each other, by design. */
static void add_edits(struct menu *menu, const struct run_setup *run)
{
    int last = run->peers != NULL ? SCENARIO_EDIT_COMMANDS : SCENARIO_EDIT_NAMES;
    int daemons = run->peers != NULL ? run->site->n_nodes : run->pool != NULL ? 2 : 0;
    struct scenario_action action;

    for (int edit = SCENARIO_EDIT_COMMANDS; edit <= last; edit++) {
        fault_list_blank(&action, SCENARIO_RELOAD)->edit = (enum scenario_edit)edit;
        fault_list_add(menu, &action, false);
        action.kind = SCENARIO_KILL;
        action.restart_ms = 5000;
        for (action.at = daemons > 0 ? 0 : GROUP_NOBODY; action.at < daemons; action.at++) {
            fault_list_add(menu, &action, false);
        }
    }
}

/* It runs on each node in turn: undisturbed, and cut off so that it may fence or reset that node.
 */
static void add_second_group(struct menu *menu, const struct run_setup *run)
{
    struct scenario_action action;

    for (int node = 0; node < run->site->n_nodes; node++) {
        fault_list_blank(&action, SCENARIO_JOIN)->second = true;
        action.fault.place = SIM_NODE + node;
        fault_list_add(menu, &action, false);
        action.kind = SCENARIO_FAULT;
        action.fault.kind = SIM_CUT;
        action.fault.other = run->peers != NULL ? SIM_STORE : SIM_CONTROLLER;
        fault_list_add(menu, &action, false);
    }
}

static void add_command(struct menu *menu, int at, enum group_command command, int node)
{
    struct scenario_action action;

    fault_list_blank(&action, SCENARIO_COMMAND)->command = command;
    action.at = at;
    action.node = node;
    snprintf(action.reason, sizeof action.reason, "explored");
    fault_list_add(menu, &action, false);
}

static void add_operator(struct menu *menu, int at, int n_nodes)
{
    int i;

    for (i = 0; i < n_nodes; i++) {
        add_command(menu, at, GROUP_CMD_FAILOVER, i);
    }
    add_command(menu, at, GROUP_CMD_FAILBACK, GROUP_NOBODY);
    add_command(menu, at, GROUP_CMD_PAUSE, GROUP_NOBODY);
    for (i = 0; i < n_nodes; i++) {
        add_command(menu, at, GROUP_CMD_CONFIRM_STOPPED, i);
    }
}

/* Behind all faults: what lifts them. */
static void add_lifts(struct menu *menu)
{
    struct scenario_action action;
    int i, n = menu->n;

    for (i = 0; i < n; i++) {
        if (fault_list_lift(&menu->item[i].action, &action)) {
            fault_list_add(menu, &action, true);
            menu->item[i].lift = menu_find(menu, &action);
        }
    }
}

/* ---- What the policy does ------------------------------------------------------------------ */

static void scout_one(
    struct player *player, enum sequence_start start, const struct scenario_action *action)
{
    struct sequence *sequence = calloc(1, sizeof *sequence);
    struct verdict verdict;

    if (!time_limit_is_over(player->limit)) {
        sequence->start = start;
        sequence->repaired_ms = -1;
        if (action != NULL) {
            sequence_add(sequence, 30000, action, false);
        }
        player_play(player, sequence, &verdict);
    }
    free(sequence);
    player->sequence = NULL;
}

static int compare_menu_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Which effects are there? Those that the policy asks for when each thing that can go down
 * does. */
static void scout(struct menu *menu, struct player *player)
{
    int i;

    scout_one(player, SEQUENCE_NONE, NULL);
    for (i = 0; i < menu->n; i++) {
        const struct scenario_action *action = &menu->item[i].action;

        if (action->kind == SCENARIO_COMMAND ||
            (action->kind == SCENARIO_FAULT &&
             (action->fault.kind == SIM_CRASH || action->fault.kind == SIM_CRASH_SERVICE ||
              action->fault.kind == SIM_BRING_DOWN || action->fault.kind == SIM_BRING_UP))) {
            scout_one(player, SEQUENCE_ONE, action);
        }
    }
    qsort(player->effect, (size_t)player->n_effects, sizeof player->effect[0], compare_menu_names);
}

/* What else there is if two controllers share the group. */
static void add_sharing(struct menu *menu, const struct player *player)
{
    static const struct menu_portion of_store[] = {
        {SIM_LOSE_STORE, 0}, {SIM_RESTORE_STORE_LATE, 0}, {SIM_ROLL_BACK_STORE, 0}};
    static const struct menu_portion of_link[] = {
        {SIM_CUT, 0}, {SIM_LOSSY, 0.3}, {SIM_SLOW, 0.4}, {SIM_SLOW, 6}};
    struct scenario_action action;

    for (size_t i = 0; i < sizeof of_store / sizeof of_store[0]; i++) {
        add_portion(menu, player, &of_store[i]);
    }
    for (int place = SIM_CONTROLLER; place <= SIM_CONTROLLER2; place++) {
        for (size_t i = 0; i < sizeof of_link / sizeof of_link[0]; i++) {
            fault_list_add_link(menu, &of_link[i], place, SIM_STORE, false);
        }
        fault_list_add_link(menu, &of_link[0], SIM_STORE, place, true);
    }
    a_fault(&action, &(struct menu_portion){SIM_HANG, 0})->fault.place = SIM_CONTROLLER2;
    fault_list_add(menu, &action, false);
}

bool explore_tries_unkillable(const struct explore_setup *setup)
{
    return setup->run.peers == NULL || setup->run.peers->times.watchdog_ms > 0;
}

/* Among peers each Baton may be killed, and each is asked. */
static void fill(struct menu *menu, const struct player *player)
{
    bool peers = player->setup->run.peers != NULL;
    int n_nodes = run_sim(player->run)->n_nodes, n = (int)N_PORTIONS, i;
    const struct menu_portion *portion = peers ? fault_list_peer_portions(&n) : portions;

    menu->n = 0;
    for (i = 0; i < n; i++) {
        add_portion(menu, player, &portion[i]);
    }
    for (size_t j = 0; j < sizeof lifecycle_portions / sizeof lifecycle_portions[0]; j++) {
        if (lifecycle_portions[j].kind != SIM_SURVIVE_KILL ||
            explore_tries_unkillable(player->setup)) {
            add_portion(menu, player, &lifecycle_portions[j]);
        }
    }
    if (!peers && group_at(player->run, 0) != NULL &&
        group_at(player->run, 0)->rules.self_fence > 0) {
        add_portion(menu, player, &(struct menu_portion){SIM_HANG_WATCHER, 0});
    }
    add_edits(menu, &player->setup->run);
    add_second_group(menu, &player->setup->run);
    if (player->setup->run.pool != NULL) {
        add_sharing(menu, player);
        add_daemon(menu, 0);
        add_daemon(menu, 1);
    } else {
        for (i = peers ? 0 : GROUP_NOBODY; i < (peers ? n_nodes : GROUP_NOBODY + 1); i++) {
            add_daemon(menu, i);
        }
    }
    for (i = peers ? 0 : GROUP_NOBODY; i < (peers ? n_nodes : GROUP_NOBODY + 1); i++) {
        add_operator(menu, i, n_nodes);
    }
}

/* A process outside its unit shows only by its port. The first node serves. */
static bool is_invisible(const struct sim *sim, const struct scenario_action *action)
{
    if (action->kind != SCENARIO_FAULT || action->fault.kind != SIM_RUN_OUTSIDE_UNIT) {
        return false;
    }
    for (int i = 0; i < sim->node[0].n_things; i++) {
        const struct sim_thing *thing = &sim->node[0].thing[i];
        const char *colon = strchr(thing->name, ':');

        if (thing->port_checked &&
            strcmp(colon != NULL ? colon + 1 : "", action->fault.what) == 0) {
            return false;
        }
    }
    return true;
}

/* What can't be at all (a cut between a node and the daemon that runs on it) is left out. */
static void drop_impossible(struct menu *menu, struct player *player)
{
    struct baton_error error;
    struct image image = {0};
    int i, n = 0;

    scout_one(player, SEQUENCE_ONE, NULL);
    image_keep(player, &image);
    for (i = 0; i < menu->n; i++) {
        image_restore(player, &image);
        if (is_invisible(run_sim(player->run), &menu->item[i].action)) {
            continue;
        }
        if (menu->item[i].action.kind != SCENARIO_FAULT ||
            run_do(player->run, &menu->item[i].action, &error) == BATON_OK) {
            memmove(&menu->item[n++], &menu->item[i], sizeof menu->item[0]);
        }
    }
    menu->n = n;
    free(image.bytes);
}

enum baton_err fault_list_fill(struct menu *menu, struct player *player, struct baton_error *error)
{
    char effect[MENU_EFFECTS_MAX][SIM_NAME_MAX] = {{0}};

    player->effect = effect;
    player->n_effects = 0;
    scout_one(
        player, SEQUENCE_ONE, NULL); /* the world learns of things when it is asked for them */
    fill(menu, player);
    scout(menu, player);
    fill(menu, player);
    player->effect = NULL;
    drop_impossible(menu, player);
    add_lifts(menu);
    if (menu->n == MENU_MAX) {
        return baton_fail(
            error, BATON_LIMIT, "there are more than %d faults to try for this group", MENU_MAX);
    }
    return BATON_OK;
}

/* ---- What goes with an action ---------------------------------------------------------------- */

bool fault_list_lift(const struct scenario_action *action, struct scenario_action *lift)
{
    const struct sim_fault_row *row;

    *lift = *action;
    if (action->kind == SCENARIO_COMMAND) {
        lift->command = GROUP_CMD_RESUME;
        return action->command == GROUP_CMD_PAUSE;
    }
    if (action->kind != SCENARIO_FAULT) {
        return false; /* a daemon that was killed is started again by itself */
    }
    row = sim_fault_row(action->fault.kind);
    if (action->fault.kind == SIM_JUMP_CLOCK) {
        lift->fault.ms = -action->fault.ms; /* it is set right again */
        return true;
    }
    if (action->fault.kind == SIM_DRIFT_CLOCK) {
        lift->fault.value = 0;
        return action->fault.value != 0;
    }
    lift->fault.kind = row->lifted_by;
    lift->fault.ms = 0;
    lift->fault.value = 0;
    lift->fault.times = 0;
    /* A hand that takes back what it did is another hand: the group may have moved meanwhile. */
    return !row->lifts && row->lifted_by != action->fault.kind &&
           action->fault.kind != SIM_BRING_UP && action->fault.kind != SIM_BRING_DOWN;
}

bool fault_list_same(const struct scenario_action *a, const struct scenario_action *b)
{
    const struct sim_fault *f = &a->fault, *g = &b->fault;

    if (a->kind != b->kind || a->edit != b->edit || a->second != b->second) {
        return false;
    }
    switch (a->kind) {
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

void fault_list_vary(struct scenario_action *action, double draw)
{
    if (action->kind == SCENARIO_KILL) {
        action->restart_ms = (int64_t)(draw * draw * 40000);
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

/* A machine can be told from another one only if the journal says that it keeps a fencing token. */
static bool is_recognisable(const struct run *run, int node)
{
    const struct controller *controller = run_controller_at(run, 0);
    const struct group *group = controller != NULL ? controller_group(controller) : NULL;

    return group != NULL && group->node[node].has_token && group->recorded_seq == group->seq;
}

bool fault_list_sensible(
    const struct explore_setup *setup, const struct run *run, const struct scenario_action *action)
{
    const struct sim *sim = run_sim(run);

    if (action->edit != SCENARIO_EDIT_NONE && !run_has_start_record(run)) {
        return false;
    }
    if (action->kind == SCENARIO_COMMAND && action->command == GROUP_CMD_CONFIRM_STOPPED) {
        /* Nobody confirms what is not true. */
        return !sim->node[action->node].on && !sim->node[action->node].old.exists;
    }
    if (action->kind == SCENARIO_FAULT && action->fault.kind == SIM_REPLACE &&
        setup->run.peers == NULL) {
        return is_recognisable(run, action->fault.place - SIM_NODE);
    }
    return setup->run.peers == NULL || fault_list_peers_sensible(run, action);
}
