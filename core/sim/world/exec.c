/* What a command, an address request or a hook does to a node, and what a question finds. */
#include "internal.h"

#include <stdio.h>
#include <string.h>

const char *exec_split(const char *words, char thing[SIM_NAME_MAX])
{
    const char *dot = strrchr(words, '.');

    if (dot == NULL || dot - words >= SIM_NAME_MAX) {
        return NULL;
    }
    memcpy(thing, words, (size_t)(dot - words));
    thing[dot - words] = '\0';
    return dot + 1;
}

/* "server01.address": the part after the first dot. NULL: there is none. */
static const char *exec_split_first(const char *words, char name[SIM_NAME_MAX])
{
    const char *dot = strchr(words, '.');

    if (dot == NULL || dot - words >= SIM_NAME_MAX) {
        return NULL;
    }
    memcpy(name, words, (size_t)(dot - words));
    name[dot - words] = '\0';
    return dot + 1;
}

static bool is_one_of(const char *const *words, const char *word)
{
    for (; *words != NULL; words++) {
        if (strcmp(*words, word) == 0) {
            return true;
        }
    }
    return false;
}

static bool takes_down(const char *verb)
{
    static const char *const down[] = {"stop", "kill", "down", "delete", "remove", "off", NULL};

    return is_one_of(down, verb);
}

/* ---- Spells ------------------------------------------------------------------------------ */

static bool concerns(const struct sim_injected_fault *injected, const struct event *event)
{
    char wanted[SIM_NAME_MAX], thing[SIM_NAME_MAX];
    const char *wanted_verb = exec_split(injected->effect, wanted);
    const char *verb = exec_split(event->more->words, thing);

    if (injected->node != GROUP_NOBODY && injected->node != event->node) {
        return false;
    }
    if (wanted_verb == NULL || verb == NULL) {
        return strcmp(injected->effect, event->more->words) == 0;
    }
    return strcmp(wanted_verb, verb) == 0 && model_means(wanted, thing);
}

struct exec_delays exec_injected_faults(struct sim *sim, struct event *event)
{
    struct exec_delays delays = {0};
    int i = 0;

    while (i < sim->n_injected) {
        struct sim_injected_fault *injected = &sim->injected_faults[i];

        if (!concerns(injected, event)) {
            i++;
            continue;
        }
        if (injected->kind == SIM_ACTION_SLOW) {
            delays.work_ms += injected->ms;
        } else if (injected->kind == SIM_ACTION_LATE) {
            delays.way_ms += injected->ms;
        } else if (injected->kind == SIM_ACTION_TWICE) {
            delays.again_ms = injected->ms;
        } else {
            event->injected = (uint8_t)injected->kind;
        }
        if (injected->times > 0 && --injected->times == 0) {
            memmove(injected, injected + 1, (size_t)(--sim->n_injected - i) * sizeof *injected);
        } else {
            i++;
        }
    }
    return delays;
}

/* ---- Effects ----------------------------------------------------------------------------- */

/* A later command on the same thing takes the place of one that is still under way there,
 * as the jobs of a service manager do. */
void exec_replace(struct sim *sim, int node, const char *thing, uint64_t number)
{
    int i;

    for (i = 0; i < sim->queue->n_events; i++) {
        struct event *other = &sim->queue->event[i];
        char its[SIM_NAME_MAX];

        if (other->phase == PHASE_WORKS && other->effect &&
            (other->kind == EVENT_EXEC || other->kind == EVENT_PROBE) && other->node == node &&
            other->number < number && other->arrives_ms <= sim->now_ms &&
            exec_split(other->more->words, its) != NULL && model_means(thing, its)) {
            other->effect = false;
            if (other->u.done == NULL) {
                queue_free(sim, other);
            }
        }
    }
}

/* True where the thing does not refuse. */
static bool change(
    struct sim *sim, const struct event *event, struct sim_thing *thing, const char *verb)
{
    bool restart = strcmp(verb, "restart") == 0, was_stopped;

