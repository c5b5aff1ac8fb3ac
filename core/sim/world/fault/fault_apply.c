/* What each fault does to the model. */
#include "base/memory.h"
#include "sim/world/internal.h"

#include <stdio.h>
#include <string.h>

/* ---- Nodes ----------------------------------------------------------------------------------- */

/* Of the Batons that are there. */
static void hang_instances(struct sim *sim, int place, bool hung)
{
    for (int i = 0; i < SIM_INSTANCES; i++) {
        struct sim_instance *instance = &sim->instance[i];

        if (sim_instance_place(instance) == place && (instance->place >= SIM_NODE) == sim->peers &&
            instance->hung != hung) {
            sim_instance_hang(instance, hung, instance->stopped);
        }
    }
}

static void strike_node(struct sim *sim, const struct sim_fault *fault)
{
    int node = fault->place - SIM_NODE;

    if (fault->place == SIM_CONTROLLER && sim->home != GROUP_NOBODY) {
        node = sim->home;
    } else if (fault->place < SIM_NODE) {
        hang_instances(sim, fault->place, fault->kind == SIM_HANG);
        return;
    }
    if (fault->kind == SIM_RECOVER) {
        sim->node[node].disk_hangs = sim->node[node].disk_full = sim->node[node].locked = false;
        sim->node[node].delays_writes = false;
        sim->node[node].reboots = sim->node[node].shuts_down;
    }
    if (fault->kind == SIM_CRASH) {
        model_power_off(sim, node);
    } else if (fault->kind == SIM_REPLACE) {
        model_replace(sim, node);
    } else if (fault->kind == SIM_DELAY_WRITES) {
        sim->node[node].delays_writes = true;
    } else if (fault->kind == SIM_SHUT_DOWN) {
        lifecycle_shut_down(sim, node);
    } else if (fault->kind == SIM_HANG_WATCHER) {
        watcher_hang(sim, node);
    } else if (fault->kind == SIM_HANG_DISK) {
        sim->node[node].disk_hangs = true;
    } else if (fault->kind == SIM_FILL_NODE_DISK) {
        sim->node[node].disk_full = true;
    } else if (fault->kind == SIM_REFUSE_LOGIN) {
        sim->node[node].locked = true;
    } else if (fault->kind == SIM_HANG) {
        if (sim->node[node].on && !sim->node[node].hung) {
            sim_guardian_node_hangs(sim, node);
            sim->node[node].hung_at_ms = sim->now_ms;
        }
        sim->node[node].hung = sim->node[node].on;
        hang_instances(sim, SIM_NODE + node, sim->node[node].on);
    } else if (sim->node[node].old.exists) {
        model_put_back(sim, node);
    } else if (!sim->node[node].on) {
        model_boot(sim, node);
    } else if (watcher_is_overdue(sim, node) && sim->node[node].system != SIM_WINDOWS) {
        watcher_expire(sim, node);
    } else if (sim->node[node].hung) {
        if (watcher_is_overdue(sim, node)) {
            watcher_expire(sim, node);
        }
        sim_guardian_node_goes_on(sim, node);
        sim->node[node].hung = false;
        sim->node[node].suspended_ms += sim->now_ms - sim->node[node].hung_at_ms;
        sim_response_unpark(sim, node);
        hang_instances(sim, SIM_NODE + node, false);
    }
}

/* ---- Things ---------------------------------------------------------------------------------- */

static void strike_thing(
    struct sim *sim, int node, struct sim_thing *thing, const struct sim_fault *fault)
{
    enum sim_fault_kind kind = fault->kind;
    bool was_up = thing->up, crashed = thing->crashed;

    switch (kind) {
    case SIM_CRASH_SERVICE:
        model_set(sim, node, thing, false);
        thing->crashed = was_up || crashed;
        break;
    case SIM_HANG_SERVICE:
        thing->hung = thing->up;
        break;
    case SIM_SLOW_SERVICE:
        thing->slow = true;
        break;
    case SIM_JAM_SERVICE:
        thing->jammed = true;
        thing->hung = thing->up;
        break;
    case SIM_BREAK_SERVICE:
        thing->broken = true;
        break;
    case SIM_RECOVER_SERVICE:
        thing->hung = thing->slow = thing->broken = thing->jammed = false;
        sim_request_hang_up(sim, node);
        if (crashed && sim->node[node].on) {
            model_set(sim, node, thing, true);
            exclusion_start_by_hand(thing);
        }
        lifecycle_repair(sim, node, thing, kind);
        break;
    case SIM_REFUSE_STOP:
        thing->keeps_up = true;
        break;
    case SIM_REFUSE_START:
        thing->keeps_down = true;
        break;
    case SIM_OBEY:
        thing->keeps_up = thing->keeps_down = false;
        lifecycle_repair(sim, node, thing, kind);
        break;
    case SIM_BRING_UP:
        model_set(sim, node, thing, true);
        if (!was_up) {
            exclusion_start_by_hand(thing);
        }
        break;
    case SIM_BRING_DOWN:
        model_set(sim, node, thing, false);
        break;
    default:
        lifecycle_strike(sim, node, thing, fault);
    }
}

static void strike_things(struct sim *sim, const struct sim_fault *fault)
{
    int at = fault->place - SIM_NODE, i;
    struct sim_node *node = &sim->node[at];
    char name[SIM_NAME_MAX];
    bool found = false;

    fault_thing(sim, fault, name);
    if (strcmp(name, "service") == 0) { /* all, also those that nobody has asked for yet */
        fault_targets_make_services(sim, at);
    }
    for (i = 0; i < node->n_things; i++) {
        if (model_means(name, node->thing[i].name)) {
            found = true;
            strike_thing(sim, at, &node->thing[i], fault);
        }
    }
    if (!found) {
        strike_thing(sim, at, model_thing(sim, at, name), fault);
    }
}

/* ---- Links, share, clocks -------------------------------------------------------------------- */

static void strike_one_way(struct sim *sim, const struct sim_fault *fault, int from, int to)
{
    struct sim_link *link = &sim->link[from][to];

    if (fault->kind == SIM_CUT) {
        link->cut = true;
    } else if (fault->kind == SIM_LOSSY) {
        link->loss = fault->value;
    } else if (fault->kind == SIM_SLOW) {
        link->delay_ms = fault->ms;
    } else {
        *link = (struct sim_link){.cut = false};
    }
}

static void strike_link(struct sim *sim, const struct sim_fault *fault)
{
    int from = model_real_place(sim, fault->place), to = model_real_place(sim, fault->other);

    strike_one_way(sim, fault, from, to);
    if (!fault->one_way) {
        strike_one_way(sim, fault, to, from);
    }
}

static void strike_share(struct sim *sim, const struct sim_fault *fault)
{
    enum sim_share share = fault->kind == SIM_LOSE_SHARE        ? SIM_SHARE_GONE
                           : fault->kind == SIM_READ_ONLY_SHARE ? SIM_SHARE_READ_ONLY
                                                                : SIM_SHARE_OK;
    int i;

    for (i = 0; i < sim->n_nodes; i++) {
        if (fault->place == SIM_NOWHERE || fault->place == SIM_NODE + i) {
            sim->node[i].share = share;
        }
    }
}

static void strike_clock(struct sim *sim, const struct sim_fault *fault)
{
    int place = model_real_place(sim, fault->place);
    int node = place < SIM_NODE ? GROUP_NOBODY : place - SIM_NODE;
    int64_t ahead_ms = model_wall_ms(sim, node) - SIM_WALL_MS - sim->now_ms;
    double ppm = node == GROUP_NOBODY ? sim->drift_ppm : sim->node[node].drift_ppm;
    struct sim_node before;

    if (fault->kind == SIM_JUMP_CLOCK) {
        ahead_ms += fault->ms;
    } else {
        ppm = fault->value;
    }
    if (node == GROUP_NOBODY) {
        sim->clock_ms = ahead_ms;
        sim->clock_at_ms = sim->now_ms;
        sim->drift_ppm = ppm;
    } else {
        before = sim->node[node];
        sim->node[node].clock_ms = ahead_ms;
        sim->node[node].clock_at_ms = sim->now_ms;
        sim->node[node].drift_ppm = ppm;
        sim->node[node].jumped_ms += fault->kind == SIM_JUMP_CLOCK ? fault->ms : 0;
        sim_instance_clock_changed(sim, node, &before);
    }
}

/* ---- Actions --------------------------------------------------------------------------------- */

static void remove_injected_faults(struct sim *sim, const struct sim_fault *fault)
{
    int node = fault->place == SIM_NOWHERE ? GROUP_NOBODY : fault->place - SIM_NODE;
    int i, kept = 0;

    for (i = 0; i < sim->n_injected; i++) {
        const struct sim_injected_fault *injected = &sim->injected_faults[i];

        if (strcmp(injected->effect, fault->what) != 0 ||
            (node != GROUP_NOBODY && injected->node != node)) {
            sim->injected_faults[kept++] = *injected;
        }
    }
    sim->n_injected = kept;
}