    /* A command without a version may be one of the policy's own actions, which no edit changes. */
    if (event->more->version > 0 && edit_model_hides(thing, event->more->version)) {
        if (!takes_down(verb)) {
            exclusion_start_twice(sim, event->node, thing->name);
        }
        return true;
    }
    if (takes_down(verb)) {
        return lifecycle_stop(sim, event->node, thing, strcmp(verb, "kill") == 0);
    }
    if (restart && !lifecycle_stop(sim, event->node, thing, false)) {
        return false;
    }
    was_stopped = sim_is_stopped(thing) || thing->job == SIM_JOB_STOPPING;
    if (!lifecycle_start(sim, event->node, thing)) {
        return false;
    }
    if (was_stopped) {
        thing->version = event->more->version > 0 ? event->more->version : thing->version;
        exclusion_check_start(sim, event->node, thing->name, event->began_ms);
    }
    return true;
}

/* What becomes of the node's things of that name. */
static void change_all(struct sim *sim, struct event *event, const char *name, const char *verb)
{
    struct sim_node *node = &sim->node[event->node];
    struct sim_thing *thing;
    bool done = true, found = false;
    int i;

    for (i = 0; i < node->n_things; i++) {
        if (model_means(name, node->thing[i].name)) {
            found = true;
            done = change(sim, event, &node->thing[i], verb) && done;
        }
    }
    thing = found ? NULL : model_thing(sim, event->node, name);
    if (thing != NULL) {
        done = change(sim, event, thing, verb);
    }
    availability_count(sim, SERVE_BY_COMMAND);
    event->applied = done;
    if (!done) {
        event->end = END_REFUSES;
        event->code = 1;
    }
}

static void fence(struct sim *sim, struct event *event, int node)
{
    if (sim->fence == SIM_FENCE_FAILS) {
        event->end = END_UNFENCED;
        event->code = 1;
    } else if (sim->fence == SIM_FENCE_LIES && node != GROUP_NOBODY) {
        sim_excuse(sim, node);
    } else if (node != GROUP_NOBODY) {
        model_power_off(sim, node);
        availability_count(sim, SERVE_BY_COMMAND);
        event->applied = true;
    }
}

/* "server01.power.off", said by the controller to a power switch. */
static bool power(struct sim *sim, struct event *event, const char *thing, const char *verb)
{
    char name[SIM_NAME_MAX];
    const char *what = exec_split(thing, name);
    int node = what != NULL ? names_find(NODES_OF(sim), name) : GROUP_NOBODY;

    if (node == GROUP_NOBODY || strcmp(what, "power") != 0) {
        return false;
    }
    if (takes_down(verb)) {
        fence(sim, event, node);
    } else if (!sim->node[node].on) {
        model_boot(sim, node);
        availability_count(sim, SERVE_BY_COMMAND);
        event->applied = true;
    }
    return true;
}

/* "server01.share_access.off", sent by the controller to the file server. */
static bool switch_share(struct sim *sim, struct event *event, const char *thing, const char *verb)
{
    char name[SIM_NAME_MAX];
    const char *what = exec_split(thing, name);
    int node = what != NULL ? names_find(NODES_OF(sim), name) : GROUP_NOBODY;

    if (node == GROUP_NOBODY || strcmp(what, "share_access") != 0) {
        return false;
    }
    if (sim->fence == SIM_FENCE_FAILS) {
        event->end = END_UNFENCED;
        event->code = 1;
        return true;
    }
    if (!takes_down(verb)) {
        exclusion_give_share_back(sim, node);
    } else if (sim->fence == SIM_FENCE_LIES) {
        sim_excuse(sim, node);
    } else {
        sim->node[node].share_cut = true;
    }
    availability_count(sim, SERVE_BY_FAULT);
    event->applied = true;
    return true;
}

/* Can whoever does it reach that node, and does that answer? */
static bool reaches(struct sim *sim, const struct event *event, int node)
{
    int64_t delay_ms = 0;

    return !model_is_silent(sim, SIM_NODE + node) &&
           model_passes(sim, event->to, SIM_NODE + node, &delay_ms) &&
           model_passes(sim, SIM_NODE + node, event->to, &delay_ms);
}

/* The node that "server01.address" begins with, or GROUP_NOBODY. */
static int named_node(const struct sim *sim, const char *thing, const char **what)
{
    char name[SIM_NAME_MAX];

    *what = exec_split_first(thing, name);
    return *what != NULL ? names_find(NODES_OF(sim), name) : GROUP_NOBODY;
}