static void strike_action(struct sim *sim, const struct sim_fault *fault)
{
    struct sim_injected_fault *injected;

    if (fault->kind == SIM_ACTION_WORKS) {
        remove_injected_faults(sim, fault);
        return;
    }
    sim->injected_faults =
        memory_resize(sim->injected_faults, (size_t)(sim->n_injected + 1) * sizeof *injected);
    injected = &sim->injected_faults[sim->n_injected++];
    memset(injected, 0, sizeof *injected);
    injected->kind = fault->kind;
    injected->node = fault->place == SIM_NOWHERE ? GROUP_NOBODY : fault->place - SIM_NODE;
    injected->times = fault->times;
    injected->ms = fault->ms;
    snprintf(injected->effect, sizeof injected->effect, "%s", fault->what);
}

/* ---- All ------------------------------------------------------------------------------------- */

static void strike_journal(struct sim *sim, const struct sim_fault *fault)
{
    int i;

    for (i = 0; i < SIM_INSTANCES; i++) {
        if (fault->place < SIM_NODE || fault->place == sim->instance[i].place) {
            sim->instance[i].disk_full = fault->kind == SIM_FILL_DISK;
        }
    }
}

static void strike_baton(struct sim *sim, const struct sim_fault *fault)
{
    int node = fault->place - SIM_NODE;
    struct sim_instance *instance = &sim->instance[1 + node];

    if (fault->kind == SIM_KILL_GUARDIAN) {
        sim_guardian_kill(sim, node);
    } else if (fault->kind == SIM_FORGET_FENCING_TOKEN) {
        memset(&sim->node[node].fencing_token, 0, sizeof sim->node[node].fencing_token);
    } else if (
        sim->node[node].on && !instance->killed &&
        instance->stopped != (fault->kind == SIM_HANG_BATON)) {
        sim_instance_hang(instance, instance->hung, fault->kind == SIM_HANG_BATON);
    }
}

static void strike_addresses(struct sim *sim, const struct sim_fault *fault)
{
    for (int i = 0; i < sim->n_addresses; i++) {
        struct sim_address *address = &sim->address[i];

        if (fault->what[0] != '\0' && strcmp(fault->what, address->ip) != 0) {
            continue;
        }
        if (fault->kind == SIM_MISS_ADDRESS) {
            address->will_miss = true;
        } else {
            address->stolen = fault->kind == SIM_STEAL_ADDRESS;
        }
    }
}

static void strike_flag(struct sim *sim, enum sim_fault_kind kind)
{
    switch (kind) {
    case SIM_FENCE_FAILS:
    case SIM_FENCE_LIES:
    case SIM_FENCE_WORKS:
        sim->fence = kind;
        break;
    case SIM_VETO:
    case SIM_NO_VETO:
        sim->veto = kind == SIM_VETO;
        break;
    default:
        sim_store_strike(sim, kind);
    }
}

void fault_apply(struct sim *sim, const struct sim_fault *fault)
{
    if (fault->kind == SIM_HANG_BATON || fault->kind == SIM_RECOVER_BATON ||
        fault->kind == SIM_KILL_GUARDIAN || fault->kind == SIM_FORGET_FENCING_TOKEN) {
        strike_baton(sim, fault);
        return;
    }
    switch (sim_fault_row(fault->kind)->shape) {
    case SIM_SHAPE_NODE:
        strike_node(sim, fault);
        break;
    case SIM_SHAPE_SERVICE:
    case SIM_SHAPE_SERVICE_TIME:
    case SIM_SHAPE_THING:
        strike_things(sim, fault);
        break;
    case SIM_SHAPE_LINK:
    case SIM_SHAPE_LINK_VALUE:
        strike_link(sim, fault);
        sim_store_wake(sim);
        break;
    case SIM_SHAPE_SHARE:
        strike_share(sim, fault);
        break;
    case SIM_SHAPE_CLOCK:
        strike_clock(sim, fault);
        break;
    case SIM_SHAPE_ACTION:
    case SIM_SHAPE_ACTION_TIME:
        strike_action(sim, fault);
        break;
    case SIM_SHAPE_ADDRESS:
        strike_addresses(sim, fault);
        break;
    case SIM_SHAPE_NONE:
        strike_flag(sim, fault->kind);
        break;
    case SIM_SHAPE_JOURNAL:
        strike_journal(sim, fault);
        break;
    case SIM_SHAPE_TIME:
        sim_response_postpone(sim, sim_response_next(sim), fault->ms);
        break;
    }
}