/* "server01.address.delete", said by another node: it takes effect where that one can be reached
 * from there and does what it is told; else it fails. */
static bool elsewhere(struct sim *sim, struct event *event, const char *thing, const char *verb)
{
    const char *what;
    int node = named_node(sim, thing, &what);
    int8_t from = event->node;

    if (node == GROUP_NOBODY) {
        return false;
    }
    if (!reaches(sim, event, node)) {
        event->end = END_FAILS;
        event->code = 1;
        return true;
    }
    exec_replace(sim, node, what, event->number);
    event->node = (int8_t)node;
    change_all(sim, event, what, verb);
    event->node = from;
    return true;
}

static void affect(struct sim *sim, struct event *event)
{
    char thing[SIM_NAME_MAX];
    const char *verb = exec_split(event->more->words, thing);

    event->effect = false;
    if (event->injected == SIM_ACTION_FAILS || event->injected == SIM_ACTION_DENIES) {
        event->end = END_FAILS;
        event->code = 1;
    }
    if (event->injected == SIM_ACTION_FAILS || event->injected == SIM_ACTION_LIES || verb == NULL) {
        return;
    }
    if (watcher_serve(sim, event) || replica_serve(sim, event) || power(sim, event, thing, verb) ||
        switch_share(sim, event, thing, verb) || elsewhere(sim, event, thing, verb) ||
        event->node == GROUP_NOBODY) {
        return;
    }
    /* Every simulated node runs the stop list at its shutdown. */
    if (strcmp(event->more->words, "shutdown.prepare") == 0) {
        return;
    }
    if (strcmp(event->more->words, "share.sync") == 0) {
        event->applied = lifecycle_sync(sim, event->node);
        event->end = event->applied ? event->end : END_LATE;
        availability_count(sim, SERVE_BY_COMMAND);
        return;
    }
    exec_replace(sim, event->node, thing, event->number);
    if (strcmp(thing, "power") == 0 && takes_down(verb)) {
        model_power_off(sim, event->node);
        availability_count(sim, SERVE_BY_COMMAND);
        event->applied = true;
        return;
    }
    change_all(sim, event, thing, verb);
    if (event->injected == SIM_ACTION_DENIES && event->end == END_REFUSES) {
        event->end = END_FAILS;
    }
}

/* ---- Questions --------------------------------------------------------------------------- */

static bool is_up(struct sim *sim, int node, const char *name)
{
    struct sim_node *at = &sim->node[node];
    struct sim_thing *thing;
    bool found = false, up = true;
    int i;

    for (i = 0; i < at->n_things; i++) {
        if (model_means(name, at->thing[i].name)) {
            found = true;
            up = up && at->thing[i].up;
        }
    }
    if (found) {
        return up;
    }
    thing = model_thing(sim, node, name);
    availability_count(sim, SERVE_BY_COMMAND);
    return thing == NULL || thing->up;
}

/* Does it run, and do its work? */
static bool works(struct sim *sim, int node, const char *name)
{
    const struct sim_node *at = &sim->node[node];
    bool yes = is_up(sim, node, name) && !at->disk_full;

    for (int i = 0; i < at->n_things; i++) {
        const struct sim_thing *thing = &at->thing[i];

        yes = yes && !(model_means(name, thing->name) && (thing->hung || thing->broken));
    }
    return yes;
}

/* One packet there and one back: a ping sends none again. */
static bool pings(struct sim *sim, struct event *event)
{
    int64_t delay_ms = 0;
    bool there = model_passes(sim, event->to, SIM_GATEWAY, &delay_ms) &&
                 model_passes(sim, SIM_GATEWAY, event->to, &delay_ms);

    event->late_ms += delay_ms;
    return there && sim->now_ms + delay_ms <= event->deadline_ms;
}

/* "server01.power.off", asked of who switches it, or "server01.address.up", of another node. */
static bool ask_of_other(
    struct sim *sim, struct event *event, const char *thing, const char *verb, bool *yes)
{
    const char *what;
    int node = named_node(sim, thing, &what);

    if (node == GROUP_NOBODY) {
        return false;
    }
    event->code = 1;
    if (strcmp(what, "power") == 0 && sim->fence == SIM_FENCE_FAILS) {
        event->end = END_FAILS;
    } else if (strcmp(what, "power") == 0) {
        *yes = sim->node[node].on == (strcmp(verb, "off") != 0);
        event->code = 3;
    } else if (strcmp(what, "share_access") == 0) {
        *yes = !sim->node[node].share_cut;
        event->code = 3;
    } else if (reaches(sim, event, node)) {
        *yes = is_up(sim, node, what);
        event->code = 3; /* as that node itself would say it */
    } else {
        event->end = END_FAILS;
    }
    return true;
}

/* Does another machine have "address:IP"? "address" is the first one here. */
static bool is_stolen(const struct sim *sim, const char *thing)
{
    const char *ip = strchr(thing, ':');
    int i = ip != NULL ? model_address(sim, ip + 1, strlen(ip + 1)) : 0;

    return i >= 0 && sim->address[i].stolen;
}

/* Does another node answer ARP for the address? The node that asks listens for a second. */
static bool is_heard(struct sim *sim, struct event *event, const char *thing)
{
    bool heard = false;

    for (int i = 0; i < sim->n_nodes; i++) {
        struct sim_node *other = &sim->node[i];

        for (int j = 0; i != event->node && j < other->n_things; j++) {
            if (other->thing[j].up && strcmp(other->thing[j].name, thing) == 0) {
                bool answers = reaches(sim, event, i);

                other->unheard = !answers;
                heard = heard || answers;
            }
        }
    }
    event->late_ms += 1000;
    return heard;
}

static void answer_question(struct sim *sim, struct event *event)
{
    static const char *const reversed[] = {"stopped", "down", "gone", "free", NULL};
    char thing[SIM_NAME_MAX];
    const char *verb = exec_split(event->more->words, thing);
    bool yes = true;

    if (strcmp(event->more->words, "clock") == 0) {
        event->end = END_CLOCK;
        event->value = model_wall_ms(sim, event->node);
        return;
    }
    if (strcmp(event->more->words, "status") == 0 && event->node != GROUP_NOBODY) {
        status_answer(sim, event);
        return;
    }
    if (verb == NULL || watcher_serve(sim, event) || replica_serve(sim, event)) {
        return;
    }
    if (ask_of_other(sim, event, thing, verb, &yes)) {
        if (event->end == END_FAILS) {
            return;
        }
    } else if (sim_is_address(thing) && strcmp(verb, "free") == 0) {
        yes = (sim->hears_nodes && event->node != GROUP_NOBODY && is_heard(sim, event, thing)) ||
              is_stolen(sim, thing);
        event->code = 1;
    } else if (strcmp(thing, "gateway") == 0) {
        yes = pings(sim, event);
        event->code = 1;
    } else if (event->node != GROUP_NOBODY && strcmp(thing, "share") == 0) {
        yes = model_share_ok(sim, event->node);
        event->code = 1;
    } else if (
        event->node != GROUP_NOBODY && strcmp(thing, "disk") == 0 && strcmp(verb, "ok") == 0) {
        yes = !sim->node[event->node].disk_full;
        event->code = 1;
    } else if (event->node != GROUP_NOBODY && strcmp(verb, "works") == 0) {
        yes = works(sim, event->node, thing);
        event->code = 1;
    } else if (event->node != GROUP_NOBODY) {
        yes = is_up(sim, event->node, thing);
        event->code = 3; /* LSB: not running */
    }
    if (yes != is_one_of(reversed, verb)) {
        event->code = 0;
    } else {
        event->end = END_NO;
    }
}

/* ---- Addresses --------------------------------------------------------------------------- */

static void work_address(struct sim *sim, struct event *event)
{
    char name[SIM_NAME_MAX] = "address";
    struct sim_thing *thing;

    exec_split(event->more->words, name);
    thing = model_thing(sim, event->node, name);
    event->code = -1; /* as in the live world */
    if (event->effect) {
        affect(sim, event);
        event->code = -1;
    } else if (thing == NULL || !thing->up) {
        event->end = END_NOT_THERE;
    } else {
        event->end = END_THERE;
        if (event->op == WORLD_ADDRESS_ANNOUNCE) {
            for (int i = 0; i < sim->n_addresses; i++) {
                sim->address[i].missed &= strcmp(sim->address[i].thing, name) != 0;
            }
            thing->taken_ms = sim->now_ms;
            availability_count(sim, SERVE_BY_COMMAND);
        }
    }
}

/* ---- HTTP -------------------------------------------------------------------------------- */

static void work_http(struct sim *sim, struct event *event, int16_t status)
{
    if (event->effect) {
        affect(sim, event);
    } else {
        answer_question(sim, event);
    }
    if (event->end == END_DONE || event->end == END_CLOCK) {
        event->end = END_STATUS;
    }
    event->code = 500;
    if (event->end == END_STATUS || event->end == END_NO) {
        event->code = status;
    }
}

/* ---- All ----------------------------------------------------------------------------------- */

void exec_work(struct sim *sim, struct event *event)
{
    int16_t status = event->code;

    event->end = END_DONE;
    event->code = 0;
    if ((event->kind == EVENT_ADDRESS || event->kind == EVENT_EXEC) && !order_admit(sim, event)) {
        event->effect = false;
        event->end = event->starts && event->order < sim->node[event->node].newest_order
                         ? END_SUPERSEDED
                         : END_VOID;
        event->code = -1;
    } else if (event->foreign) {
        event->effect = false;
        event->end = END_NO_PROGRAM;
        event->code = 127;
    } else if (event->kind == EVENT_ADDRESS) {
        work_address(sim, event);
    } else if (event->kind == EVENT_PROBE) {
        work_http(sim, event, status);
    } else if (event->kind == EVENT_HOOK) {
        if (event->op == HOOK_VETO && sim->veto) {
            event->end = END_VETO;
            event->code = 1;
        } else if (sim->no_fence_hook && (event->op == HOOK_FENCE || event->op == HOOK_STATUS)) {
            event->effect = false;
            event->end = END_NO_HOOK;
        } else if (event->op == HOOK_FENCE) {
            event->effect = false;
            fence(sim, event, event->node);
        } else if (event->op == HOOK_STATUS && sim->fence == SIM_FENCE_FAILS) {
            event->end = END_UNFENCED;
        } else if (event->op == HOOK_STATUS && sim->node[event->node].on) {
            event->end = END_POWERED;
        }
    } else if (event->effect) {
        affect(sim, event);
    } else if (event->asks) {
        answer_question(sim, event);
    }
}

/* ---- Orders ---------------------------------------------------------------------------------- */

/* What a node checks before it carries out an order: the model of admit_request in node.sh. */

void order_stamp(const struct sim *sim, struct event *event)
{
    if (event->effect && event->node != GROUP_NOBODY && event->to != event->from) {
        event->last_ms = event->deadline_ms - sim->node[event->node].suspended_ms;
    }
}

bool order_is_void(const struct sim *sim, const struct event *event)
{
    const struct sim_node *node;
    int64_t uptime_ms;

    if (sim->unchecked || event->last_ms == 0) {
        return false;
    }
    node = &sim->node[event->node];
    uptime_ms = (node->hung ? node->hung_at_ms : sim->now_ms) - node->suspended_ms;
    return uptime_ms > event->last_ms ||
           (event->starts && (event->order < node->newest_order || node->watcher.stopping ||
                              event->began_ms < node->watcher.barred_ms));
}

bool order_admit(struct sim *sim, const struct event *event)
{
    if (order_is_void(sim, event)) {
        return false;
    }
    if (event->node != GROUP_NOBODY && event->order > sim->node[event->node].newest_order) {
        sim->node[event->node].newest_order = event->order;
    }
    return true;
}

bool sim_has_late_order(const struct sim *sim)
{
    for (int i = 0; i < sim->queue->n_events; i++) {
        const struct event *event = &sim->queue->event[i];

        if (event->phase == PHASE_WORKS && event->effect && event->u.done == NULL &&
            event->last_ms != 0 && !event->parked && !order_is_void(sim, event)) {
            return true;
        }
    }
    return false;
}
